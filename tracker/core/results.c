#include "tracker/core/results.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "store/versions/last_versions.h"
#include "store/versions/records.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

/* The limit of synced batches in the store's queue, so that changes by users can go first. */
#define STORING_MAX 64
/* While results keep coming, syncs are this far apart, and so are commits. */
#define GATHER_MS 100
#define GATHER_MAX 250 /* This many results are committed without waiting for further ones. */

void results_init(struct tracker *tracker)
{
	struct tracker_results *results = &tracker->results;

	results->pinned.tracker = results->others.tracker = tracker;
	list_init(&results->pinned.ops);
	list_init(&results->others.ops);
	list_init(&results->unsynced);
	list_init(&results->syncing);
	list_init(&results->synced);
}

/* ---- the effect of a result: writer's thread ---- */

static int put_state(struct store_txn *txn, struct op *op, const struct status_row *old,
		     struct status_row *row)
{
	const int r = row->status == STATUS_PINNED ||
			      (row->status == STATUS_PIN_ERROR && op->holes.has_findings)
			  ? pin_state_adopt_upload(txn, &op->cid, op->want)
			  : 0;

	if (r < 0)
		return r;
	op->is_stored = true;
	row->since_ns = clock_now_ns();
	return pin_state_move(txn, op->serial, pin_state_of(old), row);
}

static int save_error(struct store_txn *txn, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_PIN_ERROR,
				  .was_pinned =
				      (old->was_pinned && !op->is_unpinned) || op->is_unsynced,
				  .attempts = old->attempts + 1,
				  .error = op->error,
				  .error_len = strlen(op->error) };
	int r;

	if (old->status != STATUS_PIN_QUEUED && old->status != STATUS_PIN_ERROR)
		return 0;
	row.retry_s = clock_now_s() + pin_state_retry_delay_s(op->tracker, row.attempts);
	r = put_state(txn, op, old, &row);
	return r == 0 && op->holes.is_repeated
		   ? pin_state_requeue(txn, op->tracker, op->serial, REQUEUE_FIRST)
		   : r;
}

/* Queues a pin that did not fail: its content was found and it waits for a slot, so it goes first;
 * or Kubo became unavailable during its call, so others go first, in case this pin makes Kubo
 * fail. */
static int save_queued(struct store_txn *txn, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_PIN_QUEUED,
				  .rank = op->error[0] ? RANK_FAILED : 0,
				  .was_pinned = old->was_pinned,
				  .attempts = op->attempts,
				  .error = op->error,
				  .error_len = strlen(op->error) };

	if (old->status != STATUS_PIN_QUEUED && (old->status != STATUS_PIN_ERROR || op->error[0]))
		return 0;
	return put_state(txn, op, old, &row);
}

/* A check can only change a pin from "pinned" to "unexpectedly_unpinned". If the state of the pin
 * has changed since the check began, Kubo's answer is out of date and is ignored. */
static int save_check(struct store_txn *txn, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = STATUS_UNEXPECTEDLY_UNPINNED,
				  .retry_s = clock_now_s(),
				  .error = op->error,
				  .error_len = strlen(op->error) };

	if (old->status != STATUS_PINNED || op->result != STATUS_UNEXPECTEDLY_UNPINNED)
		return 0;
	return put_state(txn, op, old, &row);
}

static int save_result(struct store_txn *txn, struct op *op, const struct status_row *old)
{
	struct status_row row = { .status = op->result };

	if (op->kind == OP_CHECK)
		return save_check(txn, op, old);
	/* Only a pin that this peer is to hold becomes pinned. */
	assert(op->result != STATUS_PINNED || want_is_here(op->want));
	if (op->result == STATUS_PIN_ERROR)
		return save_error(txn, op, old);
	if (op->result == STATUS_PIN_QUEUED)
		return save_queued(txn, op, old);
	if (op->result == old->status)
		return 0;
	if (op->result == STATUS_PINNED)
		return put_state(txn, op, old, &row);
	op->is_stored = true;
	return pin_state_set_elsewhere(txn, op->tracker, op->serial, &op->cid, op->want, old);
}

/* Records that Kubo has pinned the CID for an earlier value of its pin. */
static int save_was_pinned(struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;
	enum pin_state from;
	int r = pinset_find(txn, cid, &row);

	if (r == 0)
		r = status_get(txn, row.serial, &status);
	if (r < 0 || status.was_pinned)
		return r == -ENOENT ? 0 : r;
	from = pin_state_of(&status);
	status.was_pinned = true;
	if (status.status == STATUS_REMOTE || status.status == STATUS_SHARDED)
		status.status = STATUS_PIN_QUEUED; /* decided before Kubo had it: decide again */
	return pin_state_move(txn, row.serial, from, &status);
}

/* A base has not lost its pin if a frame has replaced that meanwhile. */
static int save_lost_base(struct store_txn *txn, const struct walk_base *base)
{
	struct partial_copy copy;

	if (!partial_read(txn, &base->cid, &copy))
		return base->is_partial ? 0 : verified_doubt(txn, &base->cid);
	return cid_equal(partial_pinned_cid(&copy), &base->pin)
		   ? partial_save_unprotected(txn, &base->cid)
		   : 0;
}

/* Updates the record of the copy (verified.h). A check that was overtaken by new damage proves
 * nothing, so its pin is queued again. */
static int save_record(struct store_txn *txn, struct op *op)
{
	struct check_record record;
	const int r = op->has_lost_base ? save_lost_base(txn, &op->check.base) : 0;

	if (r < 0 || op->result == STATUS_REMOTE || op->result == STATUS_SHARDED)
		return r;
	checks_get(txn, &op->cid, &record);
	if ((op->result == STATUS_PINNED || op->holes.is_surveyed) && !op->is_obsolete &&
	    (record.damaged_ns != op->damaged_ns ||
	     (op->check.cid && verified_is_stale(txn, &op->check.base)))) {
		op->result = STATUS_PIN_QUEUED;
		op->error[0] = '\0';
	}
	if (op->result != STATUS_PINNED || op->is_obsolete) {
		if (!op->has_tried_pin && !op->is_unsynced && record.is_provisional == op->owns_pin)
			return 0;
		record.is_doubted = true;
		record.is_provisional = op->owns_pin;
	} else if (op->is_verified) {
		record = (struct check_record){
			.checked_ns = verified_time_to_store(txn, op->check.checked),
			.is_transient = op->kind == OP_HANDOVER &&
					(record.is_transient || record.checked_ns == 0),
		};
	} else if (op->kind == OP_PIN && record.is_transient) {
		record.is_transient = false;
	} else {
		return 0;
	}
	return checks_put(txn, &op->cid, &record);
}

/* Updates the holes of the copy, after save_record. */
static int save_holes(struct store_txn *txn, struct op *op)
{
	const struct partial_findings findings = {
		.cid = &op->cid,
		.result = &op->check.result,
		.checked = op->check.checked,
		.is_version = op->folder != 0,
		.was_whole = op->holes.was_whole,
		.is_surveyed = op->holes.is_surveyed,
		.has_root_pin = !op->is_unpinned && !op->check.is_framed,
	};
	int r;

	if (op->is_obsolete)
		return 0;
	if (op->result == STATUS_PINNED)
		return partial_save_whole(txn, &op->cid, &op->holes.change);
	r = op->is_unpinned ? partial_save_unprotected(txn, &op->cid) : 0;
	if (r < 0 || op->result != STATUS_PIN_ERROR || !op->holes.has_findings)
		return r;
	return partial_save(txn, &findings, &op->holes.change);
}

static int save_pin(struct store_txn *txn, struct op *op, struct pin *pin)
{
	struct status_row old;
	struct pin_row row;
	int r = pin_state_read(txn, op->serial, &row, &old);

	if (r == 0 && !op->is_obsolete && pin_state_want(op->tracker, &row, pin) == op->want)
		return save_result(txn, op, &old);
	if (r < 0 && r != -ENOENT)
		return r;
	return op->result == STATUS_PINNED || op->is_unsynced ? save_was_pinned(txn, &op->cid) : 0;
}

/* Kubo has nothing to unpin now. But a record of the version can heal, which pins it again. */
static int release_lost_copy(struct store_txn *txn, const struct op *op)
{
	const int r = records_postpone_unpin(txn, &op->cid);

	return r < 0 && r != -ENOENT ? r : tracker_release(txn, op->serial, &op->cid, false);
}

static int save_handover(struct store_txn *txn, const struct op *op)
{
	struct status_row old;
	int r = status_get(txn, op->serial, &old);

	if (r < 0 || !pin_state_is_handover(&old))
		return r == -ENOENT ? 0 : r;
	/* Kubo has neither the pin nor all of the content, so there is no copy to keep. */
	if (op->result == STATUS_PIN_ERROR && op->has_tried_pin && op->not_found &&
	    op->interrupt != INTERRUPT_PREEMPT && !op->was_listed)
		return release_lost_copy(txn, op);
	return pin_state_record_check(txn, op->serial, &old, op->result, op->error);
}

/* Kubo has unpinned a CID that must be pinned: as a direct pin this time, or because it was pinned
 * again after the unpin began (a round may have found it in Kubo in between). */
static int requeue_pin(struct store_txn *txn, struct op *op, struct pin *pin)
{
	struct pin_row row;
	int r = pinset_find(txn, &op->cid, &row);

	if (r == 0 && !want_is_here(op->want))
		op->requeues_pin = want_is_here(pin_state_want(op->tracker, &row, pin));
	if (r == 0 && op->requeues_pin)
		r = pin_state_requeue(txn, op->tracker, row.serial, REQUEUE_FIRST);
	return r == -ENOENT ? 0 : r;
}

/* If the reasons have ended meanwhile, the entry stays in the list, and is taken again. */
static int save_postponed(struct store_txn *txn, struct op *op)
{
	const unsigned reasons = keep_stored_reasons(op->tracker, txn, &op->cid);
	const int r = reasons & KEEP_RECORD ? records_postpone_unpin(txn, &op->cid) : 0;

	if (r < 0 || !(reasons & KEEP_FOR_HISTORY))
		return r;
	op->is_stored = true;
	return unpin_del(txn, op->serial);
}

static int save_unpin(struct store_txn *txn, struct op *op, struct pin *pin)
{
	struct unpin_row row;
	int r = op->result == STATUS_UNPINNED && !want_is_here(op->want)
		    ? pin_state_forget_copy(txn, &op->cid)
		    : 0;

	if (r < 0)
		return r;
	r = unpin_next(txn, op->serial - 1, &row);
	/* If the CID was pinned and unpinned again meanwhile, a newer entry covers that. */
	if (r == -ENOENT || (r == 0 && row.sequence != op->serial))
		return op->result == STATUS_UNPIN_ERROR ? 0 : requeue_pin(txn, op, pin);
	if (r < 0)
		return r;
	op->is_stored = true;
	if (op->result == STATUS_UNPIN_ERROR) {
		row.attempts++;
		row.due_ns =
		    clock_now_ns() + pin_state_retry_delay_s(op->tracker, row.attempts) * NS_PER_S;
		row.since_ns = clock_now_ns();
		memcpy(row.error, op->error, sizeof(row.error));
		return unpin_put(txn, &row);
	}
	r = unpin_del(txn, row.sequence);
	return r < 0 ? r : requeue_pin(txn, op, pin);
}

static int save_attempt(struct store_txn *txn, struct op *op, struct pin *pin)
{
	int r = save_record(txn, op);

	/* This must precede the status, with which a usable copy gets a record of its own. */
	if (r == 0 && op->kind == OP_PIN && op->result == STATUS_PIN_ERROR && op->folder != 0)
		r = last_versions_reclaim(txn, &op->cid);
	if (r == 0)
		r = save_holes(txn, op);
	if (r == 0)
		r = op->kind == OP_HANDOVER ? save_handover(txn, op) : save_pin(txn, op, pin);
	if (r == 0 && op->result == STATUS_PIN_ERROR)
		r = holes_review(txn, &op->cid);
	return r < 0 ? r : 0;
}

static int save_group(struct store_txn *txn, struct store_batch *batch)
{
	struct result_group *group = container_of(batch, struct result_group, save.batch);
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	list_each_entry (struct op, op, &group->ops, link) {
		op->is_stored = false;
		if (op->kind == OP_PIN || op->kind == OP_HANDOVER)
			r = save_attempt(txn, op, &pin);
		else if (op->is_postponed)
			r = save_postponed(txn, op);
		else if (op->kind == OP_UNPIN)
			r = save_unpin(txn, op, &pin);
		else
			r = save_pin(txn, op, &pin);
		if (r < 0)
			break;
	}
	pin_deinit(&pin);
	return r;
}

/* ---- the sync of Kubo's disk ---- */

static void sync_kubo(uv_work_t *work)
{
	struct tracker_results *results = container_of(work, struct tracker_results, sync);

	results->sync_error = (struct err){ 0 };
	kubo_sync(&results->sync_target, &results->sync_error);
}

static void store_synced(struct tracker *tracker)
{
	struct tracker_results *results = &tracker->results;

	for (; !list_empty(&results->synced) && results->n_storing < STORING_MAX;
	     results->n_storing++) {
		struct pinned_batch *pinned =
		    container_of(results->synced.next, struct pinned_batch, link);

		list_del(&pinned->link);
		store_submit(tracker->opt.store, &pinned->batch);
	}
}

static void on_stored(struct store_batch *batch, int status)
{
	struct pinned_batch *pinned = container_of(batch, struct pinned_batch, batch);

	pinned->tracker->results.n_storing--;
	store_synced(pinned->tracker);
	pinned->done(batch, status);
}

/* Turns the results `pinned` into errors, because the sync that they have waited for has failed. */
static void fail_unsynced(struct result_group *group)
{
	list_each_entry (struct op, op, &group->ops, link) {
		op->result = STATUS_PIN_ERROR;
		op->is_unsynced = !op->holes.is_surveyed;
		op->holes.is_surveyed = false;
		op->not_found = false;
		snprintf(op->error, sizeof(op->error), "%s", group->save.sync_error.msg);
	}
}

static void on_batch_synced(struct sync_waiter *waiter, const struct err *result)
{
	struct pinned_batch *pinned = container_of(waiter, struct pinned_batch, sync);
	struct tracker_results *results = &pinned->tracker->results;

	pinned->sync_error = *result;
	if (result->code < 0 && pinned == &results->pinned.save)
		fail_unsynced(&results->pinned);
	list_add_tail(&results->synced, &pinned->link);
	store_synced(pinned->tracker);
}

static void on_synced(uv_work_t *work, int cancelled)
{
	struct tracker *tracker = container_of(work, struct tracker, results.sync);
	const struct err result = tracker->results.sync_error;
	struct list ended;

	list_init(&ended);
	list_move_all(&tracker->results.syncing, &ended);
	list_each_entry_safe (struct sync_waiter, waiter, &ended, link) {
		list_del(&waiter->link);
		waiter->done(waiter, &result);
	}
	results_start_sync(tracker);
	runtime_unref(tracker);
}

void results_describe_kubo(const struct tracker *tracker, struct kubo_sync *ret)
{
	*ret = (struct kubo_sync){ .address = tracker->opt.kubo_config->node_multiaddress,
				   .ipfs_path = tracker->monitor.ipfs_path };
	memcpy(ret->id, tracker->monitor.known.id, sizeof(ret->id));
}

/* Returns whether a sync or a commit is to wait for further results, and then schedules the end of
 * that wait. The last one began at the loop's time *@last_ms, which is updated otherwise. */
static bool gathers(struct tracker *tracker, int64_t *last_ms)
{
	const int64_t now_ms = (int64_t)uv_now(tracker->opt.loop);

	if (!tracker->closing && now_ms < *last_ms + GATHER_MS && ops_expect_results(tracker)) {
		runtime_schedule_in(tracker, *last_ms + GATHER_MS - now_ms);
		return true;
	}
	*last_ms = now_ms;
	return false;
}

void results_start_sync(struct tracker *tracker)
{
	struct tracker_results *results = &tracker->results;

	if (list_empty(&results->unsynced) || !list_empty(&results->syncing) ||
	    tracker->monitor.path_call || gathers(tracker, &results->synced_ms))
		return;
	if (results->target_is_stale) {
		results->target_is_stale = false;
		results_describe_kubo(tracker, &results->sync_target);
	}
	list_move_all(&results->unsynced, &results->syncing);
	runtime_ref(tracker);
	uv_queue_work(tracker->opt.loop, &results->sync, sync_kubo, on_synced);
}

void results_await_sync(struct tracker *tracker, struct sync_waiter *waiter)
{
	list_add_tail(&tracker->results.unsynced, &waiter->link);
	results_start_sync(tracker);
	runtime_schedule(tracker); /* A check has left its slot (ops.h). */
}

void results_submit_pinned(struct tracker *tracker, struct pinned_batch *pinned)
{
	pinned->tracker = tracker;
	pinned->done = pinned->batch.done;
	pinned->batch.done = on_stored;
	pinned->sync.done = on_batch_synced;
	results_await_sync(tracker, &pinned->sync);
}

void results_reset_sync_target(struct tracker *tracker)
{
	tracker->results.target_is_stale = true;
}

/* ---- the batches of results ---- */

static void on_committed(struct store_batch *batch, int status)
{
	struct result_group *group = container_of(batch, struct result_group, save.batch);
	struct tracker *tracker = group->tracker;

	group->busy = false;
	if (status < 0) {
		log_err("could not save the states of pins: %s; retrying", strerror(-status));
		list_each_entry_safe (struct op, op, &group->ops, link)
			op_move(op, OP_FINISHED);
		runtime_unref(tracker);
		return; /* the next tick tries again */
	}
	list_each_entry_safe (struct op, op, &group->ops, link) {
		bool unpin = op->kind == OP_UNPIN;

		if (op->holes.has_findings || op->holes.change != 0)
			partial_note_saved(tracker, op->holes.change);
		op_move(op, OP_DONE); /* The event's callback must not see it as in progress. */
		/* The state of a CID that is in the pinset again is that of its pin. */
		if (op->is_stored && !tracker->closing &&
		    !(unpin && (op->requeues_pin || want_is_here(op->want))))
			runtime_publish(tracker, &op->cid, unpin ? 0 : op->serial, op->result,
					op->error);
		op_free(op);
	}
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

/* Prepares the batch of @group. Returns false if the group is busy or empty. */
static bool prepare_batch(struct result_group *group)
{
	if (group->busy || list_empty(&group->ops))
		return false;
	group->busy = true;
	group->save.batch.fn = save_group;
	group->save.batch.done = on_committed;
	runtime_ref(group->tracker);
	return true;
}

/* Even a checked copy waits for a sync: a reader or disk_check.c may have fetched a missing block
 * between the sync of the check and its walk. */
void results_commit(struct tracker *tracker)
{
	struct tracker_results *results = &tracker->results;

	results_start_sync(tracker);
	if (list_empty(&tracker->ops.finished) ||
	    (tracker->ops.n_uncommitted < GATHER_MAX && gathers(tracker, &results->committed_ms)))
		return;
	list_each_entry_safe (struct op, op, &tracker->ops.finished, link) {
		struct result_group *group = op->result == STATUS_PINNED || op->holes.is_surveyed
						 ? &results->pinned
						 : &results->others;

		if (group->busy)
			continue;
		op_move(op, OP_COMMITTING);
		list_add_tail(&group->ops, &op->link);
	}
	if (prepare_batch(&results->others))
		store_submit(tracker->opt.store, &results->others.save.batch);
	if (prepare_batch(&results->pinned))
		results_submit_pinned(tracker, &results->pinned.save);
}

/* ---- batches of other modules ---- */

void results_publish(struct tracker *tracker, const uint64_t *serials, unsigned n)
{
	struct store_txn *txn;

	if (n == 0 || tracker->closing || store_read(tracker->opt.store, &txn) < 0)
		return;
	for (unsigned i = 0; i < n; i++) {
		char error[STATUS_ERROR_MAX + 1] = "";
		struct status_row status;
		struct pin_row row;
		struct cid cid;

		if (pin_state_read(txn, serials[i], &row, &status) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, &cid, NULL) < 0)
			continue;
		if (status.error_len <= STATUS_ERROR_MAX)
			memcpy(error, status.error, status.error_len);
		if (status.status == STATUS_PIN_QUEUED && tracker_pinning(tracker, serials[i]))
			status.status = STATUS_PINNING;
		runtime_publish(tracker, &cid, serials[i], status.status, error);
	}
	store_read_end(txn);
}

static int run_batch(struct store_txn *txn, struct store_batch *batch)
{
	struct tracker_batch *outer = container_of(batch, struct tracker_batch, batch);

	return outer->fn(txn, outer);
}

static void batch_done(struct store_batch *batch, int status)
{
	struct tracker_batch *outer = container_of(batch, struct tracker_batch, batch);
	struct tracker *tracker = outer->tracker;

	outer->done(outer, status);
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

void tracker_submit(struct tracker *tracker, struct tracker_batch *batch)
{
	batch->tracker = tracker;
	batch->batch.fn = run_batch;
	batch->batch.done = batch_done;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &batch->batch);
}
