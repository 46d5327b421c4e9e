/* Deletes the pinset by switching to an empty generation. */

#include <string.h>

#include "store/bulk.h"
#include "store/internal.h"
#include "store/status.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"

#define META_RESET "reset_generation"
#define MARKED_UNPINS_MAX 4096 /* A reset has to stay quick, and to work on a nearly full disk. */

/* Gives a record to each version that this peer has only to hand it over. That may be the only
 * copy, so the version is reported unless it returns after the reset, and can be restored. */
static int record_unshared(struct store_txn *txn)
{
	struct status_place place = { .handover = 1 }; /* The pins without a copy come before. */
	int r = 0;

	while (r == 0 && status_next(txn, STATUS_REMOTE, &place) == 0)
		r = records_open_unshared(txn, place.serial);
	return r;
}

/* A reset empties the unpin queue, so these pins stay in Kubo. The pin of an interrupted upload can
 * lack blocks. A check record marks each pin as this peer's own, so that it can get a frame. */
static int mark_pending_unpins(struct store_txn *txn)
{
	static const struct check_record doubted = { .is_doubted = true };
	struct unpin_row row = { .sequence = 0 };
	struct check_record record;
	int r = 0;

	for (int i = 0; r == 0 && i < MARKED_UNPINS_MAX && unpin_next(txn, row.sequence, &row) == 0;
	     i++)
		if (checks_get(txn, &row.cid, &record) < 0)
			r = checks_put(txn, &row.cid, &doubted);
	return r;
}

static int make_current(struct store *store, const struct generation *fresh)
{
	struct generation *old;
	struct store_info *info;
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	old = txn->gen;
	if (status_any_was_pinned(txn)) /* Kubo's pins stay. */
		r = status_set_history_lost(txn, true);
	if (r < 0)
		goto out_abort;
	r = mark_pending_unpins(txn);
	if (r < 0)
		goto out_abort;
	r = unpins_clear(txn);
	if (r < 0)
		goto out_abort;
	r = record_unshared(txn);
	if (r < 0)
		goto out_abort;
	r = notes_clear(txn);
	if (r < 0)
		goto out_abort;
	r = records_close_all(txn);
	if (r < 0)
		goto out_abort;
	r = bulk_progress_clear(txn); /* cancels an unfinished import, too */
	if (r < 0)
		goto out_abort;
	r = meta_put(txn, META_RESET, &fresh->number, sizeof(fresh->number));
	if (r < 0)
		goto out_abort;
	r = applied_clear(txn);
	if (r < 0)
		goto out_abort;

	info = store_info_edit(txn);
	info->generation = fresh->number;
	info->pins = info->export_bytes = info->dirty = info->pending = info->names_after = 0;
	__builtin_memset(info->by_status, 0, sizeof(info->by_status));
	store_touch(txn);
	r = store_commit(txn);
	if (r < 0)
		return r;
	generation_drop_later(store, old);
	return 0;

out_abort:
	store_abort(txn);
	return r;
}

int store_clean(struct store *store)
{
	struct generation *fresh;
	int r = generation_create(store, &fresh);

	if (r < 0)
		return r;
	sync_at_once(store, true);
	r = make_current(store, fresh);
	sync_at_once(store, false);
	if (r < 0)
		generation_drop_later(store, fresh);
	return r;
}

uint64_t store_reset_generation(const struct store_txn *txn)
{
	uint64_t generation = 0;
	MDB_val val;

	if (meta_get(txn, META_RESET, &val) == 0 && val.mv_size == sizeof(generation))
		memcpy(&generation, val.mv_data, sizeof(generation));
	return generation;
}
