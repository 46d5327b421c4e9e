/*
 * Reads a BoltDB file: a tree of pages with named buckets, in which ipfs-cluster-service keeps its
 * raft log. The caller maps the file, and keys and values point into it. Any thread may call the
 * functions. Source: boltdb/bolt 1.3.1 page.go, db.go, bucket.go.
 */
#pragma once

#include "gostore/bytes.h"
#include "util/err.h"

/* Receives a key with its value. A result other than 0 stops the reader, which returns it. */
typedef int (*bolt_fn)(void *arg, struct span key, struct span value);

/* Calls @fn for each key of @bucket in order. A missing bucket counts as empty. Returns 0, the
 * result of @fn, or -EBADMSG if the file is damaged or is not a BoltDB. */
int bolt_read(struct span file, const char *bucket, bolt_fn fn, void *arg, struct err *e);

/* Calls @fn for the keys of all buckets on every page that looks intact, in no order. That includes
 * obsolete pages, so a key can be reported with several values. Returns 0 or the result of @fn. */
int bolt_salvage(struct span file, bolt_fn fn, void *arg);
