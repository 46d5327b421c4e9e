/*
 * The rules of the replicated set, which determine the visible value of each key.
 *
 * Terms (see also delta.h):
 * - A key is normally a pinned CID, and its value is the encoded pin.
 * - An element records that a block has set a value for a key. The element's priority is the height
 *   of that block in the DAG.
 * - A tombstone removes one element.
 * - A delta is the elements and tombstones of one block.
 *
 * Among a key's elements without a tombstone, the element with the highest priority wins, and its
 * value is visible. Among equal priorities, the bytewise greatest value wins.
 *
 * merge.c applies a delta in three steps: set_tombstone for each tombstone, set_recompute for each
 * key that got a tombstone, and set_key for each key that has elements. ipfs-cluster-service
 * recomputes a key after each tombstone, with the same final result.
 *
 * The module has no state. Functions that change the store run on the writer thread, in the
 * caller's transaction. See "Merging a block" in docs/dev/crdt.md (go-ds-crdt 0.6.8).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "consensus/crdt/delta.h"
#include "store/blocks.h"
#include "store/pinset.h"
#include "store/store.h"

/* Callbacks for the pins that a merge changes. They run inside the transaction, before its
 * commit. */
struct set_observer {
	/* Reports that the pin of @cid, in the row @serial, was added or changed. */
	void (*put)(void *arg, const struct cid *cid, uint64_t serial);
	/* Reports that the pin of @cid, which had the row @serial, was removed. */
	void (*del)(void *arg, const struct cid *cid, uint64_t serial);
	void *arg;
};

/* Stores the tombstone @entry, even if its element has not arrived. The visible pin stays unchanged
 * until set_recompute. Returns 0 or -errno. */
int set_tombstone(struct store_txn *txn, const struct delta_entry *entry);

/* Returns 1 if the tombstone @entry would remove a living element, which is an element that is
 * stored, has no tombstone yet, and whose pin has not expired at the Unix time @now_s. Returns 0 if
 * not, or -errno. */
int set_removes_living(const struct store_txn *txn, const struct delta_entry *entry, int64_t now_s);

/* Sets the pin of entry->key to the winning value among the key's elements without a tombstone.
 * Removes the pin if no such element exists. Does not overwrite a local change whose block is still
 * delayed by the setting crdt.batching (pending.h). @observer may be NULL.
 *
 * To compare the values, the function reads the stored blocks that contain those elements. It sets
 * *ret_read to the total size of these blocks in bytes. Returns 0 or -errno. */
int set_recompute(struct store_txn *txn, const struct delta_entry *entry,
		  const struct set_observer *observer, size_t *ret_read);

/*
 * Merges the @n elements in @group, which all have the same key and come from one block. @number is
 * the store's number for that block, and @priority is the block's height. @group must list the
 * elements in the order that they have in the delta. @observer may be NULL. A repeated call does
 * nothing, so a merge can be restarted. Returns 0 or -errno.
 *
 * The function compares each element, by priority and then by bytes, with the value that the key
 * had before the call. The last element that beats this old value becomes the pin. So if a delta
 * sets a key twice, its second value can win even if its first value is bytewise greater. This is
 * an exception to the rule that the greatest value wins among equal priorities.
 */
int set_key(struct store_txn *txn, uint64_t number, uint64_t priority,
	    const struct delta_entry *const *group, size_t n, const struct set_observer *observer);

/* Sets *ret to an array of pointers to the elements of @delta, sorted by key and then by position
 * in the delta. The caller frees the array. Returns 0 or -ENOMEM. */
int set_order(const struct delta *delta, const struct delta_entry ***ret);

/* Compares the keys of two entries bytewise. Returns a negative number, 0 or a positive number,
 * like memcmp. */
int set_compare_keys(const struct delta_entry *a, const struct delta_entry *b);

/* Returns true if two entries have the same key. */
bool set_same_key(const struct delta_entry *a, const struct delta_entry *b);

/* Implements consensus_ops.each_value. The key of the pin in @row can have several elements without
 * a tombstone, although only one of them is visible. The function calls @each with the value of
 * each of these elements.
 *
 * @from_block lets the caller skip pins that have not changed recently. It is a block number, by
 * which the store identifies a block. If all of these elements are in blocks with lower numbers,
 * the function does not call @each at all. Otherwise it passes all values, including the older
 * ones.
 *
 * The function only reads, so any thread may call it. Returns 0 or -errno. */
int set_each_value(const struct store_txn *txn, const struct pin_row *row, uint64_t from_block,
		   int (*each)(void *arg, const struct consensus_value *value), void *arg);
