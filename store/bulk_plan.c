/* Computes the result of a load before the first table is written. Does not change the store. */
#include <errno.h>

#include "store/bulk_internal.h"
#include "store/lost.h"
#include "store/status.h"
#include "store/versions/notes.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

struct planner {
	struct bulk_plan *plan;
	struct pin a, b; /* decoded for comparison */
	int64_t now_ns;
};

/* Returns 1 if Kubo's pin for the old value also satisfies the new value, otherwise 0. */
static int same_work(struct planner *planner, const struct bulk_step *step,
		     const struct bulk_view *view)
{
	const struct pin *a = &planner->a, *b = &planner->b;

	if (step->equal)
		return 1;
	/* A changed version is queued, so that it opens a record when it is pinned again. */
	if (version_info_may_be_in(view->value, view->rec.value_len))
		return 0;
	if (pin_pb_decode(step->old.value, step->old.value_len, &planner->a, NULL) < 0 ||
	    pin_pb_decode(view->value, view->rec.value_len, &planner->b, NULL) < 0)
		return 0;
	if (a->type != b->type || a->max_depth != b->max_depth ||
	    a->replication_min != b->replication_min || a->n_allocations != b->n_allocations)
		return 0;
	for (size_t i = 0; i < a->n_allocations; i++)
		if (!peerid_equal(&a->allocations[i], &b->allocations[i]))
			return 0;
	return 1;
}

static int plan_gone(struct planner *planner, const struct bulk_step *step)
{
	struct bulk_gone gone = { .cid_len = (uint16_t)step->old.cid_len };
	struct status_row old;
	int r;

	if (gone.cid_len == 0)
		return 0;
	gone.was_pinned =
	    status_get(planner->plan->txn, step->old.serial, &old) < 0 || status_was_pinned(&old);
	r = spool_append(&planner->plan->gone, &gone, sizeof(gone));
	return r < 0 ? r : spool_append(&planner->plan->gone, step->old.cid, gone.cid_len);
}

static int plan_status(struct planner *planner, const struct bulk_step *step,
		       const struct bulk_view *view, struct bulk_row *row)
{
	struct status_row old;
	int r;

	row->status = STATUS_PIN_QUEUED;
	row->since_ns = planner->now_ns;
	if (!step->is_old)
		return 0;
	r = status_get(planner->plan->txn, step->old.serial, &old);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	row->was_pinned = status_was_pinned(&old);
	if (old.status != STATUS_PINNED || !same_work(planner, step, view))
		return 0;
	row->status = STATUS_PINNED;
	row->since_ns = old.since_ns;
	row->was_pinned = old.was_pinned;
	return 0;
}

/* Plans the row of one pin of the new pinset, with its status and its index entries. */
static int plan_row(struct planner *planner, const struct bulk_step *step)
{
	struct bulk_plan *plan = planner->plan;
	struct bulk_row row = { .record = step->record,
				.more_blocks = (uint32_t)step->n_blocks - 1 };
	uint64_t serial = plan->base + plan->counts.pins;
	struct bulk_view view;
	int r;

	bulk_view(plan->bulk, step->record, &view);
	pin_row_date(&view.rec.head, step->is_old ? &step->old : NULL, step->equal,
		     planner->now_ns);
	row.flags = view.rec.head.flags;
	row.changed_s = view.rec.head.changed_s;
	r = plan_status(planner, step, &view, &row);
	if (r < 0)
		return r;
	if (step->is_old && !step->equal) {
		r = pin_row_becomes_direct(&step->old, view.value, view.rec.value_len);
		if (r > 0)
			r = plan_gone(planner, step);
		if (r < 0)
			return r;
	}
	r = spool_append(&plan->rows, &row, sizeof(row));
	if (r == 0 && row.more_blocks > 0)
		r = spool_append(&plan->rows, step->blocks,
				 row.more_blocks * sizeof(*step->blocks));
	if (r < 0)
		return r;
	r = sorter_add(&plan->names, view.folder, view.rec.folder_len, serial);
	if (r < 0)
		return r;
	if (view.rec.head.expire_at != PIN_TIME_UNSET) {
		uint8_t key_bytes[DUE_KEY];

		due_key(key_bytes, DUE_EXPIRY, view.rec.head.expire_at, serial);
		r = sorter_add(&plan->due, key_bytes, sizeof(key_bytes), serial);
		if (r < 0)
			return r;
	}
	plan->export_bytes += view.rec.head.line_len;
	plan->by_status[row.status]++;
	return 0;
}

static int plan_step(void *arg, const struct bulk_step *step)
{
	struct planner *planner = arg;
	struct buf note = BUF_INIT(0);
	int r;

	if (step->is_new)
		return plan_row(planner, step);
	if (lost_is_row(&step->old)) /* The dump may lack this pin only because it was lost. */
		return 0;
	r = step->is_old ? notes_keeps(planner->plan->txn, &step->old, &note) : 0;
	if (r == 1) {
		r = spool_append(&planner->plan->last_versions, note.data, note.len);
		buf_deinit(&note);
		return r;
	}
	return r < 0 ? r : plan_gone(planner, step);
}

int bulk_plan(struct bulk *bulk, const struct store_txn *txn, const atomic_bool *abort,
	      struct bulk_plan *plan)
{
	struct planner planner = { .plan = plan, .now_ns = clock_now_ns() };
	const char *folder = bulk->records.folder;
	int r;

	plan->bulk = bulk;
	plan->txn = txn;
	plan->base = store_info(txn)->next_serial;
	pin_init(&planner.a);
	pin_init(&planner.b);
	plan->rows.folder = plan->gone.folder = plan->last_versions.folder = plan->name_of.folder =
	    folder;
	sorter_init(&plan->names, folder, BULK_NAMES_BYTES);
	sorter_init(&plan->due, folder, BULK_DUE_BYTES);
	r = bulk_walk(bulk, txn, abort, plan_step, &planner, &plan->counts);
	pin_deinit(&planner.a);
	pin_deinit(&planner.b);
	plan->txn = NULL;
	if (r == 0)
		r = sorter_seal(&plan->names);
	if (r == 0)
		r = sorter_seal(&plan->due);
	return r < 0 ? r : spool_reserve(&plan->name_of, plan->counts.pins * sizeof(uint64_t));
}

void bulk_plan_clear(struct bulk_plan *plan)
{
	spool_deinit(&plan->rows);
	spool_deinit(&plan->gone);
	spool_deinit(&plan->last_versions);
	spool_deinit(&plan->name_of);
	sorter_deinit(&plan->names);
	sorter_deinit(&plan->due);
}
