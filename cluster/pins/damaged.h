/*
 * Lists the bad blocks of this peer's damaged copies, for status/damaged. The tracker knows all bad
 * blocks of the copies that it has checked since the start. For any other damaged pin, the stored
 * error text names the first one.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "store/store.h"
#include "types/cid.h"
#include "util/buf.h"

struct tracker;

/* Appends a line "PIN BLOCK PATH" for each bad block. The path is escaped, and is "." for the root
 * of the pin, or if it is unknown. @tracker may be NULL. Returns 0 or -errno. */
int damaged_write_lines(struct tracker *tracker, const struct store_txn *txn, struct buf *out);

/* Appends the line of status/damaged for the pin @cid, whose error text of @n bytes is @error.
 * Appends nothing if the text names no block. Returns 0 or an error of @out. */
int damaged_write_stored(const struct cid *cid, const char *error, size_t n, struct buf *out);
