/* Computes the result of a load before the first table is written. Does not change the store. */
#include <errno.h>

#include "store/bulk_internal.h"
#include "store/notes.h"
#include "store/status.h"
#include "types/pin_pb.h"
#include "util/clock.h"

struct planner {
	struct bulk_plan *p;
	struct pin a, b; /* decoded for comparison */
	int64_t now_ns;
};

/* Whether Kubo's pin for the old value also serves the new one. */
static int same_work(struct planner *pl, const struct bulk_step *st, const struct bulk_view *v)
{
	const struct pin *a = &pl->a, *b = &pl->b;

	if (st->equal)
		return 1;
	if (pin_pb_decode(st->old.value, st->old.value_len, &pl->a, NULL) < 0 ||
	    pin_pb_decode(v->value, v->rec.value_len, &pl->b, NULL) < 0)
		return 0;
	if (a->type != b->type || a->max_depth != b->max_depth ||
	    a->replication_min != b->replication_min || a->n_allocations != b->n_allocations)
		return 0;
	for (size_t i = 0; i < a->n_allocations; i++)
		if (!peerid_equal(&a->allocations[i], &b->allocations[i]))
			return 0;
	return 1;
}

static int plan_gone(struct planner *pl, const struct bulk_step *st)
{
	uint16_t len = (uint16_t)st->old.cid_len;
	int r;

	if (len == 0)
		return 0;
	r = spool_append(&pl->p->gone, &len, sizeof(len));
	return r < 0 ? r : spool_append(&pl->p->gone, st->old.cid, len);
}

static int plan_status(struct planner *pl, const struct bulk_step *st, const struct bulk_view *v,
		       struct bulk_row *row)
{
	struct status_row old;
	int r;

	row->status = STATUS_PIN_QUEUED;
	row->since_ns = pl->now_ns;
	if (!st->is_old)
		return 0;
	r = status_get(pl->p->t, st->old.serial, &old);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	row->held = old.held || old.status == STATUS_PINNED;
	if (old.status != STATUS_PINNED || !same_work(pl, st, v))
		return 0;
	row->status = STATUS_PINNED;
	row->since_ns = old.since_ns;
	row->held = old.held;
	return 0;
}

/* Plans the row of one pin of the new pinset, with its status and its index entries. */
static int plan_row(struct planner *planner, const struct bulk_step *step)
{
	struct bulk_plan *plan = planner->p;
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
		uint8_t k[DUE_KEY];

		due_key(k, DUE_EXPIRY, view.rec.head.expire_at, serial);
		r = sorter_add(&plan->due, k, sizeof(k), serial);
		if (r < 0)
			return r;
	}
	plan->export_bytes += view.rec.head.line_len;
	plan->by_status[row.status]++;
	return 0;
}

static int plan_step(void *arg, const struct bulk_step *st)
{
	struct planner *pl = arg;
	struct buf note = BUF_INIT(0);
	int r;

	if (st->is_new)
		return plan_row(pl, st);
	r = st->is_old ? notes_keeps(pl->p->t, &st->old, &note) : 0;
	if (r == 1) {
		r = spool_append(&pl->p->kept, note.data, note.len);
		buf_deinit(&note);
		return r;
	}
	return r < 0 ? r : plan_gone(pl, st);
}

int bulk_plan(struct bulk *b, const struct store_txn *t, const atomic_bool *abort,
	      struct bulk_plan *p)
{
	struct planner pl = { .p = p, .now_ns = clock_now_ns() };
	const char *folder = b->records.folder;
	int r;

	p->bulk = b;
	p->t = t;
	p->base = store_info(t)->next_serial;
	pin_init(&pl.a);
	pin_init(&pl.b);
	p->rows.folder = p->gone.folder = p->kept.folder = p->name_of.folder = folder;
	sorter_init(&p->names, folder, BULK_NAMES_BYTES);
	sorter_init(&p->due, folder, BULK_DUE_BYTES);
	r = bulk_walk(b, t, abort, plan_step, &pl, &p->counts);
	pin_deinit(&pl.a);
	pin_deinit(&pl.b);
	p->t = NULL;
	if (r == 0)
		r = sorter_seal(&p->names);
	if (r == 0)
		r = sorter_seal(&p->due);
	return r < 0 ? r : spool_reserve(&p->name_of, p->counts.pins * sizeof(uint64_t));
}

void bulk_plan_clear(struct bulk_plan *p)
{
	spool_deinit(&p->rows);
	spool_deinit(&p->gone);
	spool_deinit(&p->kept);
	spool_deinit(&p->name_of);
	sorter_deinit(&p->names);
	sorter_deinit(&p->due);
}
