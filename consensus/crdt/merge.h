/*
 * Merges blocks of other peers into the pinset. Blocks may arrive in any order.
 *
 * Terms:
 * - A delta is the set of changes in one block (delta.h). It consists of elements, which set the
 *   value of a key (pin a CID), and tombstones, which remove earlier elements.
 * - The heads are the latest blocks of the history. When no merge is under way, they are the merged
 *   blocks to which no other merged block links.
 * - To merge a block means to apply its delta to the pinset, and to update the heads.
 * - The wanted list is the store's list of blocks that still have to be merged (store/blocks.h).
 *
 * merge_step merges several blocks together, and applies the elements of all of them in key order.
 * That modifies fewer database pages, because neighbouring keys share a page.
 *
 * The merge of a block can span several transactions. The first transaction stores the block and
 * adds it to the wanted list. The block leaves that list only when the merge is complete, so a
 * partly merged block neither becomes a head nor is forgotten. After a crash, the merge starts
 * again and gives the same result.
 *
 * The caller owns each struct merge. Functions that change the store run on the writer thread; the
 * others may run on any thread. See "Receiving" in docs/dev/crdt.md.
 */
#pragma once

#include "consensus/crdt/set.h"
#include "types/cid.h"
#include "util/err.h"

/* The stages of merging one block, in their order. */
enum merge_stage {
	MERGE_BEGIN,      /* store the block, and add it to the wanted list */
	MERGE_TOMBSTONES, /* store the block's tombstones */
	MERGE_RECOMPUTE,  /* recompute the value of each key that got a tombstone */
	MERGE_ELEMENTS,   /* add the block's elements, and then update the heads */
	MERGE_DONE,
};

/* The progress of a merge. A zeroed struct is the beginning. */
struct merge_place {
	enum merge_stage stage;
	size_t at; /* number of entries that @stage has processed */
};

/* The merge of one block. */
struct merge {
	const struct cid *cid;
	const uint8_t *p; /* the encoded block, of @n bytes; borrowed from the caller */
	size_t n;
	struct block block;
	const struct delta_entry **order; /* the block's elements, sorted by key */
	/* Receives the changed pins. It is NULL unless the caller sets it after merge_open. */
	const struct set_observer *observer;
	uint64_t number; /* the number of the block in the store */
	/* The progress of the merge. When a transaction fails, the caller must reset @place to its
	 * value from before that transaction. */
	struct merge_place place;
};

/* Decodes the block @cid from the @n bytes at @bytes, and prepares @merge for merging it. @cid and
 * @bytes must stay valid until merge_close. Returns 0, -EBADMSG or -EFBIG if the block is invalid,
 * or -ENOMEM. */
int merge_open(struct merge *merge, const struct cid *cid, const uint8_t *bytes, size_t n,
	       struct err *e);

/* Advances the @n merges in @set until they are complete or *budget is used up. *budget is an
 * estimate of how many more database pages @txn may modify; the function decreases it as it works.
 * Returns 0, even if some merges are incomplete. Those need another transaction; merge_is_done
 * tells which they are. On failure, returns -errno and sets *ret_culprit to the merge that failed.
 * The call reorders @set. */
int merge_step(struct merge **set, size_t n, struct store_txn *txn, size_t *budget,
	       struct merge **ret_culprit);

/* Returns the number of elements and tombstones in the block. */
size_t merge_entries(const struct merge *merge);

/* Returns the bytes of memory that the decoded block occupies. */
size_t merge_bytes(const struct merge *merge);

/* Returns true if merge_step has merged the whole block, or has found it merged already. */
bool merge_is_done(const struct merge *merge);

/* Frees the memory that merge_open allocated. */
void merge_close(struct merge *merge);

/* Returns 1 if the block @cid is completely merged, 0 if not, or -errno. *ret receives the store's
 * record of the block. ret->stored always tells whether the block's bytes are stored, which they
 * are from the beginning of its merge. The other fields are valid only if ret->stored is true. */
int merge_was_done(const struct store_txn *txn, const struct cid *cid, struct block_row *ret);

/* Merges a whole block in the one transaction @txn, and reports changed pins to @observer, which
 * may be NULL. Returns 1 if this call merged the block, 0 if it was merged before, -EBADMSG if it
 * is malformed or does not match @cid, or another -errno. */
int merge_block(struct store_txn *txn, const struct cid *cid, const uint8_t *bytes, size_t n,
		const struct set_observer *observer, struct err *e);
