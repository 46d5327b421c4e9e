/*
 * The messages by which a pinfs peer fetches many blocks of the history in one round trip.
 *
 * A request names missing blocks, and a limit in bytes. The answer is a "run": those of the named
 * blocks that the other peer has, and their ancestors, the highest first. A run contains no CIDs.
 * The receiver computes them, so a block cannot be forged.
 *
 * The functions keep no state, and any thread may call them. See "Runs of blocks" in
 * docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/crdt/delta.h"
#include "store/store.h"
#include "util/buf.h"

/* Maximum number of blocks that one request names. */
#define RUN_NAMED_MAX 256

/* Maximum size of an encoded request. */
#define RUN_REQUEST_MAX (16u << 10)

/* Maximum size of a run: the largest block with its length. */
#define RUN_BYTES_MAX (BLOCK_BYTES_MAX + 4)

/* Begins a request in @out, for a run of at most @max_bytes. Returns 0 or -errno. */
int run_request_begin(struct buf *out, size_t max_bytes);

/* Adds the missing block @cid to the request in @out. Returns 0 or -errno. */
int run_request_add(struct buf *out, const struct cid *cid);

/* Decodes a request. Calls @fn for each named block, and sets *ret_max_bytes to the limit of the
 * request, but at most to RUN_BYTES_MAX. Returns 0, -EBADMSG if the request is malformed, or -EFBIG
 * if it exceeds a limit. @fn may have been called before an error is found. */
int run_request_read(const uint8_t *data, size_t n, block_link_fn fn, void *arg,
		     size_t *ret_max_bytes);

/* Answers the request at @request from @store, and writes the run to the empty buffer @out. The run
 * ends before the block that would exceed the limit of the request, or at the monotonic time
 * @until_ms. Neither applies to its first block, so it is empty only if the store has none of the
 * named blocks. Returns 0, an error of run_request_read, or another -errno. */
int run_answer(struct store *store, const uint8_t *request, size_t n, int64_t until_ms,
	       struct buf *out);

/* Reads the block at the offset *at of @run, and advances *at. *ret points into @run. Returns false
 * if no complete block follows. */
bool run_next(const struct buf *run, size_t *at, const uint8_t **ret, size_t *ret_len);
