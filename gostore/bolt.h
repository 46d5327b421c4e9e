/*
 * Reads a BoltDB file, the key-value store in which ipfs-cluster-service keeps its raft log. The
 * file is a tree of pages, and its keys are grouped into named buckets. The caller maps the file
 * into memory. The keys and values that the callbacks receive point into that mapping. Any thread
 * may call the functions.
 * Source: boltdb/bolt 1.3.1 page.go, db.go, bucket.go.
 */
#pragma once

#include "gostore/bytes.h"
#include "util/err.h"

/* Receives a key with its value. If the callback returns a value other than 0, bolt_read or
 * bolt_salvage stops and returns that value. */
typedef int (*bolt_fn)(void *arg, struct span key, struct span value);

/* Calls @fn for each key of @bucket in order. A missing bucket counts as empty. Returns 0, the
 * result of @fn, or -EBADMSG if the file is damaged or is not a BoltDB. */
int bolt_read(struct span file, const char *bucket, bolt_fn fn, void *arg, struct err *e);

/* Calls @fn for the keys of all buckets on every page that looks intact, in no order. That includes
 * obsolete pages, so a key can be reported with several values. Returns 0 or the result of @fn. */
int bolt_salvage(struct span file, bolt_fn fn, void *arg);
