#include "tracker/core/ops.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define CALLS_PER_SLOT 8 /* The limit in a lane that has a stalled call. */
#define TURN_MS 1900     /* Slightly less than two seconds, since it is checked each second. */
#define STALL_MS 900     /* A call without progress for this time is stalled. */
#define STALL_FETCHING_MS 10000 /* Replaces STALL_MS once content arrives, for slow sources. */
#define RATE_MS 5000            /* The rate of a transfer is an average over about this time. */
#define SLOW_MS 1000            /* A pin/ls that takes longer can mean that Kubo is overloaded. */
/* With a lower concurrent_pins, the operator wants to spare Kubo, so no lane runs further calls for
 * quick pins. It is the default of that setting. */
#define WIDENING_MIN_PINS 10
#define WIDENING_STEP 2 /* Each quick pin adds this many calls to the first lane. */
/* A pin that takes this much longer than the quickest one has waited for others, in Kubo or on the
 * line. More calls would only make all of them stall. */
#define QUEUEING_MAX_MS 250
#define WAITING_CHECKS_MAX 128 /* This many checks of a lane can wait without a slot. */
/* The pins of tracker_note_awaited count for this time. */
#define AWAITED_MS 120000

void ops_init(struct tracker *tracker)
{
	struct tracker_ops *ops = &tracker->ops;

	list_init(&ops->all);
	for (size_t i = 0; i < OPS_BUCKETS; i++)
		list_init(&ops->buckets[i]);
	list_init(&ops->running);
	list_init(&ops->unanswered);
	list_init(&ops->finished);
	ops->halved_ms = INT64_MIN / 2;
	ops_reset_slots(tracker);
}

void ops_deinit(struct tracker *tracker)
{
	assert(list_empty(&tracker->ops.running));
	list_each_entry_safe (struct op, op, &tracker->ops.all, item)
		op_free(op);
}

/* ---- states and transitions ---- */

#define TO(state) (1u << OP_##state)

/* Any call can end its operation: without an answer, with a result, or with nothing to store. */
#define CALL_ENDS (TO(UNANSWERED) | TO(FINISHED) | TO(DONE))

/* The states that can follow each state. */
static const unsigned transitions[OP_STATE_NR] = {
	[OP_NEW] = TO(PROBING) | TO(QUERYING) | TO(UNPINNING) | TO(FINISHED) | TO(DONE),
	[OP_PROBING] = TO(QUERYING) | CALL_ENDS,
	[OP_QUERYING] = TO(PINNING) | TO(VERIFYING) | TO(UNPINNING) | CALL_ENDS,
	[OP_PINNING] = TO(VERIFYING) | CALL_ENDS,
	[OP_VERIFYING] = CALL_ENDS,
	[OP_UNPINNING] = CALL_ENDS,
	[OP_UNANSWERED] = TO(FINISHED) | TO(DONE),
	[OP_FINISHED] = TO(COMMITTING) | TO(DONE), /* A closing tracker drops results. */
	[OP_COMMITTING] = TO(DONE) | TO(FINISHED), /* A commit that fails is repeated. */
	[OP_DONE] = 0,
};

bool op_is_running(const struct op *op)
{
	return op->state >= OP_PROBING && op->state <= OP_UNPINNING;
}

static bool is_uncommitted(const struct op *op)
{
	return op->state == OP_FINISHED || op->state == OP_COMMITTING;
}

/* Each state begins its progress anew. */
static void show_transfer(struct op *op)
{
	pthread_mutex_lock(&op->tracker->lock);
	op->is_transferring = op->state == OP_PINNING || op->state == OP_VERIFYING;
	op->transfer =
	    (struct tracker_transfer){ .step = op->state == OP_VERIFYING ? TRANSFER_CHECKING
									 : TRANSFER_FETCHING };
	op->measured_ms = clock_mono_ms();
	pthread_mutex_unlock(&op->tracker->lock);
}

void op_move(struct op *op, enum op_state to)
{
	struct tracker *tracker = op->tracker;
	struct tracker_ops *ops = &tracker->ops;
	const bool was_running = op_is_running(op);

	assert(transitions[op->state] & 1u << to);
	ops->n_uncommitted -= is_uncommitted(op);
	op->state = to;
	ops->n_uncommitted += is_uncommitted(op);

	if (!op_is_running(op)) {
		list_del(&op->link);
	} else if (!was_running) {
		runtime_ref(tracker);
		list_add_tail(&ops->running, &op->link);
	}
	show_transfer(op);
	switch (to) {
	case OP_QUERYING:
	case OP_UNPINNING:
		pthread_mutex_lock(&tracker->lock);
		op->is_visible = true;
		pthread_mutex_unlock(&tracker->lock);
		break;
	case OP_PINNING:
		op->has_tried_pin = true;
		break;
	case OP_UNANSWERED:
		list_add_tail(&ops->unanswered, &op->link);
		break;
	case OP_FINISHED:
		list_add_tail(&ops->finished, &op->link);
		break;
	case OP_DONE:
		list_del(&op->bucket_item);
		pthread_mutex_lock(&tracker->lock);
		list_del(&op->item);
		pthread_mutex_unlock(&tracker->lock);
		break;
	default:
		break;
	}
	if (was_running && !op_is_running(op))
		runtime_unref(tracker);
}

struct op *op_new(struct tracker *tracker, enum op_kind kind, uint64_t serial, const uint8_t *cid,
		  size_t n)
{
	struct op *op = calloc(1, sizeof(*op));

	if (!op || cid_from_bytes(cid, n, &op->cid, NULL) < 0) {
		free(op);
		return NULL;
	}
	list_init(&op->link);
	op->tracker = tracker;
	op->kind = kind;
	op->serial = serial;
	op->began_ms = clock_mono_ms();
	list_add_tail(&tracker->ops.buckets[serial % OPS_BUCKETS], &op->bucket_item);
	pthread_mutex_lock(&tracker->lock);
	list_add_tail(&tracker->ops.all, &op->item);
	pthread_mutex_unlock(&tracker->lock);
	return op;
}

void op_free(struct op *op)
{
	if (op->state != OP_DONE)
		op_move(op, OP_DONE);
	copy_check_deinit(&op->check);
	free(op);
}

void op_cancel(struct op *op)
{
	op->is_obsolete = true;
	if (op->call)
		kubo_cancel(op->call);
	copy_check_cancel(&op->check);
}

void op_finish(struct op *op, enum status result, const char *error)
{
	struct tracker *tracker = op->tracker;

	runtime_schedule(tracker);
	if (tracker->closing || result == STATUS_UNDEFINED) {
		op_free(op);
		return;
	}
	op->result = result;
	snprintf(op->error, sizeof(op->error), "%s", error ? error : "");
	op_move(op, OP_FINISHED);
}

enum status op_failure_status(const struct op *op)
{
	if (op->kind == OP_CHECK)
		return STATUS_UNDEFINED;
	return op->kind == OP_UNPIN ? STATUS_UNPIN_ERROR : STATUS_PIN_ERROR;
}

void ops_end_unanswered(struct tracker *tracker, bool available)
{
	list_each_entry_safe (struct op, op, &tracker->ops.unanswered, link) {
		enum status result = op_failure_status(op);
		char error[STATUS_ERROR_MAX];

		if (!available)
			result = op->kind == OP_PIN ? STATUS_PIN_QUEUED : STATUS_UNDEFINED;
		else if (op->kind == OP_PIN && !op->not_found && op->attempts++ == 0)
			result = STATUS_PIN_QUEUED; /* a single broken connection is no failure */
		memcpy(error, op->error, sizeof(error));
		op_finish(op, result, error);
	}
}

/* ---- lookups ---- */

struct op *ops_find(const struct tracker *tracker, bool unpin, uint64_t serial)
{
	list_each_entry (struct op, op, &tracker->ops.buckets[serial % OPS_BUCKETS], bucket_item)
		if (op->serial == serial && (op->kind == OP_UNPIN) == unpin && !op->is_obsolete)
			return op;
	return NULL;
}

bool tracker_pinning(struct tracker *tracker, uint64_t serial)
{
	uint64_t next;

	return tracker_next_pinning(tracker, serial - 1, &next) == 0 && next == serial;
}

bool tracker_unpinning(struct tracker *tracker, const struct cid *cid)
{
	bool found = false;

	pthread_mutex_lock(&tracker->lock);
	list_each_entry (struct op, op, &tracker->ops.all, item)
		found |= op->is_visible && op->kind == OP_UNPIN && cid_equal(&op->cid, cid);
	pthread_mutex_unlock(&tracker->lock);
	return found;
}

int tracker_next_pinning(struct tracker *tracker, uint64_t after, uint64_t *ret_serial)
{
	int r = -ENOENT;

	pthread_mutex_lock(&tracker->lock);
	list_each_entry (struct op, op, &tracker->ops.all, item) {
		if (!op->is_visible || op->kind != OP_PIN || op->serial <= after ||
		    (r == 0 && op->serial >= *ret_serial))
			continue;
		*ret_serial = op->serial;
		r = 0;
	}
	pthread_mutex_unlock(&tracker->lock);
	return r;
}

/* The rate fades while no report arrives. The caller has locked tracker.lock. */
static struct tracker_transfer transfer_of(const struct op *op)
{
	const int64_t silent_ms = clock_mono_ms() - op->measured_ms;
	struct tracker_transfer transfer = op->transfer;

	if (silent_ms > RATE_MS)
		transfer.rate =
		    silent_ms < 6 * RATE_MS ? transfer.rate * RATE_MS / (uint64_t)silent_ms : 0;
	return transfer;
}

bool tracker_transfer(struct tracker *tracker, uint64_t serial, struct tracker_transfer *ret)
{
	bool found = false;

	pthread_mutex_lock(&tracker->lock);
	list_each_entry (const struct op, op, &tracker->ops.all, item) {
		if (op->is_transferring && op->serial == serial) {
			*ret = transfer_of(op);
			found = true;
		}
	}
	pthread_mutex_unlock(&tracker->lock);
	return found;
}

void tracker_transfer_total(struct tracker *tracker, struct tracker_transfer *ret)
{
	*ret = (struct tracker_transfer){ .step = TRANSFER_FETCHING };
	pthread_mutex_lock(&tracker->lock);
	list_each_entry (const struct op, op, &tracker->ops.all, item) {
		const struct tracker_transfer transfer = transfer_of(op);

		if (!op->is_transferring || transfer.step != TRANSFER_FETCHING)
			continue;
		ret->bytes += transfer.bytes;
		ret->bytes_left += transfer.bytes_left;
		ret->rate += transfer.rate;
	}
	pthread_mutex_unlock(&tracker->lock);
}

/* ---- progress ---- */

void op_reset_stall_clock(struct op *op)
{
	op->progress_ms = clock_mono_ms();
}

/* Returns whether the call has made no progress for @ms. A call that has received content gets more
 * time, and so does a pin/ls or pin/rm while Kubo answers all of these slowly. */
static bool is_stalled_for(const struct op *op, int64_t ms)
{
	if (op->state == OP_VERIFYING)
		return false;
	if (op->progress == PROGRESS_FETCHING && ms < STALL_FETCHING_MS)
		ms = STALL_FETCHING_MS;
	if (op->state != OP_PINNING && ms < 4 * op->tracker->ops.usual_ms)
		ms = 4 * op->tracker->ops.usual_ms;
	return clock_mono_ms() - op->progress_ms >= ms;
}

bool op_is_stalled(const struct op *op)
{
	return is_stalled_for(op, STALL_MS);
}

/* Returns whether the check of @op waits for a sync of Kubo's disk, or after that for a slot. */
static bool is_waiting_check(const struct op *op)
{
	return op->state == OP_VERIFYING && !op->call && !op->check.call && !op->check.lock_call;
}

static unsigned count_progressing(const struct tracker *tracker)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &tracker->ops.running, link)
		n += op->progress == PROGRESS_FETCHING && !is_waiting_check(op) &&
		     !op_is_stalled(op);
	return n;
}

static void interrupt_call(struct op *op, enum op_interrupt reason)
{
	assert(op->interrupt == INTERRUPT_NONE);
	op->interrupt = reason;
	kubo_cancel(op->call);
}

void op_note_transfer(struct op *op, const struct kubo_progress_report *report)
{
	struct tracker_transfer *transfer = &op->transfer;
	const int64_t now = clock_mono_ms();
	const uint64_t passed_ms = now > op->measured_ms ? (uint64_t)(now - op->measured_ms) : 1;
	/* The first report can be about blocks that Kubo had before. */
	const uint64_t grown = transfer->bytes > 0 && report->bytes > transfer->bytes
				   ? report->bytes - transfer->bytes
				   : 0;
	const uint64_t past_ms = transfer->rate > 0 ? RATE_MS : 0;

	op->progress_ms = now;
	pthread_mutex_lock(&op->tracker->lock);
	transfer->rate = (transfer->rate * past_ms + grown * 1000) / (past_ms + passed_ms);
	transfer->bytes = report->bytes;
	transfer->bytes_left = op->state == OP_PINNING && op->total_bytes > report->bytes
				   ? op->total_bytes - report->bytes
				   : report->bytes_left;
	op->measured_ms = now;
	pthread_mutex_unlock(&op->tracker->lock);
}

/* Returns whether blocks are arriving for another version of the folder of @op, for which @op would
 * have waited if that had not been stalled. */
static bool duplicates_fetch(const struct op *op)
{
	if (op->folder == 0 || op->holes.is_partial)
		return false;
	list_each_entry (const struct op, other, &op->tracker->ops.running, link)
		if (other != op && other->folder == op->folder &&
		    other->progress != PROGRESS_NONE && other->interrupt == INTERRUPT_NONE &&
		    !other->is_obsolete && !other->holes.is_partial &&
		    (other->is_present || !op->is_present) && !op_is_stalled(other))
			return true;
	return false;
}

void op_note_fetching(struct op *op)
{
	const enum op_progress before = op->progress;

	if (op->interrupt == INTERRUPT_NONE && duplicates_fetch(op))
		interrupt_call(op, INTERRUPT_RESTART);
	op->progress = before == PROGRESS_NONE ? PROGRESS_REPORTED : PROGRESS_FETCHING;
	if (op->progress != PROGRESS_FETCHING || op->interrupt != INTERRUPT_NONE)
		return;
	op->lane = LANE_FIRST;
	if (before == PROGRESS_FETCHING || op->room.limit == FETCH_REFUSED)
		return;
	if (op->is_retry || count_progressing(op->tracker) > 2 * op->tracker->ops.slots)
		interrupt_call(op, INTERRUPT_RESTART);
}

bool op_is_stalled_pin(const struct op *op)
{
	return op->state == OP_PINNING && op->call && op->interrupt == INTERRUPT_NONE &&
	       op_is_stalled(op);
}

bool ops_have_stalled_pin(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op_is_stalled_pin(op))
			return true;
	return false;
}

bool op_is_young(const struct op *op)
{
	return clock_mono_ms() - op->began_ms < STALL_MS;
}

/* Versions of files/ are left out, because few of them run at once, and users wait for each. */
bool ops_expect_results(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op->folder == 0 && !is_waiting_check(op) && op_is_young(op))
			return true;
	return false;
}

bool ops_wait_for_content(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if ((op->state == OP_VERIFYING && !is_waiting_check(op) && !op_is_young(op)) ||
		    (op->state == OP_PINNING &&
		     (op->progress == PROGRESS_FETCHING || op_is_stalled(op))))
			return true;
	return false;
}

/* ---- bases ---- */

bool op_relies_on(const struct op *op, const struct cid *cid)
{
	return (op->state == OP_QUERYING || op->state == OP_PINNING) &&
	       cid_equal(&op->check.base.cid, cid);
}

void ops_drop_base(struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (struct op, op, &tracker->ops.running, link) {
		if (!op_relies_on(op, cid))
			continue;
		op->check.base.cid.len = 0; /* in case the call succeeds all the same */
		if (op->interrupt == INTERRUPT_NONE && !op->is_obsolete)
			interrupt_call(op, INTERRUPT_RESTART);
	}
}

bool ops_folder_is_busy(const struct op *op, bool only_checks)
{
	list_each_entry (const struct op, other, &op->tracker->ops.all, item) {
		if (other == op || op->folder == 0 || other->folder != op->folder ||
		    other->is_obsolete || (op->is_present && !other->is_present) ||
		    (other->proof != PROOF_NONE && !other->has_tried_pin))
			continue;
		/* A partial copy is a base during its retry too, unless it has new damage. */
		if (other->holes.is_partial && other->damaged_ns == 0 && !op->holes.is_partial &&
		    op->is_present)
			continue;
		if (other->state == OP_VERIFYING || other->is_verified ||
		    other->holes.is_surveyed ||
		    (!only_checks && op_is_running(other) && !op_is_stalled(other)))
			return true;
	}
	return false;
}

/* ---- lanes ---- */

void ops_reset_slots(struct tracker *tracker)
{
	tracker->ops.slots = (unsigned)tracker->opt.config->concurrent_pins;
}

static void halve_slots(struct tracker *tracker)
{
	struct tracker_ops *ops = &tracker->ops;
	int64_t now = clock_mono_ms();

	if (now - ops->halved_ms < SLOW_MS)
		return;
	ops->halved_ms = now;
	ops->slots = ops->slots > 1 ? ops->slots / 2 : 1;
}

void ops_adapt_slots(struct tracker *tracker, int status)
{
	if (status == -ETIMEDOUT)
		halve_slots(tracker);
	else if (status == 0 && tracker->ops.slots < (unsigned)tracker->opt.config->concurrent_pins)
		tracker->ops.slots++;
}

void ops_note_latency(struct tracker *tracker, int64_t ms)
{
	if (ms > SLOW_MS && ms > 4 * tracker->ops.usual_ms)
		halve_slots(tracker);
	tracker->ops.usual_ms += (ms - tracker->ops.usual_ms) / 8;
}

static bool may_widen(const struct tracker *tracker)
{
	return tracker->opt.config->concurrent_pins >= WIDENING_MIN_PINS;
}

static unsigned extra_calls(const struct tracker_ops *ops)
{
	const unsigned most = (CALLS_PER_SLOT - 1) * ops->slots;

	if (clock_mono_ms() - ops->young_ms >= STALL_MS)
		return 0;
	return ops->extra_calls < most ? ops->extra_calls : most;
}

void ops_adapt_width(const struct op *op)
{
	struct tracker_ops *ops = &op->tracker->ops;
	const int64_t now_ms = clock_mono_ms(), took_ms = now_ms - op->began_ms;

	ops->extra_calls = extra_calls(ops);
	if (now_ms - ops->young_ms >= STALL_MS || took_ms < ops->quickest_ms)
		ops->quickest_ms = took_ms;
	if (took_ms < STALL_MS)
		ops->young_ms = now_ms;
	if (took_ms >= STALL_MS || took_ms > ops->quickest_ms + QUEUEING_MAX_MS)
		ops->extra_calls -= ops->extra_calls > 0;
	else if (may_widen(op->tracker) &&
		 (ops->extra_calls > 0 || ops_lane_is_full(op->tracker, LANE_FIRST)))
		ops->extra_calls += WIDENING_STEP;
}

/* The operations that run in one lane. */
struct lane_load {
	unsigned n_waiting_checks;
	/* This counts all other operations, and the fields below count parts of them. */
	unsigned n_active;
	unsigned n_stalled, n_receiving, n_checking;
	unsigned n_long_checks; /* These checks are reading, and are no longer young. */
};

static struct lane_load load_of(const struct tracker *tracker, enum lane lane)
{
	struct lane_load load = { 0 };

	list_each_entry (const struct op, op, &tracker->ops.running, link) {
		if (op->lane != lane)
			continue;
		if (is_waiting_check(op)) {
			load.n_waiting_checks++;
			continue;
		}
		load.n_active++;
		if (op_is_stalled(op))
			load.n_stalled++;
		else
			load.n_receiving += op->progress == PROGRESS_FETCHING;
		load.n_checking += op->state == OP_VERIFYING;
		load.n_long_checks += op->state == OP_VERIFYING && !op_is_young(op);
	}
	return load;
}

static bool has_large_checks(const struct tracker_ops *ops, const struct lane_load *load)
{
	return 2 * load->n_long_checks >= ops->slots;
}

bool ops_lane_is_full(const struct tracker *tracker, enum lane lane)
{
	const struct tracker_ops *ops = &tracker->ops;
	const struct lane_load load = load_of(tracker, lane);
	const unsigned exempt =
	    may_widen(tracker) && !has_large_checks(ops, &load) ? WAITING_CHECKS_MAX : 0;
	unsigned n_calls = load.n_active, most = ops->slots;

	if (load.n_waiting_checks > exempt)
		n_calls += load.n_waiting_checks - exempt;
	if (load.n_stalled > 0)
		most *= CALLS_PER_SLOT;
	else if (lane == LANE_FIRST)
		most += extra_calls(ops);
	return load.n_receiving >= ops->slots || n_calls >= most;
}

struct check_slots ops_check_slots(const struct tracker *tracker, enum lane lane)
{
	const struct lane_load load = load_of(tracker, lane);
	const unsigned most = tracker->ops.slots * (load.n_stalled > 0 ? CALLS_PER_SLOT : 1);

	return (struct check_slots){ .n_free = most > load.n_checking ? most - load.n_checking : 0,
				     .has_large_checks = has_large_checks(&tracker->ops, &load) };
}

/* A turn lasts TURN_MS, times four for each earlier attempt. The later lane counts at least one. In
 * the other lanes, earlier attempts count only while content arrives, so that requested retries
 * delay no new pins. */
static bool has_had_turn(const struct op *op)
{
	unsigned times = op->attempts;

	if (op->lane == LANE_LATER && times == 0)
		times = 1;
	else if (op->lane != LANE_LATER && op->progress != PROGRESS_FETCHING)
		times = 0;
	return is_stalled_for(op, (int64_t)TURN_MS << (times < 10 ? 2 * times : 20));
}

void ops_end_turns(struct tracker *tracker)
{
	unsigned n_preempted = 0; /* Limited in the later lane, where few pins may be waiting. */

	list_each_entry (struct op, op, &tracker->ops.running, link) { /* oldest first */
		if (!op_is_stalled_pin(op) || !has_had_turn(op))
			continue;
		if (op->lane != LANE_LATER && !ops_lane_is_full(tracker, LANE_LATER)) {
			op->lane = LANE_LATER;
		} else if (ops_lane_is_full(tracker, op->lane) &&
			   (op->lane != LANE_LATER || n_preempted++ < tracker->ops.slots)) {
			interrupt_call(op, INTERRUPT_PREEMPT);
		}
	}
}

static void restart_if_fetching(struct op *op)
{
	if (op->state == OP_PINNING && op->call && op->interrupt == INTERRUPT_NONE)
		interrupt_call(op, INTERRUPT_RESTART);
}

void ops_restart_fetches(struct tracker *tracker)
{
	list_each_entry (struct op, op, &tracker->ops.running, link)
		restart_if_fetching(op);
}

void tracker_restart_fetch(struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (struct op, op, &tracker->ops.running, link)
		if (cid_equal(&op->cid, cid))
			restart_if_fetching(op);
}

void tracker_note_awaited(struct tracker *tracker, const struct cid *cids, size_t n)
{
	struct tracker_awaited *awaited = &tracker->ops.awaited;
	const int64_t now = clock_mono_ms();

	pthread_mutex_lock(&tracker->lock);
	if (awaited->n == 0 || now >= awaited->until_ms)
		awaited->since_ms = now;
	awaited->until_ms = now + AWAITED_MS;
	for (awaited->n = 0; awaited->n < n && awaited->n < TRACKER_AWAITED_MAX; awaited->n++)
		cid_copy(&awaited->cids[awaited->n], &cids[awaited->n]);
	pthread_mutex_unlock(&tracker->lock);
}

size_t tracker_stalled_pins(struct tracker *tracker, int64_t ms, size_t skip, struct cid *ret,
			    size_t max)
{
	const int64_t now = clock_mono_ms();
	size_t n = 0;

	list_each_entry (const struct op, op, &tracker->ops.running, link) {
		if (op->state != OP_PINNING || now - op->progress_ms < ms)
			continue;
		if (skip > 0)
			skip--;
		else if (n < max)
			cid_copy(&ret[n++], &op->cid);
	}
	pthread_mutex_lock(&tracker->lock);
	if (now < tracker->ops.awaited.until_ms && now - tracker->ops.awaited.since_ms >= ms)
		for (size_t i = skip; i < tracker->ops.awaited.n && n < max; i++)
			cid_copy(&ret[n++], &tracker->ops.awaited.cids[i]);
	pthread_mutex_unlock(&tracker->lock);
	return n;
}
