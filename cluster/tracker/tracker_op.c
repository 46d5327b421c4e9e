/*
 * One operation: pins or unpins a CID in Kubo.
 *
 * Normal path of a pin: the operation asks Kubo whether it has the pin (pin/ls). If not, it
 * connects to the origins. If pin_update is set, it fetches what differs and calls pin/update,
 * otherwise pin/add. op_finish hands the result to tracker_save.c. An unpin calls pin/rm at once.
 *
 * Failures:
 *   - Kubo gives no answer: the operation waits in tracker.unanswered until tracker_kubo.c knows
 *     whether Kubo is available. If it is, the attempt has failed; if not, the pin stays queued.
 *   - A call times out, or is cut because other pins wait (tracker_lanes.c): the attempt has
 *     failed, but after the first cut the pin is only queued again.
 *   - Kubo returns an error, or has no room (tracker_room.c): the attempt has failed.
 *   - The operation is cancelled, since the pinset changed: its result is dropped, unless Kubo may
 *     have pinned the CID by then, which is recorded for a later unpin.
 */
#include "cluster/tracker/tracker_internal.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/tracker/bloom.h"
#include "util/clock.h"

/* Without room, so many attempts look whether Kubo has all of the content, which means reading it.
 */
#define LOCAL_ATTEMPTS 3

struct op *op_new(struct tracker *t, enum op_kind kind, uint64_t serial, const uint8_t *cid,
		  size_t n)
{
	struct op *op = calloc(1, sizeof(*op));

	if (!op || cid_from_bytes(cid, n, &op->cid, NULL) < 0) {
		free(op);
		return NULL;
	}
	list_init(&op->link);
	op->t = t;
	op->kind = kind;
	op->serial = serial;
	pthread_mutex_lock(&t->lock);
	list_add_tail(&t->ops, &op->item);
	pthread_mutex_unlock(&t->lock);
	return op;
}

void op_free(struct op *op)
{
	pthread_mutex_lock(&op->t->lock);
	list_del(&op->item);
	pthread_mutex_unlock(&op->t->lock);
	list_del(&op->link);
	free(op);
}

struct op *tracker_find_op(struct tracker *t, bool unpin, uint64_t serial)
{
	list_each_entry (struct op, op, &t->ops, item)
		if (op->serial == serial && (op->kind == OP_UNPIN) == unpin && !op->cancelled)
			return op;
	return NULL;
}

void op_cancel(struct op *op)
{
	op->cancelled = true;
	if (op->call)
		kubo_cancel(op->call);
}

/* ---- results ---- */

void op_finish(struct op *op, enum status result, const char *error)
{
	struct tracker *t = op->t;

	assert(!op->running); /* its calls have ended */
	tracker_schedule(t);
	if (t->closing || result == STATUS_UNDEFINED) {
		op_free(op);
		return;
	}
	op->result = result;
	snprintf(op->error, sizeof(op->error), "%s", error ? error : "");
	list_add_tail(&t->finished, &op->link);
	t->n_waiting++;
}

void tracker_decide(struct tracker *t, const struct pin_row *row, enum want want)
{
	struct op *op = op_new(t, OP_PIN, row->serial, row->cid, row->cid_len);

	if (!op)
		return;
	op->want = want;
	if (want == WANT_NOTHING)
		op_finish(op, STATUS_PIN_ERROR, "could not read the pin from the store");
	else
		op_finish(op, want == WANT_SHARDED ? STATUS_SHARDED : STATUS_REMOTE, NULL);
}

static enum status failure(enum op_kind kind)
{
	return kind == OP_UNPIN   ? STATUS_UNPIN_ERROR
	       : kind == OP_CHECK ? STATUS_UNDEFINED
				  : STATUS_PIN_ERROR;
}

void tracker_end_unanswered(struct tracker *t, bool available)
{
	while (!list_empty(&t->unanswered)) {
		struct op *op = container_of(t->unanswered.next, struct op, link);
		enum status result = failure(op->kind);
		char error[STATUS_ERROR_MAX];

		if (!available)
			result = op->kind == OP_PIN ? STATUS_PIN_QUEUED : STATUS_UNDEFINED;
		else if (op->kind == OP_PIN && !op->not_found && op->attempts++ == 0)
			result = STATUS_PIN_QUEUED; /* a single broken connection is no failure */
		memcpy(error, op->error, sizeof(error));
		list_del(&op->link);
		op_finish(op, result, error);
	}
}

/* Removes it from the list of running calls, if it is there. */
static void op_detach(struct op *op)
{
	struct tracker *t = op->t;

	if (!op->running)
		return;
	list_del(&op->link);
	op->running = false;
	tracker_unref(t);
}

static void op_end(struct op *op, enum status result, const char *error)
{
	struct tracker *t = op->t;
	bool pins = op->pins;

	if (result == STATUS_PINNED && t->present)
		bloom_add(t->present, (uint8_t)op->want, op->cid.bytes, op->cid.len);
	tracker_ref(t);
	op_detach(op);
	op_finish(op, result, error);
	if (pins)
		tracker_publish_activity(t);
	tracker_unref(t);
}

/* There was no answer: asks Kubo for its ID to find out whether only this call is affected. */
static void doubt(struct op *op, const struct err *why)
{
	struct tracker *t = op->t;

	tracker_ref(t);
	op_detach(op);
	snprintf(op->error, sizeof(op->error), "%s", why->msg);
	list_add_tail(&t->unanswered, &op->link);
	tracker_suspect_kubo(t, why);
	if (op->pins)
		tracker_publish_activity(t);
	tracker_unref(t);
}

/* Programs look for the reference's message "context canceled". */
static void explain_timeout(const struct op *op, struct err *e)
{
	const char *next = op->cut ? "; retrying later with a longer timeout" : "";
	long long s = (clock_mono_ms() - op->progress_ms) / 1000;

	if (tracker_explain_private(op, s, e))
		return;
	if (op->progressed)
		err_set(e, -ETIMEDOUT, "context canceled: no progress for %lld s%s", s, next);
	else
		err_set(e, -ETIMEDOUT, "context canceled: content not found within %lld s%s", s,
			next);
}

static void op_fail(struct op *op, int status, const struct err *e)
{
	struct err why = { 0 };

	if ((op->cut && status == -ECANCELED) || (op->pins && status == -ETIMEDOUT))
		explain_timeout(op, &why);
	else if (e)
		why = *e;
	else
		err_sys(&why, status, "could not call Kubo");
	op->not_found = why.code == -ETIMEDOUT || why.code == -ENOENT;
	if (!op->cancelled && !op->pins) /* missing content does not mean that Kubo is slow */
		tracker_adapt_limit(op->t, status);
	if (!op->cancelled && (tracker_is_connection_error(status) || status == -ETIMEDOUT))
		doubt(op, &why);
	else if (op->cut && op->kind == OP_PIN && op->attempts++ == 0)
		op_end(op, STATUS_PIN_QUEUED, why.msg);
	else
		op_end(op, failure(op->kind), why.msg);
}

/* tracker_room.c has written the reason. */
static void fail_for_room(struct op *op)
{
	char error[STATUS_ERROR_MAX];

	memcpy(error, op->error, sizeof(error));
	op_end(op, STATUS_PIN_ERROR, error);
}

/* ---- calls, the last one first ---- */

/* Handles the return value of a function that starts a call. */
static void called(struct op *op, int r)
{
	if (r < 0)
		op_fail(op, r, NULL);
}

/* Every callback begins with this: whether the operation ends because it, or this call, was
 * cancelled. An answer that was faster than the cancellation of its call counts. */
static bool op_is_over(struct op *op, int status, const struct err *e)
{
	op->call = NULL;
	if (op->cancelled || op->t->closing) {
		op_end(op, op->pins ? STATUS_PINNED : STATUS_UNDEFINED, NULL);
	} else if (status < 0 && op->room.is_stopped) {
		fail_for_room(op);
	} else if (status < 0 && op->restarts) {
		op_end(op, op->progressed ? STATUS_PIN_QUEUED : STATUS_UNDEFINED, NULL);
	} else if (status < 0 && op->cut) {
		op_fail(op, status, e);
	} else {
		op->restarts = op->cut = false;
		return false;
	}
	return true;
}

/* After pin/add, pin/update and pin/rm. */
static void on_changed(void *arg, int status, const struct err *e)
{
	struct op *op = arg;
	bool unpins = op->kind == OP_UNPIN;

	if (op_is_over(op, status, e))
		return;
	if (status < 0 && !(unpins && status == -ENOENT)) {
		op_fail(op, status, e);
		return;
	}
	tracker_adapt_limit(op->t, 0);
	if (unpins)
		tracker_room_unpinned(op->t);
	else
		tracker_room_pinned(op);
	op_end(op, unpins ? STATUS_UNPINNED : STATUS_PINNED, NULL);
}

static bool is_direct(const struct op *op)
{
	return op->want == WANT_DIRECT || op->direct;
}

static void pin_add(struct op *op)
{
	op_call_starts(op);
	called(op,
	       kubo_pin_add(op->t->opt.kubo, &op->cid,
			    is_direct(op) ? PIN_DEPTH_DIRECT : PIN_DEPTH_RECURSIVE,
			    op->kind == OP_KEEP, NULL, op_on_progress, on_changed, op, &op->call));
}

static void pin_rm(struct op *op)
{
	op_call_starts(op);
	called(op, kubo_pin_rm(op->t->opt.kubo, &op->cid, on_changed, op, &op->call));
}

/* pin/update shows no progress, so it can time out while data still arrives. pin/add shows
 * progress, and continues with the blocks that the update has fetched. */
static void on_updated(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (status != -ETIMEDOUT)
		on_changed(op, status, e);
	else if (!op_is_over(op, status, e))
		pin_add(op);
}

static void pin_update(struct op *op)
{
	op_call_starts(op);
	called(op,
	       kubo_pin_update(op->t->opt.kubo, &op->update, &op->cid, on_updated, op, &op->call));
}

/* What was fetched only saves time, so pin/update follows also after an error. */
static void on_fetched(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (op_is_over(op, status, e))
		return;
	if (status < 0 && tracker_is_connection_error(status))
		op_fail(op, status, e);
	else if (status == -ETIMEDOUT || status == -EFBIG)
		pin_add(op);
	else
		pin_update(op);
}

static void on_update_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;

	if (op_is_over(op, status, e))
		return;
	if (status < 0 && tracker_is_connection_error(status))
		op_fail(op, status, e);
	else if (status < 0 || kind != KUBO_RECURSIVE)
		pin_add(op);
	else if (op->is_made_here)
		pin_update(op);
	else
		called(op, kubo_fetch_diff(op->t->opt.kubo, &op->update, &op->cid, op_on_progress,
					   on_fetched, op, &op->call));
}

static void on_complete(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (op_is_over(op, status, e))
		return;
	if (status == -ENOENT && op->kind == OP_PIN)
		fail_for_room(op);
	else if (status < 0)
		op_fail(op, status, e);
	else
		pin_add(op);
}

/* Pins the content only if Kubo has all of it. pin/add would fetch the missing parts, even with
 * offline=true. */
static void pin_if_complete(struct op *op)
{
	struct kubo *kubo = op->t->opt.kubo;

	called(op, is_direct(op)
		       ? kubo_block_find(kubo, &op->cid, on_complete, op, &op->call)
		       : kubo_dag_find(kubo, &op->cid, op_on_progress, on_complete, op, &op->call));
}

static void pin(struct op *op)
{
	const enum admission admission = op->kind == OP_PIN ? tracker_room_admit(op) : ADMIT_FETCH;

	if (admission == ADMIT_LATER) {
		op_end(op, STATUS_UNDEFINED, NULL);
		return;
	}
	if (admission == ADMIT_LOCAL && op->failed && op->attempts >= LOCAL_ATTEMPTS) {
		fail_for_room(op);
		return;
	}
	op->pins = true;
	op_call_starts(op);
	tracker_publish_activity(op->t);
	tracker_connect_origins(op->t, op->serial);
	if (admission == ADMIT_LOCAL || (op->kind == OP_KEEP && atomic_load(&op->t->no_copies)))
		pin_if_complete(op);
	else if (cid_defined(&op->update))
		called(op, kubo_pin_ls_one(op->t->opt.kubo, &op->update, KUBO_RECURSIVE,
					   on_update_kind, op, &op->call));
	else
		pin_add(op);
}

static void on_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;

	if (op_is_over(op, status, e))
		return;
	if (status < 0) {
		op_fail(op, status, e);
		return;
	}
	tracker_note_latency(op->t, clock_mono_ms() - op->progress_ms);
	if (op->kind == OP_UNPIN && kind != KUBO_UNPINNED) {
		pin_rm(op);
	} else if (op->kind == OP_UNPIN) {
		op->again = false;
		op_end(op, STATUS_UNPINNED, NULL);
	} else if (kind != KUBO_UNPINNED) {
		op_end(op, STATUS_PINNED, NULL);
	} else if (op->kind == OP_CHECK) {
		op_end(op, STATUS_UNEXPECTEDLY_UNPINNED, TRACKER_MISSING);
	} else {
		pin(op);
	}
}

static void begin(struct op *op)
{
	/* an unpin asks for the recursive pin that prevents a direct one */
	enum kubo_pin_kind kind =
	    is_direct(op) && op->kind != OP_UNPIN ? KUBO_DIRECT : KUBO_RECURSIVE;
	struct tracker *t = op->t;

	pthread_mutex_lock(&t->lock);
	op->called = true;
	pthread_mutex_unlock(&t->lock);
	if (op->kind == OP_PIN && !op->failed)
		tracker_publish(t, &op->cid, op->serial, STATUS_PINNING, NULL);
	op_call_starts(op);
	if (op->kind == OP_UNPIN && !op->again)
		pin_rm(op);
	else
		called(op, kubo_pin_ls_one(t->opt.kubo, &op->cid, kind, on_kind, op, &op->call));
}

/* Without its first block, a pin in the local lane stays queued. */
static void on_found(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (op_is_over(op, status, e))
		return;
	if (status == 0) {
		begin(op);
		return;
	}
	if (tracker_is_connection_error(status))
		tracker_suspect_kubo(op->t, e);
	op_end(op, STATUS_UNDEFINED, NULL);
}

void op_start(struct op *op)
{
	struct tracker *t = op->t;

	assert(!op->running);
	tracker_ref(t);
	list_add_tail(&t->calling, &op->link);
	op->running = true;
	op_call_starts(op);
	if (op->kind == OP_PIN && op->lane == LANE_LOCAL)
		called(op, kubo_block_find(t->opt.kubo, &op->cid, on_found, op, &op->call));
	else
		begin(op);
}
