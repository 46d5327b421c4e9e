/*
 * Writes a new generation of tables in the order of its keys, and switches to it.
 *
 * Normal path: plan, names, rows, blocks, the index by status, then the switch. Any failure before
 * the switch leaves the present set untouched, and the new tables are dropped.
 *
 * Transactions before the switch do not sync LMDB's meta page: a power cut may undo the last of
 * them, which affects only the unfinished generation. The switch does sync.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/blocks.h"
#include "store/bulk_internal.h"
#include "store/sortkey.h"
#include "store/sums.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "types/cid.h"

#define LOG_AREA "store"
#include "util/log.h"

struct filler {
	struct store *store;
	struct bulk *bulk;
	struct bulk_plan *plan;
	const struct bulk_check *check;
	struct generation *gen; /* the new generation */
	struct store_txn *txn;
	MDB_cursor *cursors[TABLE_NR]; /* cursors of the current transaction */
	size_t dirty;                  /* bytes written in the present transaction, approximately */
	uint64_t next_number, next_block, first_block;
	struct row_sum sums[SUMS_PER_GROUP]; /* The group of the latest row, until it is stored. */
};

/* ---- transactions ---- */

static int fill_begin(struct filler *filler)
{
	int r = store_write(filler->store, &filler->txn);

	if (r == 0)
		filler->txn->gen = filler->gen;
	filler->dirty = 0;
	return r;
}

static int fill_commit(struct filler *filler)
{
	struct store_txn *txn = filler->txn;

	filler->txn = NULL;
	memset(filler->cursors, 0, sizeof(filler->cursors)); /* the commit closes them */
	return store_commit(txn);
}

static int fill_cut(struct filler *filler)
{
	int r;

	if (filler->dirty < STORE_TXN_BYTES)
		return 0;
	if (filler->check->abort && atomic_load(filler->check->abort))
		return -ECANCELED;
	r = fill_commit(filler);
	return r < 0 ? r : fill_begin(filler);
}

/* Appends an entry to a table. */
static int bulk_load_append(struct filler *filler, enum table table, MDB_val key, MDB_val *val,
			    unsigned flags)
{
	int r = 0;

	if (!filler->cursors[table])
		r = lmdb_errno(mdb_cursor_open(filler->txn->txn, filler->gen->dbi[table],
					       &filler->cursors[table]));
	filler->dirty += key.mv_size + val->mv_size + 16;
	return r < 0 ? r
		     : lmdb_errno(
			   mdb_cursor_put(filler->cursors[table], &key, val, MDB_APPEND | flags));
}

static int append_key(struct filler *filler, enum table table, const void *key, size_t n)
{
	MDB_val val = val_of("", 0);

	return bulk_load_append(filler, table, val_of(key, n), &val, 0);
}

static int fill_open(struct filler *filler)
{
	int r = generation_create(filler->store, &filler->gen);

	if (r == 0)
		r = fill_begin(filler);
	if (r == 0)
		filler->first_block = filler->next_block = filler->txn->info.next_block;
	return r;
}

/* ---- names ---- */

static int name_end(struct filler *filler, uint64_t number, uint64_t count,
		    const struct sort_item *name)
{
	uint8_t out[sizeof(struct name_head) + NAME_FOLDER_MAX];
	struct name_head head = { count };
	MDB_val val = val_u64(&number);
	int r = bulk_load_append(filler, TABLE_NAMES, val_of(name->key, name->len), &val, 0);

	memcpy(out, &head, sizeof(head));
	memcpy(out + sizeof(head), name->key, name->len);
	val = val_of(out, sizeof(head) + name->len);
	return r < 0 ? r : bulk_load_append(filler, TABLE_NAME_IDS, val_u64(&number), &val, 0);
}

/* Numbers the names in their order, and records the number of each row's name. */
static int fill_names(struct filler *filler)
{
	struct sort_item item, last = { 0 };
	struct bulk_plan *plan = filler->plan;
	uint8_t key_bytes[NAME_PIN_KEY];
	struct sort_merge merge;
	uint64_t count = 0;
	int r = sort_merge_open(&plan->names, &merge);

	if (r < 0)
		return r;
	while (r == 0 && sort_merge_next(&merge, &item) == 1) {
		if (count > 0 &&
		    (item.len != last.len || memcmp(item.key, last.key, item.len) != 0)) {
			r = name_end(filler, filler->next_number++, count, &last);
			count = 0;
		}
		last = item;
		count++;
		memcpy(plan->name_of.data + 8 * (item.value - plan->base), &filler->next_number, 8);
		name_pin_key(key_bytes, filler->next_number, item.value);
		if (r == 0)
			r = append_key(filler, TABLE_NAME_PINS, key_bytes, sizeof(key_bytes));
		if (r == 0)
			r = fill_cut(filler);
	}
	if (r == 0 && count > 0)
		r = name_end(filler, filler->next_number++, count, &last);
	sort_merge_close(&merge);
	return r;
}

/* ---- rows ---- */

static int fill_sum(struct filler *filler, uint64_t serial, const MDB_val *row)
{
	const uint64_t end = filler->plan->base + filler->plan->counts.pins;
	int r;

	filler->sums[serial % SUMS_PER_GROUP] = sums_of_row(row);
	if ((serial + 1) % SUMS_PER_GROUP != 0 && serial + 1 != end)
		return 0;
	r = sums_put_group(filler->txn, serial, filler->sums);
	filler->dirty += sizeof(filler->sums);
	memset(filler->sums, 0, sizeof(filler->sums));
	return r;
}

static int fill_pin(struct filler *filler, uint64_t serial, const struct bulk_row *row,
		    const struct bulk_view *view)
{
	size_t tail = view->rec.head.cid_len + (size_t)view->rec.value_len;
	MDB_val val = { sizeof(view->rec.head) + tail, NULL };
	struct pin_row_head head = view->rec.head;
	uint8_t *data;
	int r;

	head.kid = serial;
	head.flags = row->flags;
	head.changed_s = row->changed_s;
	memcpy(&head.name, filler->plan->name_of.data + 8 * (serial - filler->plan->base), 8);
	r = bulk_load_append(filler, TABLE_PINS, val_u64(&serial), &val, MDB_RESERVE);
	if (r < 0)
		return r;
	data = val.mv_data;
	memcpy(data, &head, sizeof(head));
	memcpy(data + sizeof(head), view->cid, tail);
	return fill_sum(filler, serial, &val);
}

static int fill_element(struct filler *filler, uint64_t kid, uint64_t block)
{
	uint8_t key_bytes[ELEMENT_KEY];

	if (block == BULK_NO_BLOCK)
		return 0;
	element_key(key_bytes, kid, ELEMENT_ADDED, filler->first_block + block);
	return append_key(filler, TABLE_ELEMENTS, key_bytes, sizeof(key_bytes));
}

static int fill_key(struct filler *filler, uint64_t serial, const struct bulk_view *view)
{
	struct key_row row = { .kid = serial, .serial = serial };
	MDB_val val = val_of(&row, sizeof(row));
	struct sortkey key;

	sortkey_of_cid(view->cid, view->rec.head.cid_len, &key);
	return bulk_load_append(filler, TABLE_KEYS, val_of(key.bytes, key.len), &val, 0);
}

static int fill_status(struct filler *filler, uint64_t serial, const struct bulk_row *row)
{
	struct status_head head = { .since_ns = row->since_ns,
				    .status = row->status,
				    .rank = 1,
				    .was_pinned = row->was_pinned };
	MDB_val val = val_of(&head, sizeof(head));

	return bulk_load_append(filler, TABLE_STATUS, val_u64(&serial), &val, 0);
}

/* @more: indexes of the blocks besides the record's own one, which is the last. */
static int fill_row(struct filler *filler, uint64_t serial, const struct bulk_row *row,
		    const uint8_t *more)
{
	struct bulk_view view;
	int r;

	bulk_view(filler->bulk, row->record, &view);
	r = fill_key(filler, serial, &view);
	if (r == 0)
		r = fill_pin(filler, serial, row, &view);
	for (uint32_t i = 0; r == 0 && i < row->more_blocks; i++) {
		uint64_t block;

		memcpy(&block, more + 8 * (size_t)i, 8);
		r = fill_element(filler, serial, block);
	}
	if (r == 0)
		r = fill_element(filler, serial, view.rec.block);
	if (r == 0)
		r = fill_status(filler, serial, row);
	return r < 0 ? r : fill_cut(filler);
}

static int fill_rows(struct filler *filler)
{
	const uint8_t *next = filler->plan->rows.data, *end = next + filler->plan->rows.len;
	uint64_t serial = filler->plan->base;
	int r = 0;

	while (r == 0 && next < end) {
		struct bulk_row row;

		memcpy(&row, next, sizeof(row));
		next += sizeof(row);
		r = fill_row(filler, serial++, &row, next);
		next += 8 * (size_t)row.more_blocks;
	}
	return r;
}

/* Writes the index by status, with one pass over the rows per status. */
static int fill_by_status(struct filler *filler, enum status status)
{
	const uint8_t *next = filler->plan->rows.data, *end = next + filler->plan->rows.len;
	uint64_t serial = filler->plan->base;
	uint8_t key_bytes[BY_STATUS_KEY];
	int r = 0;

	if (filler->plan->by_status[status] == 0)
		return 0;
	for (; r == 0 && next < end; serial++) {
		struct bulk_row row;

		memcpy(&row, next, sizeof(row));
		next += sizeof(row) + 8 * (size_t)row.more_blocks;
		if (row.status != status)
			continue;
		by_status_key(key_bytes, status, 1, serial);
		r = append_key(filler, TABLE_BY_STATUS, key_bytes, sizeof(key_bytes));
		if (r == 0)
			r = fill_cut(filler);
	}
	return r;
}

static int fill_due(struct filler *filler)
{
	struct sort_item item;
	struct sort_merge merge;
	int r = sort_merge_open(&filler->plan->due, &merge);

	if (r < 0)
		return r;
	while (r == 0 && sort_merge_next(&merge, &item) == 1) {
		r = append_key(filler, TABLE_DUE, item.key, item.len);
		if (r == 0)
			r = fill_cut(filler);
	}
	sort_merge_close(&merge);
	return r;
}

static int fill_gone(struct filler *filler)
{
	const uint8_t *next = filler->plan->gone.data, *end = next + filler->plan->gone.len;
	int r = 0;

	for (uint64_t n = BULK_GONE_FIRST; r == 0 && next < end; n += 2) {
		struct bulk_gone gone;
		uint64_t key;
		MDB_val val;

		memcpy(&gone, next, sizeof(gone));
		key = gone.was_pinned ? n : n + 1;
		val = val_of(next + sizeof(gone), gone.cid_len);
		r = bulk_load_append(filler, TABLE_GONE, val_u64(&key), &val, 0);
		next += sizeof(gone) + gone.cid_len;
		if (r == 0)
			r = fill_cut(filler);
	}
	return r;
}

static int fill_blocks(struct filler *filler)
{
	const uint8_t *next = filler->bulk->blocks.data, *end = next + filler->bulk->blocks.len;
	uint64_t height = 0;
	int r = 0;

	while (r == 0 && next < end) {
		struct bulk_block block;
		struct cid cid;

		memcpy(&block, next, sizeof(block));
		next += sizeof(block);
		r = cid_from_bytes(next, block.cid_len, &cid, NULL);
		next += block.cid_len;
		if (r == 0)
			r = blocks_put_reserved(filler->txn, filler->next_block++, &cid, next,
						block.len, block.height);
		next += block.len;
		height = block.height;
		filler->dirty += block.len;
		if (r == 0)
			r = fill_cut(filler);
	}
	if (r == 0 && filler->next_block > filler->first_block)
		r = heads_put(filler->txn, filler->next_block - 1, height);
	return r;
}

static int fill_all(struct filler *filler)
{
	int r = fill_names(filler);

	if (r == 0) /* The checksums of the rows follow in the same table. */
		r = fill_due(filler);
	if (r == 0)
		r = fill_rows(filler);
	for (unsigned i = 0; r == 0 && i < STATUS_NR; i++)
		r = fill_by_status(filler, (enum status)i);
	if (r == 0)
		r = fill_gone(filler);
	return r < 0 ? r : fill_blocks(filler);
}

/* ---- the switch ---- */

static int make_current(struct filler *filler, struct bulk_counts *ret)
{
	struct bulk_plan *plan = filler->plan;
	struct generation *old;
	struct store_info *info;
	struct store_txn *txn;
	int r;

	if (filler->check->abort && atomic_load(filler->check->abort))
		return -ECANCELED;
	r = store_write(filler->store, &txn);
	if (r < 0)
		return r;
	old = txn->gen;
	assert(filler->gen->number > old->number);
	info = store_info_edit(txn);
	info->generation = filler->gen->number;
	info->pins = plan->counts.pins;
	info->export_bytes = plan->export_bytes;
	memcpy(info->by_status, plan->by_status, sizeof(info->by_status));
	info->next_serial = filler->next_number;
	info->next_block = filler->next_block;
	info->dirty = info->pending = info->names_after = 0;
	store_touch(txn);
	plan->counts.revision_after = info->revision;
	r = bulk_progress_clear(txn);
	if (r == 0)
		r = notes_put_last_versions(txn, plan->last_versions.data, plan->last_versions.len);
	txn->gen = filler->gen;
	if (r == 0)
		r = records_close_outdated(txn);
	if (r == 0 && filler->check->with)
		r = filler->check->with(txn, filler->check->arg);
	if (r < 0) {
		store_abort(txn);
		return r;
	}
	r = store_commit(txn);
	if (r < 0)
		return r;
	generation_drop_later(filler->store, old);
	*ret = plan->counts;
	return 0;
}

static int fill_and_switch(struct filler *filler, struct bulk_counts *ret)
{
	int r = fill_open(filler);

	if (r == 0)
		r = fill_all(filler);
	if (r == 0)
		r = fill_commit(filler);
	if (filler->txn)
		store_abort(filler->txn);
	sync_at_once(filler->store, true);
	if (r == 0)
		r = make_current(filler, ret);
	if (r < 0 && filler->gen)
		generation_drop_later(filler->store, filler->gen);
	return r;
}

static int plan_and_check(struct filler *filler, struct err *e)
{
	struct store_txn *txn;
	int r = store_read(filler->store, &txn);

	if (r < 0)
		return err_sys(e, r, "reading the pinset");
	r = bulk_plan(filler->bulk, txn, filler->check->abort, filler->plan);
	store_read_end(txn);
	if (r < 0)
		return err_sys(e, r, "comparing the dump with the pinset");
	filler->next_number = filler->plan->base + filler->plan->counts.pins;
	return filler->check->allow
		   ? filler->check->allow(filler->check->arg, &filler->plan->counts, e)
		   : 0;
}

int bulk_load(struct store *store, struct bulk *bulk, const struct bulk_check *check,
	      struct bulk_counts *ret, struct err *e)
{
	struct bulk_plan plan = { 0 };
	struct filler filler = { .store = store, .bulk = bulk, .plan = &plan, .check = check };
	int r;

	/* CIDs that an earlier import has yet to move to the list of unpins would be dropped with
	 * their generation. */
	r = bulk_settle(store);
	if (r < 0)
		return err_sys(e, r, "completing the previous import");
	r = plan_and_check(&filler, e);
	if (r == 0) {
		mdb_env_set_flags(store->env, MDB_NOMETASYNC, 1);
		r = fill_and_switch(&filler, ret);
		sync_at_once(store, false);
		if (r < 0)
			err_sys(e, r, "writing the new pinset");
	}
	bulk_plan_clear(&plan);
	if (r == 0 && bulk_settle(store) < 0)
		log_warn("could not queue removed pins to be unpinned; retrying later");
	return r;
}
