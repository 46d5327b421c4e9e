#include "cluster/tracker/attempt.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/tracker/tracker_internal.h"
#include "ipfs/sync_failure.h"
#include "types/cid_block.h"
#include "types/version_info.h"
#include "util/clock.h"
#include "util/program.h"

/* Without space, only this many attempts check whether Kubo has all of the content, since the check
 * reads the content. */
#define LOCAL_ATTEMPTS 3
#define ORIGINS_MAX 10       /* The number of nodes that Kubo is connected to for one pin. */
#define WAITING_MS 4000      /* A pin without progress for this time waits for content. */
#define EMPTY_BLOCK_MS 15000 /* The empty block is sent again, since a collection deletes it. */

/* ---- connections to origins; cluster/members/links.h connects Kubo to members ---- */

struct origin_dial {
	struct list link;
	struct tracker *tracker;
	struct peerid node;
	struct kubo_call *call;
};

static bool is_connecting(const struct tracker *tracker, const struct peerid *node)
{
	list_each_entry (const struct origin_dial, dial, &tracker->attempts.connects, link)
		if (peerid_equal(&dial->node, node))
			return true;
	return false;
}

static void on_connected(void *arg, int status, const struct err *e)
{
	struct origin_dial *dial = arg;
	struct tracker *tracker = dial->tracker;

	tracker->attempts.n_connects--;
	list_del(&dial->link);
	free(dial);
	runtime_unref(tracker);
}

/* Connects Kubo to the node of the first of @n addresses. Returns whether a call has started. */
static bool connect_node(struct tracker *tracker, const struct multiaddr *addresses, size_t n)
{
	struct peerid peer;
	struct origin_dial *dial;

	if (n == 0 || !tracker->monitor.known.up || tracker->closing ||
	    tracker->attempts.n_connects == TRACKER_CONNECTS_MAX ||
	    multiaddr_peerid(addresses, &peer) < 0 || is_connecting(tracker, &peer))
		return false;
	dial = calloc(1, sizeof(*dial));
	if (!dial)
		return false;
	dial->tracker = tracker;
	dial->node = peer;
	n = n < KUBO_ADDRESSES_MAX ? n : KUBO_ADDRESSES_MAX;
	if (kubo_swarm_connect(tracker->opt.kubo, addresses, n, on_connected, dial, &dial->call) <
	    0) {
		free(dial);
		return false;
	}
	list_add_tail(&tracker->attempts.connects, &dial->link);
	tracker->attempts.n_connects++;
	runtime_ref(tracker);
	return true;
}

static void connect_origins(struct tracker *tracker, uint64_t serial)
{
	struct store_txn *txn;
	struct pin_row row;
	size_t nodes = 0;

	if (store_read(tracker->opt.store, &txn) < 0)
		return;
	if (pinset_row(txn, serial, &row) == 0 && pinset_decode(&row, &tracker->pin, NULL) == 0)
		for (size_t i = 0; i < tracker->pin.n_origins && nodes < ORIGINS_MAX; i++)
			nodes += connect_node(tracker, &tracker->pin.origins[i],
					      tracker->pin.n_origins - i);
	store_read_end(txn);
}

/* ---- the empty block ---- */

/* Finds the CID of the empty block for a stalled pin whose hash function is not sha2-256. */
static bool find_other_empty(const struct tracker *tracker, struct cid *ret)
{
	struct cid usual;

	cid_of_block(CODEC_RAW, "", 0, &usual);
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op_is_stalled_pin(op) && cid_of_empty_block(&op->cid, ret) &&
		    !cid_equal(ret, &usual))
			return true;
	return false;
}

static void put_empty(struct tracker *tracker, const struct cid *cid, kubo_done done)
{
	runtime_ref(tracker);
	if (kubo_block_put(tracker->opt.kubo, cid, "", 0, done, tracker,
			   &tracker->attempts.empty_call) < 0)
		runtime_unref(tracker);
}

static void on_last_empty(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->attempts.empty_call = NULL;
	runtime_unref(tracker);
}

static void on_usual_empty(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct cid other;

	tracker->attempts.empty_call = NULL;
	if (status == 0 && find_other_empty(tracker, &other))
		put_empty(tracker, &other, on_last_empty);
	runtime_unref(tracker);
}

void attempt_supply_empty_block(struct tracker *tracker)
{
	int64_t now = clock_mono_ms();
	struct cid cid;

	if (!tracker->monitor.known.up || tracker->attempts.empty_call ||
	    now - tracker->attempts.empty_ms < EMPTY_BLOCK_MS || !ops_have_stalled_pin(tracker))
		return;
	cid_of_block(CODEC_RAW, "", 0, &cid);
	tracker->attempts.empty_ms = now;
	put_empty(tracker, &cid, on_usual_empty);
}

/* ---- content that is not found ---- */

/* Returns whether the public network could have the content. That of files/ comes from members. */
static bool may_be_outside(const struct op *op)
{
	struct tracker *tracker = op->tracker;
	struct version_info version = { 0 };
	struct store_txn *txn;
	struct pin_row row;

	if (op->kind != OP_PIN || store_read(tracker->opt.store, &txn) < 0)
		return false;
	if (pinset_row(txn, op->serial, &row) == 0 && pinset_decode(&row, &tracker->pin, NULL) == 0)
		version_info_read(&tracker->pin, &version);
	store_read_end(txn);
	return !version_is_made(&version);
}

bool tracker_pins_wait(struct tracker *tracker)
{
	const int64_t now = clock_mono_ms();

	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op->state == OP_PINNING && now - op->progress_ms >= WAITING_MS &&
		    may_be_outside(op))
			return true;
	return false;
}

/* Programs look for the reference's message "context canceled". */
static void explain_timeout(const struct op *op, struct err *e)
{
	const struct tracker_events *events = &op->tracker->opt.events;
	const char *next =
	    op->interrupt == INTERRUPT_PREEMPT ? "; retrying later with a longer timeout" : "";
	long long waited_s = (clock_mono_ms() - op->progress_ms) / 1000;

	if (events->is_private && events->is_private(events->arg) && may_be_outside(op))
		err_set(e, -ETIMEDOUT, "content not found within %lld s; " TRACKER_PRIVATE_HELP,
			waited_s, program_public_command());
	else if (op->progress == PROGRESS_FETCHING)
		err_set(e, -ETIMEDOUT, "context canceled: no progress for %lld s%s", waited_s,
			next);
	else
		err_set(e, -ETIMEDOUT, "context canceled: content not found within %lld s%s",
			waited_s, next);
}

/* ---- the end of an attempt ---- */

static void end_attempt(struct op *op, enum status result, const char *error)
{
	struct tracker *tracker = op->tracker;
	bool was_pinning = op->state == OP_PINNING;

	if (result == STATUS_PINNED)
		round_note_pinned(tracker, op->want, &op->cid);
	runtime_ref(tracker);
	op_finish(op, result, error);
	if (was_pinning)
		runtime_publish_activity(tracker);
	runtime_unref(tracker);
}

/* Leaves the result open until the monitor knows whether Kubo is down, or only this call failed. */
static void end_unanswered(struct op *op, const struct err *why)
{
	struct tracker *tracker = op->tracker;
	bool was_pinning = op->state == OP_PINNING;

	runtime_ref(tracker);
	snprintf(op->error, sizeof(op->error), "%s", why->msg);
	op_move(op, OP_UNANSWERED);
	kubo_monitor_suspect(tracker); /* This can free the operation. */
	if (was_pinning)
		runtime_publish_activity(tracker);
	runtime_unref(tracker);
}

static void fail_attempt(struct op *op, int status, const struct err *e)
{
	struct err why = { 0 };

	if ((op->interrupt == INTERRUPT_PREEMPT && status == -ECANCELED) ||
	    (op->state == OP_PINNING && status == -ETIMEDOUT))
		explain_timeout(op, &why);
	else if (e)
		why = *e;
	else
		err_sys(&why, status, "could not call Kubo");
	op->not_found = why.code == -ETIMEDOUT || why.code == -ENOENT;
	/* The timeout of a fetch means missing content, not that Kubo is slow. */
	if (!op->is_obsolete && op->state != OP_PINNING)
		ops_adapt_slots(op->tracker, status);
	if (!op->is_obsolete && (kubo_monitor_is_connection_error(status) || status == -ETIMEDOUT))
		end_unanswered(op, &why);
	else if (op->interrupt == INTERRUPT_PREEMPT && op->kind == OP_PIN && op->attempts++ == 0)
		end_attempt(op, STATUS_PIN_QUEUED, why.msg);
	else
		end_attempt(op, op_failure_status(op), why.msg);
}

/* Fails with the error text that repo_space.c has written into the operation. */
static void fail_for_room(struct op *op)
{
	char error[STATUS_ERROR_MAX];

	memcpy(error, op->error, sizeof(error));
	end_attempt(op, STATUS_PIN_ERROR, error);
}

/* ---- the calls, from the last to the first ---- */

/* Fails the attempt if @r, the return value of a function that starts a call, is an error. */
static void check_started(struct op *op, int r)
{
	if (r < 0)
		fail_attempt(op, r, NULL);
}

/* Ends the attempt and returns true if the operation or its call was cancelled. Every callback
 * begins with this check. A success that was faster than the interruption of its call counts. */
static bool end_if_cancelled(struct op *op, int status, const struct err *e)
{
	op->call = NULL;
	if (op->is_obsolete || op->tracker->closing) {
		end_attempt(op, op->state == OP_PINNING ? STATUS_PINNED : STATUS_UNDEFINED, NULL);
	} else if (status < 0 && op->room.limit == FETCH_STOPPED) {
		fail_for_room(op);
	} else if (status < 0 && op->interrupt == INTERRUPT_RESTART) {
		end_attempt(
		    op, op->progress == PROGRESS_FETCHING ? STATUS_PIN_QUEUED : STATUS_UNDEFINED,
		    NULL);
	} else if (status < 0 && op->interrupt == INTERRUPT_PREEMPT) {
		fail_attempt(op, status, e);
	} else {
		op->interrupt = INTERRUPT_NONE;
		return false;
	}
	return true;
}

static bool is_direct(const struct op *op)
{
	return op->want == WANT_DIRECT || op->is_direct_copy;
}

/* Asks whether Kubo has all blocks of the pin. The call ends with -ENOENT if it has not. */
static void find_blocks(struct op *op, kubo_progress progress, kubo_done done)
{
	struct kubo *kubo = op->tracker->opt.kubo;

	check_started(op, is_direct(op)
			      ? kubo_block_find(kubo, &op->cid, done, op, &op->call)
			      : kubo_dag_find(kubo, &op->cid, progress, done, op, &op->call));
}

static void start_pinning(struct op *op);

static void on_block_found(void *arg, uint64_t blocks)
{
	((struct op *)arg)->progress_ms = clock_mono_ms();
}

static void on_confirmed(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status == 0) {
		end_attempt(op, STATUS_PINNED, NULL);
	} else if (status == -ENOENT && op->state == OP_QUERYING) {
		op->update.len = 0; /* Only pin/add fetches the blocks of a pin that Kubo lists. */
		start_pinning(op);
	} else {
		fail_attempt(op, status, e);
	}
}

/* Ends an attempt whose CID Kubo has pinned. After a failure of Kubo's disk, blocks of the pin may
 * have been lost or removed (ipfs/sync_failure.h). */
static void confirm_pinned(struct op *op)
{
	struct err failure;

	if (op->kind == OP_CHECK || !sync_failure_exists()) {
		end_attempt(op, STATUS_PINNED, NULL);
	} else if (sync_failure_check(&failure) < 0) {
		op->is_unsynced = true;
		end_attempt(op, STATUS_PIN_ERROR, failure.msg);
	} else {
		op_reset_stall_clock(op);
		find_blocks(op, on_block_found, on_confirmed);
	}
}

/* Handles the answer to pin/add, pin/update or pin/rm. */
static void on_changed(void *arg, int status, const struct err *e)
{
	struct op *op = arg;
	bool unpins = op->kind == OP_UNPIN;

	if (end_if_cancelled(op, status, e))
		return;
	if (status < 0 && !(unpins && status == -ENOENT)) {
		fail_attempt(op, status, e);
		return;
	}
	ops_adapt_slots(op->tracker, 0);
	if (unpins) {
		repo_space_note_unpinned(op->tracker);
		end_attempt(op, STATUS_UNPINNED, NULL);
	} else {
		repo_space_note_pinned(op);
		confirm_pinned(op);
	}
}

static void pin_add(struct op *op)
{
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_add(op->tracker->opt.kubo, &op->cid,
				       is_direct(op) ? PIN_DEPTH_DIRECT : PIN_DEPTH_RECURSIVE,
				       op->kind == OP_KEEP, NULL, op_on_progress, on_changed, op,
				       &op->call));
}

static void pin_rm(struct op *op)
{
	op_move(op, OP_UNPINNING);
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_rm(op->tracker->opt.kubo, &op->cid, on_changed, op, &op->call));
}

/* pin/update shows no progress, so it can time out while data still arrives. pin/add shows
 * progress, and continues with the blocks that the update has fetched. */
static void on_updated(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (status != -ETIMEDOUT)
		on_changed(op, status, e);
	else if (!end_if_cancelled(op, status, e))
		pin_add(op);
}

static void pin_update(struct op *op)
{
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_update(op->tracker->opt.kubo, &op->update, &op->cid, on_updated,
					  op, &op->call));
}

/* What was fetched only saves time, so pin/update follows also after an error. */
static void on_fetched(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status < 0 && kubo_monitor_is_connection_error(status))
		fail_attempt(op, status, e);
	else if (status == -ETIMEDOUT || status == -EFBIG)
		pin_add(op);
	else
		pin_update(op);
}

static void on_update_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status < 0 && kubo_monitor_is_connection_error(status))
		fail_attempt(op, status, e);
	else if (status < 0 || kind != KUBO_RECURSIVE)
		pin_add(op);
	else if (op->is_made_here)
		pin_update(op);
	else
		check_started(op, kubo_fetch_diff(op->tracker->opt.kubo, &op->update, &op->cid,
						  op_on_progress, on_fetched, op, &op->call));
}

/* Pins the content only if Kubo has all of it. pin/add would fetch the missing parts, even with
 * offline=true. */
static void on_complete(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status == -ENOENT && op->kind == OP_PIN)
		fail_for_room(op);
	else if (status < 0)
		fail_attempt(op, status, e);
	else
		pin_add(op);
}

static void start_pinning(struct op *op)
{
	const enum admission admission = op->kind == OP_PIN ? repo_space_admit(op) : ADMIT_FETCH;

	if (admission == ADMIT_LATER) {
		end_attempt(op, STATUS_UNDEFINED, NULL);
		return;
	}
	if (admission == ADMIT_LOCAL && op->is_retry && op->attempts >= LOCAL_ATTEMPTS) {
		fail_for_room(op);
		return;
	}
	op_move(op, OP_PINNING);
	op_reset_stall_clock(op);
	runtime_publish_activity(op->tracker);
	connect_origins(op->tracker, op->serial);
	if (admission == ADMIT_LOCAL ||
	    (op->kind == OP_KEEP && atomic_load(&op->tracker->no_copies)))
		find_blocks(op, op_on_progress, on_complete);
	else if (cid_defined(&op->update))
		check_started(op, kubo_pin_ls_one(op->tracker->opt.kubo, &op->update,
						  KUBO_RECURSIVE, on_update_kind, op, &op->call));
	else
		pin_add(op);
}

static void on_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;
	struct err disk_failure;

	if (end_if_cancelled(op, status, e))
		return;
	if (status < 0) {
		fail_attempt(op, status, e);
		return;
	}
	ops_note_latency(op->tracker, clock_mono_ms() - op->progress_ms);
	if (op->kind == OP_UNPIN && kind != KUBO_UNPINNED) {
		pin_rm(op);
	} else if (op->kind == OP_UNPIN) {
		op->requeues_pin = false;
		end_attempt(op, STATUS_UNPINNED, NULL);
	} else if (kind != KUBO_UNPINNED) {
		confirm_pinned(op);
	} else if (op->kind == OP_CHECK) {
		end_attempt(op, STATUS_UNEXPECTEDLY_UNPINNED, TRACKER_MISSING);
	} else if (sync_failure_check(&disk_failure) < 0) {
		end_attempt(op, STATUS_PIN_ERROR, disk_failure.msg);
	} else {
		start_pinning(op);
	}
}

/* Asks Kubo whether it has the pin. An unpin asks for the recursive pin that prevents a
 * direct one. */
static void query_pin(struct op *op)
{
	enum kubo_pin_kind kind =
	    is_direct(op) && op->kind != OP_UNPIN ? KUBO_DIRECT : KUBO_RECURSIVE;
	struct tracker *tracker = op->tracker;

	op_move(op, OP_QUERYING);
	if (op->kind == OP_PIN && !op->is_retry)
		runtime_publish(tracker, &op->cid, op->serial, STATUS_PINNING, NULL);
	op_reset_stall_clock(op);
	check_started(op,
		      kubo_pin_ls_one(tracker->opt.kubo, &op->cid, kind, on_kind, op, &op->call));
}

/* Without its root block, a pin in the local lane stays queued. */
static void on_found(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status == 0) {
		query_pin(op);
		return;
	}
	if (kubo_monitor_is_connection_error(status))
		kubo_monitor_suspect(op->tracker);
	end_attempt(op, STATUS_UNDEFINED, NULL);
}

void attempt_start(struct op *op)
{
	assert(op->state == OP_NEW);
	op_reset_stall_clock(op);
	if (op->kind == OP_PIN && op->lane == LANE_LOCAL) {
		op_move(op, OP_PROBING);
		check_started(
		    op, kubo_block_find(op->tracker->opt.kubo, &op->cid, on_found, op, &op->call));
	} else if (op->kind == OP_UNPIN && !op->requeues_pin) {
		pin_rm(op);
	} else {
		query_pin(op);
	}
}

/* ---- start and stop ---- */

void attempt_init(struct tracker *tracker)
{
	list_init(&tracker->attempts.connects);
}

void attempt_stop_all(struct tracker *tracker)
{
	list_each_entry_safe (struct op, op, &tracker->ops.running, link)
		op_cancel(op);
	if (tracker->attempts.empty_call)
		kubo_cancel(tracker->attempts.empty_call);
	list_each_entry_safe (struct origin_dial, dial, &tracker->attempts.connects, link)
		kubo_cancel(dial->call);
}
