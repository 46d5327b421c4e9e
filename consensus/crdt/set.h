/*
 * The replicated set: merges a delta, and creates the tombstones of a removal. All functions work
 * on a write transaction, without network or queue.
 * Source: "Merging a block" in docs/crdt.md (go-ds-crdt 0.6.8).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "consensus/crdt/delta.h"
#include "store/blocks.h"
#include "store/pinset.h"
#include "store/store.h"

/* Called for each key whose visible value was changed by a merge. */
struct set_observer {
	void (*put)(void *arg, const struct cid *cid, uint64_t serial);
	void (*del)(void *arg, const struct cid *cid, uint64_t serial);
	void *arg;
};

/*
 * The steps of merging a delta. merge.c calls them in this order: store every tombstone; recompute
 * the value of each removed key from the remaining elements; add the elements, key by key.
 * (The reference recomputes a key after each of its tombstones. Only the last result remains, and
 * it equals this one.)
 */
int set_tombstone(struct store_txn *t, const struct delta_entry *en);
/* Call it once for each key. @o may be NULL, also below. *ret_read: bytes of blocks that were
 * read. */
int set_recompute(struct store_txn *t, const struct delta_entry *en, const struct set_observer *o,
		  size_t *ret_read);
/* Adds all elements of one key, in the order of the delta. Each is compared with the state before
 * the delta, so the last element that wins against it stays, even if another one is greater. Does
 * nothing when this block's elements are present, so a merge can be restarted. */
int set_key(struct store_txn *t, uint64_t number, uint64_t priority,
	    const struct delta_entry *const *group, size_t n, const struct set_observer *o);

/* Sorts the elements by key, and equal keys by their position in the delta. The caller frees the
 * result. */
int set_order(const struct delta *d, const struct delta_entry ***ret);
int set_compare_keys(const struct delta_entry *a, const struct delta_entry *b);
bool set_same_key(const struct delta_entry *a, const struct delta_entry *b);

/* This is consensus_ops.each_value. It only reads. */
int set_each_value(const struct store_txn *t, const struct pin_row *row, uint64_t from_block,
		   int (*each)(void *arg, const struct consensus_value *value), void *arg);
