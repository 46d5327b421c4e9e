/*
 * The requests of kubo_fetch_diff, linked in place of kubo_block_get and kubo_block_fetch. They end
 * in rounds, as if each needed one round trip.
 */
#pragma once

#include "ipfs/kubo.h"

struct diff_result {
	int status;
	unsigned rounds, most_at_once;
	unsigned fetched, transferred; /* All count as the first, and those with bytes as both. */
};

/* Returns the bytes of a block, or NULL if no node has it. */
typedef const uint8_t *(*block_finder)(const struct cid *cid, size_t *ret_n);

/* Runs a diff to its end, and cancels it after @rounds_max rounds. It aborts unless the diff ends
 * exactly once, and with no request left. */
struct diff_result requests_fake_diff(const struct cid *from, const struct cid *to,
				      block_finder find, unsigned rounds_max);
