/*
 * Creates the deltas of this peer. Each change is applied at once, so that later changes in the
 * same transaction see it. A key occurs in a delta at most once. Writer's thread.
 * Source: "Local writes" in docs/crdt.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/crdt/delta.h"
#include "store/store.h"
#include "types/cid_set.h"
#include "util/buf.h"

struct local_delta {
	struct store_txn *t;
	uint64_t number; /* number of the next block; assigned with its first entry */
	uint64_t height;
	uint64_t nonce; /* The caller may set it after local_begin, see struct delta. */
	struct cid *links;
	size_t n_links;
	uint64_t last_link; /* number of the last linked block; links are sorted by number */
	struct delta_draft draft;
	struct cid_set seen; /* the keys in the delta */
};

/* Starts a delta on the present heads. */
int local_begin(struct local_delta *d, struct store_txn *t);
/* Whether the delta has the key already. False positives are possible, but very rare; the caller
 * then starts another delta, which is always correct. */
bool local_has(const struct local_delta *d, const struct cid *cid);
/* Whether the reference would end the delta here. */
bool local_full(const struct local_delta *d);
/* Creates the block of the present delta and starts another one. */
int local_cut(struct local_delta *d);
/* Pins @cid. @ret_serial: serial of its row; @rank as in pinset_set. */
int local_put(struct local_delta *d, const struct cid *cid, const void *value, size_t len,
	      uint8_t rank, uint64_t *ret_serial);
/* Appends the numbers (u64) of the blocks that hold elements of the key, for a removal that takes
 * place later. */
int local_seen(const struct store_txn *t, uint64_t kid, struct buf *ret);
/* Unpins the key: removes all its elements, or only those of the blocks in @only (unless NULL). 1:
 * removed, 0: there was nothing to remove. @ret_serial: serial of the removed row. */
int local_del(struct local_delta *d, const struct cid *cid, const struct buf *only,
	      uint64_t *ret_serial);
/* Creates the block and makes it the new head. Does nothing when there were no changes. */
int local_finish(struct local_delta *d, struct cid *ret_head);
void local_clear(struct local_delta *d);
