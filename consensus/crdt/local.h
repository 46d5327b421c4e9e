/*
 * Builds the deltas (delta.h) for this peer's own pins and unpins. A delta is the set of changes in
 * one block. A pin adds an element, which sets the value of a CID. An unpin adds tombstones, each
 * of which removes one earlier element. A new block links to the heads, the latest blocks of the
 * history. The store identifies each block by a local block number.
 *
 * Each change is applied to the store at once, so that later changes in the same transaction see
 * it. A delta may change a CID only once, so call local_cut before changing the same CID again.
 *
 * Only the writer thread calls these functions. The caller owns the struct local_delta and its
 * transaction, and aborts the transaction after an error. See "Local writes" in docs/dev/crdt.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/crdt/delta.h"
#include "store/store.h"
#include "types/cid_set.h"
#include "util/buf.h"

/* A delta that is being built, with the properties of its future block. */
struct local_delta {
	struct store_txn *txn;
	uint64_t number; /* number of the future block; assigned with the first entry */
	/* The height of the future block in the history. If several blocks set a value for one CID,
	 * the highest block wins. */
	uint64_t height;
	/* If not 0, it makes the block's CID differ from that of an otherwise identical block
	 * (delta.nonce). The caller may set it after local_begin. */
	uint64_t nonce;
	/* The heads to which the new block will link, sorted by ascending block number. */
	struct cid *links;
	size_t n_links;
	/* The block number of the last head in @links. When the new block is stored, the blocks
	 * with numbers up to @last_link stop being heads. There are heads with higher numbers only
	 * if they did not fit into @links, which holds at most BLOCK_LINKS_MAX. Those remain
	 * heads. */
	uint64_t last_link;
	struct delta_draft draft;
	struct cid_set seen; /* the CIDs that the delta changes */
};

/* Starts an empty delta whose block will link to the current heads. The caller frees it with
 * local_clear. Returns 0 or -errno. */
int local_begin(struct local_delta *local, struct store_txn *txn);

/* Returns true if the delta already changes @cid. A rare false positive is harmless, because it
 * only makes the caller start another delta. */
bool local_has(const struct local_delta *local, const struct cid *cid);

/* Returns true if the delta exceeds DELTA_BATCH_MAX, so that the caller should start another
 * one. */
bool local_full(const struct local_delta *local);

/* Stores the delta as a block, and starts a new empty delta in @local. Returns 0 or -errno. */
int local_cut(struct local_delta *local);

/* Pins @cid with the protobuf @value, in the delta and in the pinset. @rank determines the pin's
 * place in the queue of CIDs that Kubo has yet to pin; a lower rank comes first (store/status.h).
 * Sets *ret_serial to the number of the pin's row in the store. Returns 0 or -errno. */
int local_put(struct local_delta *local, const struct cid *cid, const void *value, size_t len,
	      uint8_t rank, uint64_t *ret_serial);

/* Lists the elements of a CID that no tombstone has removed: appends the block number of each
 * element to @ret as a uint64_t. @kid is the store's number for the CID (store/pinset.h). Returns 0
 * or -errno.
 *
 * The list is for an unpin that the setting crdt.batching delays (pending.h). The unpin later
 * passes the list to local_del, so that elements which arrive during the delay are not removed. */
int local_seen(const struct store_txn *txn, uint64_t kid, struct buf *ret);

/* Unpins @cid by adding a tombstone for each of its elements. If @only is not NULL, it is a list
 * from local_seen, and the function removes only the listed elements. Returns 1 if it added a
 * tombstone, 0 if there was no element to remove, or -errno.
 *
 * *ret_serial depends on the state before the call:
 * - If @cid was pinned, *ret_serial receives the number of the pin's row in the store.
 * - If @cid was not pinned, but the store remembers an earlier pin or unpin of it, *ret_serial
 *   receives 0.
 * - If the store has never seen @cid, *ret_serial is not written. */
int local_del(struct local_delta *local, const struct cid *cid, const struct buf *only,
	      uint64_t *ret_serial);

/* Stores the delta as a block that becomes the new head, and sets *ret_head to its CID. Does
 * nothing if the delta is empty. Unlike local_cut, it starts no new delta, so call only local_clear
 * afterwards. Returns 0 or -errno. */
int local_finish(struct local_delta *local, struct cid *ret_head);

/* Frees the memory of @local. Does not end its transaction. */
void local_clear(struct local_delta *local);
