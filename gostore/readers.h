/*
 * The readers for each kind of store. A reader reports all versions of all keys to a scan (scan.h),
 * which picks the newest version of each. A reader runs on the thread of that scan, and returns 0
 * or -errno. See docs/dev/go-stores.md.
 */
#pragma once

#include "gostore/scan.h"

/* Reads a store of pebble or leveldb. */
int lsm_read(struct scan *scan, struct err *e);

/* Reads a store of Badger, version 1 or 3. */
int badger_read(struct scan *scan, struct err *e);

/* Returns 1 if @folder contains a Badger store, 0 if it does not, or -errno if that is unknown. */
int badger_is_store(const char *folder);

/* Reads a raft store: the pins of its snapshot and its log. Each pin is reported in the form that a
 * crdt store uses, but without the configurable key prefix. The key is "/s/k/<CID>/v" with the CID
 * in base32, and the value is the pin as protobuf. */
int raft_read(struct scan *scan, struct err *e);
