/*
 * Reads the row-oriented blocks of leveldb, RocksDB, and pebble up to table format 4. Each row
 * stores only the suffix in which its key differs from the previous key. The caller owns the block.
 * Any thread may call the functions.
 */
#pragma once

#include "gostore/bytes.h"
#include "util/buf.h"

/* An iterator over the rows of a block. */
struct rows {
	struct cursor cursor;
	struct buf *key; /* the current key, or NULL if keys are not needed */
};

/* Returns an iterator over @block. It assembles keys in the caller's buffer @key, which may be
 * NULL. */
struct rows rows_open(struct span block, struct buf *key);

/* Reads the next row into *@key and *@value. *@key is valid until the next call. If the iterator
 * has no key buffer, *@key is only the stored suffix. Returns 1 for a row, 0 at the end, -ENOMEM,
 * or -EBADMSG if the row or the block is malformed. */
int rows_next(struct rows *rows, struct span *key, struct span *value);
