/*
 * Reads ahead in a pack while its blocks are requested in their order, and hashes those blocks
 * together (types/sha256_many.h). A window supplies only bytes that it has found intact. After any
 * failure it supplies nothing, so that the caller reads and judges the single block.
 *
 * Invariant: a window reads at most twice the bytes of all blocks that were requested from it.
 *
 * Only the worker of the job uses a window. A zeroed struct is an empty one.
 */
#pragma once

#include "archive/disk/block_table.h"
#include "archive/job.h"

/* The fields are private. */
struct pack_window {
	struct window_blocks *blocks; /* NULL until the first read */
	uint32_t last_pack, last_end; /* where the last requested block ends */
	uint64_t allowance;           /* the bytes that the invariant still allows */
	bool has_failed;              /* A bad sector is slow, so a failure ends reading ahead. */
};

/* Returns the hashed bytes of @copy, which is the block @cid, or NULL. They are valid until the
 * next call. Its pack has @pack_size bytes, and is open as @fd. */
const uint8_t *pack_window_get(struct pack_window *window, struct archive_job *job, int fd,
			       uint64_t pack_size, const struct cid *cid,
			       const struct block_row *copy);

/* Allows reading ahead again, because a failure has turned out to pass. */
void pack_window_resume(struct pack_window *window);

/* Frees the memory of @window, and leaves an empty one. */
void pack_window_deinit(struct pack_window *window);
