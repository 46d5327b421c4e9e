/*
 * Encodes and loads images. An image is the data of a raft snapshot, and contains:
 * - the pinset;
 * - the applied state, which records how far the log was applied (struct store_applied);
 * - if an import or a large batch is unfinished, its log entries so far. They are not in the pinset
 *   yet, because they take effect only when the last entry has arrived.
 *
 * Any thread that may block can call these functions, except image_load. The caller owns the bytes
 * of an image.
 *
 * Source: "Snapshots of raft" in docs/dev/formats.md.
 */
#pragma once

#include <stdatomic.h>

#include "store/applied.h"
#include "store/store.h"
#include "util/err.h"
#include "util/spool.h"

/* Appends to @ret an image of the store, as the transaction @txn sees the store. The image lists
 * the pins sorted by CID (store/sortkey.h), and ends with a checksum. Returns 0, or -errno, in
 * which case @ret may hold a partial image. */
int image_render(const struct store_txn *txn, struct spool *ret);

/* Reads the applied state and the number of pins from the header of an image. Returns 0 or
 * -EBADMSG. */
int image_head(const void *data, size_t n, struct store_applied *ret, uint64_t *ret_pins);

/* Verifies the checksum and the structure of a whole image. Returns 0 or -EBADMSG. */
int image_check(const void *data, size_t n, struct err *e);

/* Atomically replaces the pinset and the applied state with those of the image. Call it on the
 * store's writer thread, outside a transaction; store_submit_job runs a callback in that way.
 * @abort may be NULL. Returns 0, -EBADMSG if the image is damaged, -ECANCELED if *abort was set, or
 * another -errno. */
int image_load(struct store *store, const void *data, size_t n, const atomic_bool *abort,
	       struct err *e);
