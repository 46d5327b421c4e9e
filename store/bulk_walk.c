/* Walks through the new set and the present one together, key by key. */
#include <errno.h>
#include <string.h>

#include "store/bulk_internal.h"
#include "types/cid.h"
#include "util/order.h"

struct walk {
	const struct bulk *bulk;
	const struct store_txn *t;
	struct sort_merge merge;
	struct sort_item item; /* next entry of the new set */
	bool has_item;
	MDB_cursor *cursor;
	MDB_val old_key; /* next row of the present set */
	struct key_row old_row;
	bool has_old;
	struct buf blocks; /* uint64_t, for the current key */
};

static void next_item(struct walk *w)
{
	w->has_item = sort_merge_next(&w->merge, &w->item) == 1;
}

/* Moves to the next key of the present set that has a value. */
static int next_old(struct walk *w, MDB_cursor_op op)
{
	MDB_val val;
	int r;

	w->has_old = false;
	do {
		r = lmdb_errno(mdb_cursor_get(w->cursor, &w->old_key, &val, op));
		if (r < 0)
			return r == -ENOENT ? 0 : r;
		if (val.mv_size != sizeof(w->old_row))
			return -EBADMSG;
		memcpy(&w->old_row, val.mv_data, sizeof(w->old_row));
		op = MDB_NEXT;
	} while (w->old_row.serial == 0);
	w->has_old = true;
	return 0;
}

static int bulk_walk_compare(const struct walk *w)
{
	if (!w->has_item || !w->has_old)
		return w->has_item ? -1 : 1;
	return bytes_compare(w->item.key, w->item.len, w->old_key.mv_data, w->old_key.mv_size);
}

static int add_block(struct walk *w, struct bulk_step *st, uint64_t block)
{
	/* The records of a key are in the order of the dump, so those of the same block are
	 * adjacent. */
	if (st->n_blocks > 0 && st->blocks[st->n_blocks - 1] == block)
		return 0;
	if (buf_append(&w->blocks, &block, sizeof(block)) < 0)
		return -ENOMEM;
	st->blocks = (const uint64_t *)(const void *)w->blocks.data;
	st->n_blocks++;
	return 0;
}

static bool same_value(const struct bulk *b, uint64_t record, uint64_t other)
{
	struct bulk_view v, w;

	bulk_view(b, record, &v);
	bulk_view(b, other, &w);
	return v.rec.value_len == w.rec.value_len && memcmp(v.value, w.value, v.rec.value_len) == 0;
}

/* Collects all pins of one key; the last one counts. */
static int take_new(struct walk *w, struct bulk_step *st)
{
	struct sort_item first = w->item;
	int r = 0;

	st->is_new = true;
	buf_reset(&w->blocks);
	while (r == 0 && w->has_item && w->item.len == first.len &&
	       memcmp(w->item.key, first.key, first.len) == 0) {
		struct bulk_record rec;

		memcpy(&rec, w->bulk->records.data + w->item.value, sizeof(rec));
		st->repeated |=
		    w->item.value != first.value && !same_value(w->bulk, w->item.value, st->record);
		st->record = w->item.value;
		r = add_block(w, st, rec.block);
		next_item(w);
	}
	return r;
}

static int take_old(struct walk *w, struct bulk_step *st)
{
	int r = pinset_raw(w->t, w->old_row.serial, &st->old);

	if (r < 0)
		return r == -ENOENT ? -EBADMSG : r;
	st->is_old = !(st->old.flags & PIN_ROW_UNREADABLE);
	return next_old(w, MDB_NEXT);
}

static int bulk_walk_step(struct walk *w, struct bulk_step *st)
{
	int c = bulk_walk_compare(w), r = 0;

	*st = (struct bulk_step){ 0 };
	if (c <= 0)
		r = take_new(w, st);
	if (r == 0 && c >= 0)
		r = take_old(w, st);
	if (r == 0 && st->is_new && st->is_old) {
		struct bulk_view v;

		bulk_view(w->bulk, st->record, &v);
		st->equal = st->old.value_len == v.rec.value_len &&
			    memcmp(st->old.value, v.value, v.rec.value_len) == 0;
	}
	return r;
}

static void count_step(const struct bulk_step *st, struct bulk_counts *c)
{
	c->pins += st->is_new;
	c->added += st->is_new && !st->is_old;
	c->changed += st->is_new && st->is_old && !st->equal;
	c->removed += !st->is_new && st->is_old;
	c->repeated += st->repeated;
}

/* Returns 0 if the walk may continue. It must end when the disk is nearly full: other changes
 * continue during the walk, and cannot reuse the pages that its snapshot retains. */
static int check_interruption(const struct store_txn *t, const atomic_bool *abort)
{
	if (abort && atomic_load(abort))
		return -ECANCELED;
	return store_need(t) == STORE_NEED_NOW ? -ENOSPC : 0;
}

int bulk_walk(const struct bulk *b, const struct store_txn *t, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_step *step), void *arg,
	      struct bulk_counts *ret)
{
	struct walk walk = { .bulk = b, .t = t };
	struct bulk_step step;
	uint64_t n = 0;
	int r = sort_merge_open(&b->keys, &walk.merge);

	*ret = (struct bulk_counts){ .pins_before = store_info(t)->pins,
				     .revision_before = store_info(t)->revision };
	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_open(t->txn, t->gen->dbi[TABLE_KEYS], &walk.cursor));
	if (r < 0)
		goto out_merge;
	r = next_old(&walk, MDB_FIRST);
	next_item(&walk);
	while (r == 0 && (walk.has_item || walk.has_old)) {
		if (n++ % BULK_ABORT_EVERY == 0)
			r = check_interruption(t, abort);
		if (r < 0)
			break;
		r = bulk_walk_step(&walk, &step);
		if (r < 0)
			break;
		r = fn(arg, &step);
		if (r == 0)
			count_step(&step, ret);
	}
	buf_deinit(&walk.blocks);
	mdb_cursor_close(walk.cursor);
out_merge:
	sort_merge_close(&walk.merge);
	return r;
}

struct diff {
	const struct bulk *bulk;
	const struct store_txn *t;
	int (*fn)(void *arg, const struct bulk_change *ch);
	void *arg;
};

static int diff_step(void *arg, const struct bulk_step *st)
{
	struct diff *d = arg;
	struct bulk_change ch = { .t = d->t, .gone = !st->is_new, .is_new = !st->is_old };
	struct bulk_view v;
	int r;

	if (!d->fn || st->equal || (!st->is_new && !st->is_old))
		return 0;
	if (ch.gone) {
		r = cid_from_bytes(st->old.cid, st->old.cid_len, &ch.cid, NULL);
	} else {
		bulk_view(d->bulk, st->record, &v);
		r = cid_from_bytes(v.cid, v.rec.head.cid_len, &ch.cid, NULL);
		ch.value = v.value;
		ch.value_len = v.rec.value_len;
	}
	return r < 0 ? r : d->fn(d->arg, &ch);
}

int bulk_diff(struct store *s, struct bulk *b, const atomic_bool *abort,
	      int (*fn)(void *arg, const struct bulk_change *ch), void *arg,
	      struct bulk_counts *ret)
{
	struct diff d = { .bulk = b, .fn = fn, .arg = arg };
	struct store_txn *t;
	int r = store_read(s, &t);

	if (r < 0)
		return r;
	d.t = t;
	r = bulk_walk(b, t, abort, diff_step, &d, ret);
	store_read_end(t);
	return r;
}
