/* Start and end of the tracker, its timers, and notifications about the pinset. */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/tracker/bloom.h"
#include "util/clock.h"

/* ---- timers ---- */

static void on_soon(uv_timer_t *timer)
{
	struct tracker *t = timer->data;

	tracker_save(t);
	tracker_start_next(t);
	tracker_save(t); /* pins that ended without a call to Kubo */
}

void tracker_schedule_in(struct tracker *t, int64_t ms)
{
	if (!t->closing && (!uv_is_active((uv_handle_t *)&t->soon) ||
			    uv_timer_get_due_in(&t->soon) > (uint64_t)ms))
		uv_timer_start(&t->soon, on_soon, (uint64_t)ms, 0);
}

void tracker_schedule(struct tracker *t)
{
	tracker_schedule_in(t, 0);
}

void tracker_tick(struct tracker *t)
{
	t->unpin_after = t->checked_after = 0;
	tracker_watch_lock(t);
	tracker_room_tick(t);
	tracker_put_empty(t);
	tracker_end_turns(t);
	tracker_watch(t);
	tracker_due(t);
	tracker_schedule(t);
}

static void on_tick(uv_timer_t *timer)
{
	tracker_tick(timer->data);
}

static void on_recover(uv_timer_t *timer)
{
	tracker_round(timer->data);
}

/* ---- start and end ---- */

int tracker_new(const struct tracker_options *opt, struct tracker **ret, struct err *e)
{
	uint64_t recover = (uint64_t)opt->pin_recover_interval_ms;
	struct tracker *t = calloc(1, sizeof(*t));
	struct store_info info;
	uv_timer_t *const timers[] = { &t->soon, &t->tick, &t->recover, &t->probe, &t->room.timer };

	if (!t)
		return err_sys(e, -ENOMEM, "could not start the pin tracker");
	t->opt = *opt;
	atomic_init(&t->no_copies, opt->no_copies);
	t->limit = (unsigned)opt->config->concurrent_pins;
	t->halved_ms = INT64_MIN / 2;
	store_info_read(opt->store, &info);
	t->first_sequence = info.next_serial;
	t->started_ms = clock_mono_ms();
	t->generation = info.generation;
	t->clock_ahead_ms = clock_now_ns() / NS_PER_MS - clock_mono_ms();
	t->local[1].rank = RANK_LATE;
	for (unsigned i = 0; i < ARRAY_LEN(t->retries); i++)
		t->retries[i].rank = i < 2 ? RANK_FAILED : RANK_FAILED | RANK_LATE;
	pin_init(&t->pin);
	pthread_mutex_init(&t->lock, NULL);
	list_init(&t->ops);
	list_init(&t->calling);
	list_init(&t->finished);
	t->pinned.t = t->others.t = t;
	list_init(&t->pinned.ops);
	list_init(&t->others.ops);
	list_init(&t->unsynced);
	list_init(&t->syncing);
	list_init(&t->synced);
	list_init(&t->unanswered);
	list_init(&t->connects);
	list_init(&t->gc_watches);
	list_init(&t->gc_waiting);
	for (size_t i = 0; i < ARRAY_LEN(timers); i++) {
		uv_timer_init(opt->loop, timers[i]); /* always succeeds */
		timers[i]->data = t;
		tracker_ref(t);
	}
	uv_timer_start(&t->tick, on_tick, TRACKER_TICK_MS, TRACKER_TICK_MS);
	if (recover > 0)
		uv_timer_start(&t->recover, on_recover, recover, recover);
	tracker_kubo_start(t);
	tracker_round(t);
	tracker_schedule(t);
	*ret = t;
	return 0;
}

void tracker_unref(struct tracker *t)
{
	void (*closed)(void *arg) = t->closed;
	void *arg = t->closed_arg;

	if (--t->users > 0 || !t->closing)
		return;
	list_each_entry_safe (struct op, op, &t->ops, item)
		op_free(op);
	bloom_free(t->present);
	buf_deinit(&t->gc_keys);
	buf_deinit(&t->updates.found);
	buf_deinit(&t->updates.known);
	pin_deinit(&t->pin);
	pthread_mutex_destroy(&t->lock);
	free(t);
	if (closed)
		closed(arg);
}

static void on_timer_closed(uv_handle_t *h)
{
	tracker_unref(h->data);
}

void tracker_close(struct tracker *t, void (*closed)(void *arg), void *arg)
{
	t->closing = true;
	t->closed = closed;
	t->closed_arg = arg;
	list_each_entry_safe (struct op, op, &t->calling, link)
		op_cancel(op);
	tracker_round_stop(t);
	tracker_kubo_stop(t);
	tracker_gc_cancel(t);
	uv_close((uv_handle_t *)&t->soon, on_timer_closed);
	uv_close((uv_handle_t *)&t->tick, on_timer_closed);
	uv_close((uv_handle_t *)&t->recover, on_timer_closed);
	uv_close((uv_handle_t *)&t->probe, on_timer_closed);
	uv_close((uv_handle_t *)&t->room.timer, on_timer_closed);
}

/* ---- pins in the store ---- */

enum want tracker_want(const struct tracker *t, const struct pin_row *row, struct pin *p)
{
	if (pinset_decode(row, p, NULL) < 0)
		return WANT_NOTHING;
	if (p->type == PIN_TYPE_META)
		return WANT_SHARDED;
	if (pin_is_for_all(p) ? atomic_load(&t->no_copies) : !pin_is_for(p, &t->opt.self))
		return WANT_REMOTE;
	return p->max_depth == PIN_DEPTH_DIRECT ? WANT_DIRECT : WANT_RECURSIVE;
}

int tracker_read_rows(const struct store_txn *t, uint64_t serial, struct pin_row *ret_pin,
		      struct status_row *ret_status)
{
	int r = pinset_row(t, serial, ret_pin);

	return r < 0 ? r : status_get(t, serial, ret_status);
}

static int run_batch(struct store_txn *t, struct store_batch *b)
{
	struct tracker_batch *x = container_of(b, struct tracker_batch, batch);

	return x->fn(t, x);
}

static void batch_done(struct store_batch *b, int status)
{
	struct tracker_batch *x = container_of(b, struct tracker_batch, batch);
	struct tracker *t = x->t;

	x->done(x, status);
	tracker_schedule(t);
	tracker_unref(t);
}

void tracker_submit(struct tracker *t, struct tracker_batch *b)
{
	b->t = t;
	b->batch.fn = run_batch;
	b->batch.done = batch_done;
	tracker_ref(t);
	store_submit(t->opt.store, &b->batch);
}

/* ---- the pinset changed ---- */

void tracker_pin_put(struct tracker *t, uint64_t serial)
{
	struct op *op = tracker_find_op(t, false, serial);
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	enum want want;

	for (unsigned i = 0; i < ARRAY_LEN(t->local); i++) /* Kubo may have the content now */
		if (t->local[i].serial >= serial)
			t->local[i].serial = serial - 1;
	tracker_schedule(t);
	if (store_read(t->opt.store, &txn) < 0)
		return;
	if (tracker_read_rows(txn, serial, &row, &status) < 0)
		goto out;
	want = tracker_want(t, &row, &t->pin);
	if (op && op->running && want != op->want)
		op_cancel(op);
	/* Other pins wait for their turn while Kubo is available. But this peer must not be stopped
	 * while it has copies that others need, so they are shown at once. */
	if (op || status.status != STATUS_PIN_QUEUED || !t->known.asked || want_is_here(want) ||
	    (t->known.up && !status.held))
		goto out;
	if (t->n_waiting < 2 * TRACKER_SAVING_MAX)
		tracker_decide(t, &row, want);
	else
		tracker_compare(t);
out:
	store_read_end(txn);
}

void tracker_pin_del(struct tracker *t, const struct cid *cid, uint64_t serial)
{
	struct op *op = tracker_find_op(t, false, serial);
	const char *refusal = tracker_unpin_refusal(t);

	if (op && op->running)
		op_cancel(op);
	tracker_schedule(t);
	tracker_publish(t, cid, 0, refusal ? STATUS_UNPIN_ERROR : STATUS_UNPIN_QUEUED, refusal);
}

void tracker_pinset_replaced(struct tracker *t)
{
	uint64_t generation = 0;
	struct store_txn *txn;
	struct pin_row row;

	if (store_read(t->opt.store, &txn) == 0) {
		generation = store_info(txn)->generation;
		list_each_entry_safe (struct op, op, &t->calling, link)
			if (op->kind != OP_UNPIN && pinset_row(txn, op->serial, &row) == -ENOENT)
				op_cancel(op);
		store_read_end(txn);
	}
	if (generation != t->generation) {
		t->generation = generation;
		t->replaced++;
		t->surveyed = false;
	}
	tracker_compare(t);
	tracker_schedule(t);
}

void tracker_set_no_copies(struct tracker *t, bool no_copies)
{
	const bool changes = atomic_exchange(&t->no_copies, no_copies) != no_copies;

	/* The configuration can have changed since the last run. A round follows the start. */
	t->role_due |= changes || !t->role_known;
	t->role_known = true;
	if (!changes)
		return;
	list_each_entry_safe (struct op, op, &t->calling, link)
		if (op->kind != OP_UNPIN)
			tracker_pin_put(t, op->serial);
	tracker_round(t);
}

/* ---- events ---- */

void tracker_publish(struct tracker *t, const struct cid *cid, uint64_t serial, enum status status,
		     const char *error)
{
	if (t->opt.events.changed)
		t->opt.events.changed(t->opt.events.arg, cid, serial, status, error ? error : "");
}

void tracker_publish_present(struct tracker *t, const uint64_t *serials, unsigned n)
{
	struct store_txn *txn;

	if (n == 0 || t->closing || store_read(t->opt.store, &txn) < 0)
		return;
	for (unsigned i = 0; i < n; i++) {
		char error[STATUS_ERROR_MAX + 1] = "";
		struct status_row status;
		struct pin_row row;
		struct cid cid;

		if (tracker_read_rows(txn, serials[i], &row, &status) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, &cid, NULL) < 0)
			continue;
		if (status.error_len <= STATUS_ERROR_MAX)
			memcpy(error, status.error, status.error_len);
		if (status.status == STATUS_PIN_QUEUED && tracker_pinning(t, serials[i]))
			status.status = STATUS_PINNING;
		tracker_publish(t, &cid, serials[i], status.status, error);
	}
	store_read_end(txn);
}

void tracker_publish_activity(struct tracker *t)
{
	if (t->opt.events.worked && !t->closing)
		t->opt.events.worked(t->opt.events.arg);
}

/* ---- any thread ---- */

const char *tracker_unpin_refusal(const struct tracker *t)
{
	return t->opt.kubo_config->unpin_disable
		   ? "ipfs unpinning is disallowed by configuration on this peer"
		   : NULL;
}

bool tracker_pinning(struct tracker *t, uint64_t serial)
{
	uint64_t next;

	return tracker_next_pinning(t, serial - 1, &next) == 0 && next == serial;
}

bool tracker_unpinning(struct tracker *t, const struct cid *cid)
{
	bool found = false;

	pthread_mutex_lock(&t->lock);
	list_each_entry (struct op, op, &t->ops, item)
		found |= op->called && op->kind == OP_UNPIN && cid_equal(&op->cid, cid);
	pthread_mutex_unlock(&t->lock);
	return found;
}

int tracker_next_pinning(struct tracker *t, uint64_t after, uint64_t *ret_serial)
{
	int r = -ENOENT;

	pthread_mutex_lock(&t->lock);
	list_each_entry (struct op, op, &t->ops, item) {
		if (!op->called || op->kind != OP_PIN || op->serial <= after ||
		    (r == 0 && op->serial >= *ret_serial))
			continue;
		*ret_serial = op->serial;
		r = 0;
	}
	pthread_mutex_unlock(&t->lock);
	return r;
}
