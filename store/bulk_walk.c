/* Iterates over the new pinset and the current pinset together, in key order. */
#include <errno.h>
#include <string.h>

#include "store/bulk_internal.h"
#include "types/cid.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/order.h"

struct walk {
	const struct bulk *bulk;
	const struct store_txn *txn;
	struct sort_merge merge;
	struct sort_item item; /* next entry of the new set */
	bool has_item;
	MDB_cursor *cursor;
	MDB_val old_key; /* next row of the current pinset */
	struct key_row old_row;
	bool has_old;
	struct buf blocks; /* block numbers (uint64_t) of the current key */
	struct pin pin;    /* scratch space for decoding */
};

static void next_item(struct walk *walk)
{
	walk->has_item = sort_merge_next(&walk->merge, &walk->item) == 1;
}

/* Moves to the next key of the current pinset that has a value. */
static int next_old(struct walk *walk, MDB_cursor_op op)
{
	MDB_val val;
	int r;

	walk->has_old = false;
	do {
		r = lmdb_errno(mdb_cursor_get(walk->cursor, &walk->old_key, &val, op));
		if (r < 0)
			return r == -ENOENT ? 0 : r;
		if (val.mv_size != sizeof(walk->old_row))
			return -EBADMSG;
		memcpy(&walk->old_row, val.mv_data, sizeof(walk->old_row));
		op = MDB_NEXT;
	} while (walk->old_row.serial == 0);
	walk->has_old = true;
	return 0;
}

static int bulk_walk_compare(const struct walk *walk)
{
	if (!walk->has_item || !walk->has_old)
		return walk->has_item ? -1 : 1;
	return bytes_compare(walk->item.key, walk->item.len, walk->old_key.mv_data,
			     walk->old_key.mv_size);
}

static int add_block(struct walk *walk, struct bulk_step *step, uint64_t block)
{
	/* The records of a key are in the order of the dump, so those of the same block are
	 * adjacent. */
	if (step->n_blocks > 0 && step->blocks[step->n_blocks - 1] == block)
		return 0;
	if (buf_append(&walk->blocks, &block, sizeof(block)) < 0)
		return -ENOMEM;
	step->blocks = (const uint64_t *)(const void *)walk->blocks.data;
	step->n_blocks++;
	return 0;
}

static bool same_value(const struct bulk *bulk, uint64_t record, uint64_t other)
{
	struct bulk_view view, other_view;

	bulk_view(bulk, record, &view);
	bulk_view(bulk, other, &other_view);
	return view.rec.value_len == other_view.rec.value_len &&
	       memcmp(view.value, other_view.value, view.rec.value_len) == 0;
}

/* Consumes all new records with the same key. The last record provides the value. */
static int take_new(struct walk *walk, struct bulk_step *step)
{
	struct sort_item first = walk->item;
	int r = 0;

	step->is_new = true;
	buf_reset(&walk->blocks);
	while (r == 0 && walk->has_item && walk->item.len == first.len &&
	       memcmp(walk->item.key, first.key, first.len) == 0) {
		struct bulk_record rec;

		memcpy(&rec, walk->bulk->records.data + walk->item.value, sizeof(rec));
		step->repeated |= walk->item.value != first.value &&
				  !same_value(walk->bulk, walk->item.value, step->record);
		step->record = walk->item.value;
		r = add_block(walk, step, rec.block);
		next_item(walk);
	}
	return r;
}

static int take_old(struct walk *walk, struct bulk_step *step)
{
	int r = pinset_raw(walk->txn, walk->old_row.serial, &step->old);

	if (r == -ENOENT || (r == 0 && step->old.kid != walk->old_row.kid))
		return pinset_check_note_damage(walk->txn->store);
	/* The pin of a damaged key would seem to be missing from the new pinset, and be removed. */
	if (r == 0 && !step->is_new)
		r = key_row_check(walk->txn, &walk->old_key, &walk->old_row);
	if (r < 0)
		return r;
	step->is_old = !(step->old.flags & PIN_ROW_UNREADABLE);
	return next_old(walk, MDB_NEXT);
}

static int bulk_walk_step(struct walk *walk, struct bulk_step *step)
{
	int order = bulk_walk_compare(walk), r = 0;

	*step = (struct bulk_step){ 0 };
	if (order <= 0)
		r = take_new(walk, step);
	if (r == 0 && order >= 0)
		r = take_old(walk, step);
	if (r == 0 && step->is_new && step->is_old) {
		struct bulk_view view;

		bulk_view(walk->bulk, step->record, &view);
		step->equal = step->old.value_len == view.rec.value_len &&
			      memcmp(step->old.value, view.value, view.rec.value_len) == 0;
	}
	return r;
}

/* Returns 1 if the step counts for bulk_counts.shortened, 0 if not, or -ENOMEM. */
static int shortens_expiry(struct walk *walk, const struct bulk_step *step)
{
	struct version_info version;
	struct bulk_view view;
	int64_t expire_at;
	int r;

	if (!step->is_new || !step->is_old || step->equal)
		return 0;
	bulk_view(walk->bulk, step->record, &view);
	expire_at = view.rec.head.expire_at;
	if (expire_at == PIN_TIME_UNSET)
		return 0;
	r = pin_pb_decode(step->old.value, step->old.value_len, &walk->pin, NULL);
	if (r == 0 && walk->pin.expire_at != PIN_TIME_UNSET && walk->pin.expire_at <= expire_at)
		return 0;
	if (r == 0 && !version_info_may_be_in(view.value, view.rec.value_len))
		return 1;
	if (r == 0)
		r = pin_pb_decode(view.value, view.rec.value_len, &walk->pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	version_info_read(&walk->pin, &version);
	return version.replaced == 0;
}

static int count_step(struct walk *walk, const struct bulk_step *step, struct bulk_counts *counts)
{
	const int shortens = shortens_expiry(walk, step);

	if (shortens < 0)
		return shortens;
	counts->shortened += (uint64_t)shortens;
	counts->pins += step->is_new;
	counts->added += step->is_new && !step->is_old;
	counts->changed += step->is_new && step->is_old && !step->equal;
	counts->removed += !step->is_new && step->is_old;
	counts->repeated += step->repeated;
	return 0;
}

/* Returns 0 if the walk may continue. It must end when the disk is nearly full: other changes
 * continue during the walk, and cannot reuse the pages that its snapshot retains. */
static int check_interruption(const struct store_txn *txn, const atomic_bool *abort)
{
	if (abort && atomic_load(abort))
		return -ECANCELED;
	return store_need(txn) == STORE_NEED_NOW ? -ENOSPC : 0;
}

int bulk_walk(const struct bulk *bulk, const struct store_txn *txn, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_step *step), void *arg,
	      struct bulk_counts *ret)
{
	struct walk walk = { .bulk = bulk, .txn = txn };
	struct bulk_step step;
	uint64_t n = 0;
	int r = sort_merge_open(&bulk->keys, &walk.merge);

	*ret = (struct bulk_counts){ .pins_before = store_info(txn)->pins,
				     .revision_before = store_info(txn)->revision };
	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_open(txn->txn, txn->gen->dbi[TABLE_KEYS], &walk.cursor));
	if (r < 0)
		goto out_merge;
	pin_init(&walk.pin);
	r = next_old(&walk, MDB_FIRST);
	next_item(&walk);
	while (r == 0 && (walk.has_item || walk.has_old)) {
		if (n++ % BULK_ABORT_EVERY == 0)
			r = check_interruption(txn, abort);
		if (r < 0)
			break;
		r = bulk_walk_step(&walk, &step);
		if (r < 0)
			break;
		r = fn(arg, &step);
		if (r == 0)
			r = count_step(&walk, &step, ret);
	}
	pin_deinit(&walk.pin);
	buf_deinit(&walk.blocks);
	mdb_cursor_close(walk.cursor);
out_merge:
	sort_merge_close(&walk.merge);
	return r;
}

struct diff {
	const struct bulk *bulk;
	const struct store_txn *txn;
	int (*fn)(void *arg, const struct bulk_change *change);
	void *arg;
};

static int diff_step(void *arg, const struct bulk_step *step)
{
	struct diff *diff = arg;
	struct bulk_change change = { .txn = diff->txn,
				      .gone = !step->is_new,
				      .is_new = !step->is_old };
	struct bulk_view view;
	int r;

	if (!diff->fn || step->equal || (!step->is_new && !step->is_old))
		return 0;
	if (change.gone) {
		r = cid_from_bytes(step->old.cid, step->old.cid_len, &change.cid, NULL);
	} else {
		bulk_view(diff->bulk, step->record, &view);
		r = cid_from_bytes(view.cid, view.rec.head.cid_len, &change.cid, NULL);
		change.value = view.value;
		change.value_len = view.rec.value_len;
	}
	return r < 0 ? r : diff->fn(diff->arg, &change);
}

int bulk_diff(struct store *store, struct bulk *bulk, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_change *change), void *arg,
	      struct bulk_counts *ret)
{
	struct diff diff = { .bulk = bulk, .fn = fn, .arg = arg };
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r < 0)
		return r;
	diff.txn = txn;
	r = bulk_walk(bulk, txn, abort, diff_step, &diff, ret);
	store_read_end(txn);
	return r;
}
