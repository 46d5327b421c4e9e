/*
 * Commits the results of operations, all that ended since the last commit in one batch, and
 * those that need a sync of Kubo's content in another. Their effect is decided in the batch, since
 * the pin may have been removed or replaced by then.
 */
#include "cluster/tracker/tracker_internal.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

static int put_state(struct store_txn *t, struct op *op, struct status_row *row)
{
	op->saved = true;
	op->saved_status = row->status;
	row->since_ns = clock_now_ns();
	return status_put(t, op->serial, row);
}

static int save_error(struct store_txn *t, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_PIN_ERROR,
				  .held = old->held,
				  .attempts = old->attempts + 1,
				  .error = op->error,
				  .error_len = strlen(op->error) };

	if (old->status != STATUS_PIN_QUEUED && old->status != STATUS_PIN_ERROR)
		return 0;
	row.retry_s = clock_now_s() + tracker_retry_delay_s(op->t, row.attempts);
	return put_state(t, op, &row);
}

/* Queues a pin that did not fail: its content was found and it waits for a slot, so it goes first;
 * or Kubo became unavailable during its call, so others go first, in case this pin makes Kubo
 * fail. */
static int save_queued(struct store_txn *t, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_PIN_QUEUED,
				  .rank = op->error[0] ? RANK_FAILED : 0,
				  .held = old->held,
				  .attempts = op->attempts,
				  .error = op->error,
				  .error_len = strlen(op->error) };

	if (old->status != STATUS_PIN_QUEUED && (old->status != STATUS_PIN_ERROR || op->error[0]))
		return 0;
	return put_state(t, op, &row);
}

/* A check can only change a pin from "pinned" to "unexpectedly_unpinned". If the state of the pin
 * has changed since the check began, Kubo's answer is out of date and is ignored. */
static int save_check(struct store_txn *t, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_UNEXPECTEDLY_UNPINNED,
				  .retry_s = clock_now_s(),
				  .error = op->error,
				  .error_len = strlen(op->error) };

	if (old->status != STATUS_PINNED || op->result != STATUS_UNEXPECTEDLY_UNPINNED)
		return 0;
	return put_state(t, op, &row);
}

static int save_result(struct store_txn *t, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = op->result };
	int r = 0;

	if (op->kind == OP_CHECK)
		return save_check(t, op, old);
	/* Only a pin that this peer is to hold becomes pinned. */
	assert(op->result != STATUS_PINNED || want_is_here(op->want));
	if (op->result == STATUS_PIN_ERROR)
		return save_error(t, op, old);
	if (op->result == STATUS_PIN_QUEUED)
		return save_queued(t, op, old);
	if (op->result == old->status)
		return 0;
	if (op->result == STATUS_REMOTE || op->result == STATUS_SHARDED)
		r = tracker_decide_elsewhere(t, op->want, &op->cid, old, &row);
	return r < 0 ? r : put_state(t, op, &row);
}

/* Kubo has pinned the CID for an earlier value of its pin. */
static int save_held(struct store_txn *t, const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;
	int r = pinset_find(t, cid, &row);

	if (r == 0)
		r = status_get(t, row.serial, &status);
	if (r < 0 || status.held)
		return r == -ENOENT ? 0 : r;
	status.held = true;
	if (status.status == STATUS_REMOTE || status.status == STATUS_SHARDED)
		status.status = STATUS_PIN_QUEUED; /* decided before Kubo had it: decide again */
	return status_put(t, row.serial, &status);
}

static int save_pin(struct store_txn *t, struct op *op, struct pin *pin)
{
	struct status_row old;
	struct pin_row row;
	int r = tracker_read_rows(t, op->serial, &row, &old);

	if (r == 0 && !op->cancelled && tracker_want(op->t, &row, pin) == op->want)
		return save_result(t, op, &old);
	if (r < 0 && r != -ENOENT)
		return r;
	return op->result == STATUS_PINNED ? save_held(t, &op->cid) : 0;
}

/* Kubo has unpinned a CID that must be pinned: as a direct pin this time, or because it was pinned
 * again after the unpin began (a round may have found it in Kubo in between). */
static int requeue_pin(struct store_txn *t, struct op *op, struct pin *pin)
{
	struct pin_row row;
	int r = pinset_find(t, &op->cid, &row);

	if (r == 0 && !want_is_here(op->want))
		op->again = want_is_here(tracker_want(op->t, &row, pin));
	if (r == 0 && op->again)
		r = tracker_requeue(t, op->t, row.serial, true);
	return r == -ENOENT ? 0 : r;
}

static int save_unpin(struct store_txn *t, struct op *op, struct pin *pin)
{
	struct unpin_row row;
	int r = unpin_next(t, op->serial - 1, &row);

	/* pinned and unpinned again meanwhile: a newer entry covers that */
	if (r == -ENOENT || (r == 0 && row.sequence != op->serial))
		return op->result == STATUS_UNPIN_ERROR ? 0 : requeue_pin(t, op, pin);
	if (r < 0)
		return r;
	op->saved = true;
	op->saved_status = op->result;
	if (op->result == STATUS_UNPIN_ERROR) {
		row.attempts++;
		row.due_ns = clock_now_ns() + tracker_retry_delay_s(op->t, row.attempts) * NS_PER_S;
		row.since_ns = clock_now_ns();
		memcpy(row.error, op->error, sizeof(row.error));
		return unpin_put(t, &row);
	}
	r = unpin_del(t, row.sequence);
	return r < 0 ? r : requeue_pin(t, op, pin);
}

static int save(struct store_txn *t, struct store_batch *b)
{
	struct saver *s = container_of(b, struct saver, save.batch);
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	list_each_entry (struct op, op, &s->ops, link) {
		op->saved = false;
		if (op->kind == OP_KEEP)
			r = tracker_save_kept(t, op);
		else
			r = op->kind == OP_UNPIN ? save_unpin(t, op, &pin) : save_pin(t, op, &pin);
		if (r < 0)
			break;
	}
	pin_deinit(&pin);
	return r;
}

/* ---- content on disk ---- */

#define STORING_MAX 64 /* batches; further ones wait, so that changes by users can go first */

static void sync_kubo(uv_work_t *w)
{
	kubo_sync(&container_of(w, struct tracker, sync)->sync_target);
}

static void store_synced(struct tracker *t)
{
	for (; !list_empty(&t->synced) && t->n_storing < STORING_MAX; t->n_storing++) {
		struct pinned_batch *b = container_of(t->synced.next, struct pinned_batch, link);

		list_del(&b->link);
		store_submit(t->opt.store, &b->batch);
	}
}

static void on_stored(struct store_batch *batch, int status)
{
	struct pinned_batch *b = container_of(batch, struct pinned_batch, batch);

	b->t->n_storing--;
	store_synced(b->t);
	b->done(batch, status);
}

static void on_synced(uv_work_t *w, int cancelled)
{
	struct tracker *t = container_of(w, struct tracker, sync);

	list_move_all(&t->syncing, &t->synced);
	store_synced(t);
	tracker_start_sync(t);
	tracker_unref(t);
}

void tracker_start_sync(struct tracker *t)
{
	if (list_empty(&t->unsynced) || !list_empty(&t->syncing) || t->path_call)
		return;
	if (t->is_new_run) {
		t->is_new_run = false;
		t->sync_target =
		    (struct kubo_sync){ .address = t->opt.kubo_config->node_multiaddress,
					.ipfs_path = t->ipfs_path };
		memcpy(t->sync_target.id, t->known.id, sizeof(t->sync_target.id));
	}
	list_move_all(&t->unsynced, &t->syncing);
	tracker_ref(t);
	uv_queue_work(t->opt.loop, &t->sync, sync_kubo, on_synced);
}

void tracker_submit_pinned(struct tracker *t, struct pinned_batch *b)
{
	b->t = t;
	b->done = b->batch.done;
	b->batch.done = on_stored;
	list_add_tail(&t->unsynced, &b->link);
	tracker_start_sync(t);
}

/* ---- the batch ---- */

static void saved(struct store_batch *b, int status)
{
	struct saver *s = container_of(b, struct saver, save.batch);
	struct tracker *t = s->t;

	s->busy = false;
	if (status < 0) {
		log_err("could not save the states of pins: %s; retrying", strerror(-status));
		list_move_all(&s->ops, &t->finished);
		tracker_unref(t);
		return; /* the next tick tries again */
	}
	while (!list_empty(&s->ops)) {
		struct op *op = container_of(s->ops.next, struct op, link);
		bool unpin = op->kind == OP_UNPIN;

		t->n_waiting--;
		pthread_mutex_lock(&t->lock);
		list_del(&op->item); /* callbacks may read the state at once */
		pthread_mutex_unlock(&t->lock);
		/* The state of a CID that is in the pinset again is that of its pin. */
		if (op->saved && !t->closing && !(unpin && (op->again || want_is_here(op->want))))
			tracker_publish(t, &op->cid, unpin ? 0 : op->serial, op->saved_status,
					op->error);
		op_free(op);
	}
	tracker_schedule(t);
	tracker_unref(t);
}

/* Returns whether there is something to save. */
static bool start_save(struct saver *s)
{
	if (s->busy || list_empty(&s->ops))
		return false;
	s->busy = true;
	s->save.batch.fn = save;
	s->save.batch.done = saved;
	tracker_ref(s->t);
	return true;
}

void tracker_save(struct tracker *t)
{
	list_each_entry_safe (struct op, op, &t->finished, link) {
		struct saver *s = op->result == STATUS_PINNED ? &t->pinned : &t->others;

		if (s->busy)
			continue;
		list_del(&op->link);
		list_add_tail(&s->ops, &op->link);
	}
	if (start_save(&t->others))
		store_submit(t->opt.store, &t->others.save.batch);
	if (start_save(&t->pinned))
		tracker_submit_pinned(t, &t->pinned.save);
}
