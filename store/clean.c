/* Deletes the pinset by switching to an empty generation. */

#include "store/bulk.h"
#include "store/internal.h"
#include "store/notes.h"

static int make_current(struct store *s, const struct generation *fresh)
{
	struct generation *old;
	struct store_info *info;
	struct store_txn *t;
	int r = store_write(s, &t);

	if (r < 0)
		return r;
	old = t->gen;
	r = unpins_clear(t);
	if (r == 0)
		r = notes_clear(t);
	if (r == 0)
		r = bulk_mark_clear(t); /* cancels an unfinished import, too */
	if (r == 0)
		r = applied_clear(t);
	info = store_info_edit(t);
	info->generation = fresh->number;
	info->pins = info->export_bytes = info->dirty = info->pending = info->names_after = 0;
	__builtin_memset(info->by_status, 0, sizeof(info->by_status));
	store_touch(t);
	r = store_write_end(t, r);
	if (r == 0)
		generation_retire(s, old);
	return r;
}

int store_clean(struct store *s)
{
	struct generation *fresh;
	int r = generation_create(s, &fresh);

	if (r < 0)
		return r;
	sync_at_once(s, true);
	r = make_current(s, fresh);
	sync_at_once(s, false);
	if (r < 0)
		generation_retire(s, fresh);
	return r;
}
