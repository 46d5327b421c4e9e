#include "consensus/crdt/merge.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>

#include "store/pages.h"

static int merge_find(struct store_txn *txn, const struct cid *cid, struct block_row *ret)
{
	struct block_id id;
	uint64_t number;
	int r;

	block_id_of_cid(cid, &id);
	r = blocks_number(txn, &id, &number);
	return r < 0 ? r : blocks_row(txn, number, ret);
}

static int link_child(struct store_txn *txn, const struct cid *child)
{
	struct block_row row;
	int r = merge_find(txn, child, &row);

	if (r < 0)
		return r;
	if (row.merged)
		return heads_del(txn, row.number);
	/* Only dag-pb blocks with sha2-256 can be fetched. */
	return cid_defined(&row.cid) ? wanted_put(txn, row.number, true) : 0;
}

/* ---- the stages of a merge; each subtracts its work from the budget ---- */

static bool spend(const struct store_txn *txn, size_t *budget, size_t bytes)
{
	size_t n = 1 + bytes / store_page_bytes(txn);

	if (*budget == 0)
		return false;
	*budget = *budget > n ? *budget - n : 0;
	return true;
}

static void enter(struct merge *merge, enum merge_stage stage)
{
	merge->place = (struct merge_place){ .stage = stage };
}

/* Store the bytes first, because the value of a key is looked up in the stored blocks between two
 * transactions. The block stays in the list of missing blocks until it is merged completely, since
 * blocks merged at the same time may link to it. */
static int stage_begin(struct merge *merge, struct store_txn *txn, size_t *budget)
{
	struct block_row row;
	int r = spend(txn, budget, 0) ? merge_find(txn, merge->cid, &row) : 1;

	if (r != 0)
		return r;
	merge->number = row.number;
	if (row.merged) {
		enter(merge, MERGE_DONE);
		return 0;
	}
	if (!row.stored) {
		spend(txn, budget, merge->n);
		r = blocks_put(txn, merge->cid, merge->p, merge->n, merge->block.delta.priority,
			       &merge->number);
	}
	if (r == 0)
		r = wanted_put(txn, merge->number, false);
	enter(merge, MERGE_TOMBSTONES);
	return r;
}

static int stage_tombstones(struct merge *merge, struct store_txn *txn, size_t *budget)
{
	const struct delta *delta = &merge->block.delta;

	while (merge->place.at < delta->n_tombstones) {
		int r = spend(txn, budget, 0)
			    ? set_tombstone(txn, &delta->tombstones[merge->place.at])
			    : 1;

		if (r != 0)
			return r;
		merge->place.at++;
	}
	enter(merge, MERGE_RECOMPUTE);
	return 0;
}

static int stage_recompute(struct merge *merge, struct store_txn *txn, size_t *budget)
{
	const struct delta *delta = &merge->block.delta;

	for (; merge->place.at < delta->n_tombstones; merge->place.at++) {
		const struct delta_entry *entry = &delta->tombstones[merge->place.at];
		size_t read = 0;
		int r;

		if (merge->place.at + 1 < delta->n_tombstones && set_same_key(entry, entry + 1))
			continue;
		r = spend(txn, budget, 0) ? set_recompute(txn, entry, merge->observer, &read) : 1;
		if (r != 0)
			return r;
		spend(txn, budget, read); /* reading costs time as well */
	}
	enter(merge, MERGE_ELEMENTS);
	return 0;
}

static void swap(struct merge **set, size_t i, size_t k)
{
	struct merge *merge = set[i];

	set[i] = set[k];
	set[k] = merge;
}

static const struct delta_entry *lowest_key(const struct merge *merge)
{
	return merge->order[merge->place.at];
}

static bool has_elements(const struct merge *merge)
{
	return merge->place.stage == MERGE_ELEMENTS &&
	       merge->place.at < merge->block.delta.n_elements;
}

/* Sifts the merge at @i down in @set, which is a binary min-heap ordered by each merge's next
 * key. */
static void sink(struct merge **set, size_t n, size_t i)
{
	for (;;) {
		size_t least = i, child = 2 * i + 1;

		for (size_t k = child; k < n && k < child + 2; k++)
			if (set_compare_keys(lowest_key(set[k]), lowest_key(set[least])) < 0)
				least = k;
		if (least == i)
			return;
		swap(set, i, least);
		i = least;
	}
}

/* Moves the merges that have elements left to the front, as a heap. Returns their number. */
static size_t make_heap(struct merge **set, size_t n)
{
	size_t with = 0;

	for (size_t i = 0; i < n; i++)
		if (has_elements(set[i]))
			swap(set, i, with++);
	for (size_t i = with / 2; i-- > 0;)
		sink(set, with, i);
	return with;
}

static int next_key(struct merge *merge, struct store_txn *txn, size_t *budget)
{
	const struct delta_entry *const *group = merge->order + merge->place.at;
	size_t n = merge->block.delta.n_elements - merge->place.at, same = 1;
	int r;

	while (same < n && set_same_key(group[0], group[same]))
		same++;
	if (!spend(txn, budget, group[0]->value_len))
		return 1;
	r = set_key(txn, merge->number, merge->block.delta.priority, group, same, merge->observer);
	if (r == 0)
		merge->place.at += same;
	return r;
}

static int stage_end(struct merge *merge, struct store_txn *txn)
{
	struct block_row row;
	int r = blocks_row(txn, merge->number, &row);

	enter(merge, MERGE_DONE);
	/* A local change created the same block between two transactions. */
	if (r < 0 || row.merged)
		return r;
	r = wanted_del(txn, merge->number);
	if (r == 0) /* no block links to it */
		r = heads_put(txn, merge->number, merge->block.delta.priority);
	for (size_t i = 0; r >= 0 && i < merge->block.n_links; i++)
		r = link_child(txn, &merge->block.links[i]);
	return r < 0 ? r : 0;
}

int merge_step(struct merge **set, size_t n, struct store_txn *txn, size_t *budget,
	       struct merge **ret_culprit)
{
	size_t left;
	int r = 0;

	/* Each stage returns 1 when the budget is used up. */
	for (size_t i = 0; r == 0 && i < n; i++) {
		*ret_culprit = set[i];
		if (set[i]->place.stage == MERGE_BEGIN)
			r = stage_begin(set[i], txn, budget);
		if (r == 0 && set[i]->place.stage == MERGE_TOMBSTONES)
			r = stage_tombstones(set[i], txn, budget);
		if (r == 0 && set[i]->place.stage == MERGE_RECOMPUTE)
			r = stage_recompute(set[i], txn, budget);
	}
	left = r == 0 ? make_heap(set, n) : 0;
	while (r == 0 && left > 0) {
		*ret_culprit = set[0];
		r = next_key(set[0], txn, budget);
		if (!has_elements(set[0]))
			swap(set, 0, --left);
		sink(set, left, 0);
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		*ret_culprit = set[i];
		if (set[i]->place.stage != MERGE_ELEMENTS)
			continue;
		if (!spend(txn, budget, set[i]->block.n_links * store_page_bytes(txn)))
			break;
		r = stage_end(set[i], txn);
	}
	return r < 0 ? r : 0;
}

size_t merge_entries(const struct merge *merge)
{
	return merge->block.delta.n_elements + merge->block.delta.n_tombstones;
}

size_t merge_bytes(const struct merge *merge)
{
	return merge->block.memory_bytes + merge->block.delta.n_elements * sizeof(*merge->order);
}

bool merge_is_done(const struct merge *merge)
{
	return merge->place.stage == MERGE_DONE;
}

int merge_open(struct merge *merge, const struct cid *cid, const uint8_t *bytes, size_t n,
	       struct err *e)
{
	int r;

	*merge = (struct merge){ .cid = cid, .p = bytes, .n = n };
	r = block_decode(bytes, n, &merge->block, e);
	if (r < 0)
		return r;
	r = set_order(&merge->block.delta, &merge->order);
	if (r < 0)
		block_clear(&merge->block);
	return r < 0 ? err_sys(e, r, "merging a block") : 0;
}

void merge_close(struct merge *merge)
{
	free(merge->order);
	block_clear(&merge->block);
}

int merge_was_done(const struct store_txn *txn, const struct cid *cid, struct block_row *ret)
{
	int r = blocks_get(txn, cid, ret);

	ret->stored = r == 0;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return ret->merged;
}

int merge_block(struct store_txn *txn, const struct cid *cid, const uint8_t *bytes, size_t n,
		const struct set_observer *observer, struct err *e)
{
	struct merge merge, *set = &merge, *culprit;
	size_t budget = SIZE_MAX;
	struct block_row row;
	struct cid actual;
	int r;

	block_cid(bytes, n, &actual);
	if (!cid_equal(cid, &actual))
		return err_set(e, -EBADMSG, "the block's bytes do not match its CID");
	r = merge_find(txn, cid, &row);
	if (r < 0 || row.merged)
		return r < 0 ? r : 0;
	r = merge_open(&merge, cid, bytes, n, e);
	if (r < 0)
		return r;
	merge.observer = observer;
	r = merge_step(&set, 1, txn, &budget, &culprit);
	merge_close(&merge);
	return r < 0 ? r : 1;
}
