#include "tracker/queue/queue.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/sync_failure.h"
#include "store/remote_damage.h"
#include "tracker/tracker_internal.h"
#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define UNCOMMITTED_MAX 500 /* No operation starts while this many results await their commit. */
/* The numbers of entries that one pass visits, so that other work can run in between. */
#define UNPINS_AT_ONCE 256
#define CHECKS_AT_ONCE 256
/* The search for first attempts pauses for PAUSE_MS, plus PAUSE_SHARE times its own duration. */
#define PAUSE_MS 500
#define PAUSE_SHARE 20
#define RESEND_S 30 /* The log sends the lost blocks of a new version again within this time. */
#define CLOCK_SET_MS 2000 /* A clock that was set back by less only delays retries slightly. */

void queue_init(struct tracker *tracker)
{
	struct tracker_queue *queue = &tracker->queue;

	backlogs_init(&queue->backlogs);
	queue->clock_ahead_ms = clock_now_ns() / NS_PER_MS - clock_mono_ms();
	queue->local[1].rank = RANK_LATE;
	for (unsigned i = 0; i < ARRAY_LEN(queue->retries); i++)
		queue->retries[i].rank = i < 2 ? RANK_FAILED : RANK_FAILED | RANK_LATE;
}

void queue_deinit(struct tracker *tracker)
{
	backlogs_deinit(&tracker->queue.backlogs);
}

/* Returns whether another operation can start in @lane. */
static bool can_start(const struct tracker *tracker, enum lane lane)
{
	return gate_is_open(tracker, JOB_OPERATION) && !repo_space_is_unknown(tracker) &&
	       tracker->ops.n_uncommitted < UNCOMMITTED_MAX && !ops_lane_is_full(tracker, lane);
}

/* ---- pins ---- */

/* Produces the result of a pin that requires nothing of this peer's Kubo. */
static void finish_without_call(struct tracker *tracker, const struct pin_row *row, enum want want)
{
	struct op *op = op_new(tracker, OP_PIN, row->serial, row->cid, row->cid_len);

	if (!op)
		return;
	op->want = want;
	if (want == WANT_NOTHING)
		op_finish(op, STATUS_PIN_ERROR, "could not read the pin from the store");
	else
		op_finish(op, want == WANT_SHARDED ? STATUS_SHARDED : STATUS_REMOTE, NULL);
}

static enum op_passing passing_of(const struct op *op, const struct version_info *version,
				  bool is_automatic)
{
	if (op->holes.is_partial)
		return is_automatic ? PASSES_LATE : PASSES_DENIED_OR_LATE;
	if (op->holes.has_remote_damage && partial_may_copy(op->tracker))
		return PASSES_DENIED_OR_LATE;
	if (op->folder == 0 || op->kind != OP_PIN)
		return PASSES_NONE;
	if (peerid_equal(&version->author, &op->tracker->opt.self) &&
	    version->stored <= clock_now_s() + RESEND_S &&
	    version->stored >= clock_now_s() - RESEND_S)
		return PASSES_DENIED;
	return PASSES_DENIED_OR_LATE;
}

/* Only a retry of a copy whose survey is up to date waits for accepted holes. For an earlier
 * version, that retry must have been requested, and skips the lost ones, since a folder has
 * hundreds of them. */
static void describe_holes(struct op *op, const struct store_txn *txn,
			   const struct version_info *version, const struct status_row *status,
			   const struct check_record *record)
{
	const bool is_version = op->folder != 0, is_automatic = status->status == STATUS_PIN_ERROR;
	struct tracker *tracker = op->tracker;
	struct op_holes *holes = &op->holes;
	struct partial_copy copy;

	holes->was_whole =
	    !record->is_gone && (record->checked_ns != 0 || record->has_lost_pin ||
				 (status_was_pinned(status) && !record->is_provisional &&
				  (!is_version || record->damaged_ns != 0)));
	if (tracker->pin.max_depth == PIN_DEPTH_DIRECT)
		return;
	holes->needs_fetch = partial_read(txn, &op->cid, &copy)
				 ? !partial_is_only_damaged(txn, &op->cid)
				 : record->is_provisional;
	holes->is_partial = copy.is_surveyed;
	holes->has_remote_damage =
	    !is_version && op->kind == OP_PIN && remote_damage_has_copy(txn, &op->cid);
	holes->passing = passing_of(op, version, is_automatic);
	if (partial_pinned_cid(&copy) == &copy.frame)
		cid_copy(&holes->frame, &copy.frame);
	if (is_version && (!verified_has_survey(tracker, txn, &copy) || status->attempts == 0 ||
			   (is_automatic && !op->is_present)))
		op->check.known_holes = &tracker->partials.accepted;
	else if (is_version && !op->is_present)
		op->check.known_holes = &tracker->partials.lost;
}

/* Creates the operation on the pin in @row, which must be decoded in tracker->pin. Returns NULL if
 * memory is short. */
static struct op *op_of_pin(struct tracker *tracker, const struct store_txn *txn, enum op_kind kind,
			    const struct pin_row *row, const struct status_row *status)
{
	struct op *op = op_new(tracker, kind, row->serial, row->cid, row->cid_len);
	const struct pin *pin = &tracker->pin;
	struct check_record record;
	struct version_info version;

	if (!op)
		return NULL;
	version_info_read(pin, &version);
	if (version_is_made(&version))
		op->folder = hash_short(pin->name.p, pin->name.n) | 1;
	op->is_of_files = version_is_of_files(&version) || version_has_any_keys(pin);
	op->is_present = !version_is_earlier(&version);
	op->proof = verified_proof(tracker, txn, row->serial, pin, status);
	checks_get(txn, &op->cid, &record);
	op->damaged_ns = record.damaged_ns;
	op->owns_pin = record.is_provisional;
	op->disk_epoch = sync_failure_epoch();
	op->attempts = status->attempts;
	describe_holes(op, txn, &version, status, &record);
	return op;
}

/* Returns whether Kubo may have lost its pin of a copy, and the restoration has yet to look at it.
 * An attempt would pin only a complete copy again. */
static bool awaits_restoration(const struct op *op, const struct store_txn *txn,
			       const struct status_row *status)
{
	struct check_record record;

	if (reconcile_has_surveyed(op->tracker) || !status_was_pinned(status))
		return false;
	checks_get(txn, &op->cid, &record);
	return !record.has_lost_pin && !record.is_gone;
}

/* What became of a pin whose turn it was. */
enum turn {
	TURN_USED,       /* Its operation has begun or exists already, or it needs none. */
	TURN_WAITS,      /* It waits for another operation. */
	TURN_IN_BACKLOG, /* It is an earlier version, which waits for its turn in a backlog. */
	TURN_BLOCKED,    /* Neither it nor the pins after it can start. */
};

/* Starts the pin @serial if it has the status @list. @backlog is the list from which it comes, or
 * NULL. */
static enum turn start_pin(struct tracker *tracker, const struct store_txn *txn, enum status list,
			   uint64_t serial, enum lane lane, struct backlog *backlog)
{
	enum turn turn = TURN_USED;
	struct status_row status;
	struct pin_row row;
	enum want want;
	struct op *op;

	if (ops_find(tracker, false, serial) || pin_state_read(txn, serial, &row, &status) < 0 ||
	    status.status != list || (backlog && status.rank >= RANK_FAILED))
		return TURN_USED;
	want = pin_state_want(tracker, &row, &tracker->pin);
	if (!want_is_here(want)) {
		finish_without_call(tracker, &row, want);
		return TURN_USED;
	}
	if (!tracker->monitor.known.up || (status.rank > 0 && !reconcile_has_surveyed(tracker)))
		return TURN_BLOCKED;
	op = op_of_pin(tracker, txn, OP_PIN, &row, &status);
	if (!op)
		return TURN_BLOCKED;
	op->want = want;
	op->lane = lane;
	op->is_retry = status.status == STATUS_PIN_ERROR;
	admission_describe(op, &tracker->pin);
	if (!backlog && op->folder != 0 && !op->is_present && op->proof == PROOF_NONE &&
	    status.rank < RANK_FAILED &&
	    backlogs_add(&tracker->queue.backlogs, txn, op->folder, serial, &tracker->pin))
		turn = TURN_IN_BACKLOG;
	/* If the CID is being unpinned, the end of the unpin schedules the pin. */
	else if (claims_block(tracker, WORK_PIN_OR_UNPIN, &op->cid) || admission_must_wait(op) ||
		 awaits_restoration(op, txn, &status) ||
		 (op->proof == PROOF_NONE && ops_folder_is_busy(op, false)))
		turn = TURN_WAITS;
	if (turn != TURN_USED) {
		op_free(op);
		return turn;
	}
	if (backlog) {
		cid_copy(&op->neighbour, &backlog->last);
		cid_copy(&backlog->last, &op->cid);
	}
	attempt_start(op);
	return TURN_USED;
}

/* Starts first attempts from both ends of the queue in turns, so that the newest pin does not wait
 * for all others, nor the oldest. */
static void start_first(struct tracker *tracker, const struct store_txn *txn, uint8_t rank)
{
	struct tracker_queue *queue = &tracker->queue;
	struct status_place oldest = { .rank = rank };
	struct status_place newest = { .rank = rank, .serial = UINT64_MAX };
	const int64_t began_ms = clock_mono_ms();
	unsigned n_in_backlog = 0, n_waiting = 0;

	if ((queue->backlogs.n > 0 && began_ms < queue->paused_until_ms[rank]) ||
	    !can_start(tracker, LANE_FIRST))
		return;
	for (;;) {
		struct status_place *place = queue->oldest_next ? &oldest : &newest;
		enum turn turn;
		int r;

		r = queue->oldest_next ? status_next(txn, STATUS_PIN_QUEUED, place)
				       : status_before(txn, STATUS_PIN_QUEUED, place);
		queue->oldest_next = !queue->oldest_next;
		if (r < 0 || place->rank != rank || oldest.serial > newest.serial)
			break;
		/* Hundreds of pins can have an operation, and they change nothing in the lane. */
		if (ops_find(tracker, false, place->serial))
			continue;
		turn = start_pin(tracker, txn, STATUS_PIN_QUEUED, place->serial, LANE_FIRST, NULL);
		if (turn == TURN_BLOCKED || !can_start(tracker, LANE_FIRST))
			return;
		n_in_backlog += turn == TURN_IN_BACKLOG;
		n_waiting += turn == TURN_WAITS;
	}
	if (n_in_backlog > 0 && n_waiting == 0)
		queue->paused_until_ms[rank] =
		    clock_mono_ms() + PAUSE_MS + PAUSE_SHARE * (clock_mono_ms() - began_ms);
}

static void start_backlogs(struct tracker *tracker, const struct store_txn *txn)
{
	struct backlogs *backlogs = &tracker->queue.backlogs;

	list_each_entry_safe (struct backlog, backlog, &backlogs->all, link) {
		while (backlog->next < backlog->n && can_start(tracker, LANE_FIRST) &&
		       start_pin(tracker, txn, STATUS_PIN_QUEUED, backlog->serials[backlog->next],
				 LANE_FIRST, backlog) == TURN_USED)
			backlog->next++;
		if (backlog->next < backlog->n)
			continue;
		backlogs_remove(backlogs, backlog);
		if (backlogs->n == 0)
			runtime_schedule(tracker); /* Other versions may have been left out. */
	}
}

/* Starts the pins of a list after @place while the lane has slots. Returns true at the
 * list's end. */
static bool start_list(struct tracker *tracker, const struct store_txn *txn, enum status list,
		       struct status_place *place, enum lane lane)
{
	while (can_start(tracker, lane)) {
		struct status_place next = *place;

		if (status_next(txn, list, &next) < 0 || next.rank > place->rank)
			return true;
		if (start_pin(tracker, txn, list, next.serial, lane, NULL) == TURN_BLOCKED)
			return false;
		*place = next;
	}
	return false;
}

void tracker_pin_put(struct tracker *tracker, uint64_t serial)
{
	struct op *op = ops_find(tracker, false, serial);
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	enum want want;

	for (unsigned i = 0; i < ARRAY_LEN(tracker->queue.local);
	     i++) /* Kubo may have the content now */
		if (tracker->queue.local[i].serial >= serial)
			tracker->queue.local[i].serial = serial - 1;
	runtime_schedule(tracker);
	if (store_read(tracker->opt.store, &txn) < 0)
		return;
	if (pin_state_read(txn, serial, &row, &status) < 0)
		goto out;
	want = pin_state_want(tracker, &row, &tracker->pin);
	if (status.was_pinned || !want_is_here(want) || !version_pin_is_earlier(&tracker->pin))
		memset(tracker->queue.paused_until_ms, 0, sizeof(tracker->queue.paused_until_ms));
	if (op && op_is_running(op) && want != op->want)
		op_cancel(op);
	/* Other pins wait for their turn while Kubo is available. But this peer must not be stopped
	 * while it has copies that others need, so they are shown at once. */
	if (op || status.status != STATUS_PIN_QUEUED || !tracker->monitor.known.asked ||
	    want_is_here(want) || (tracker->monitor.known.up && !status.was_pinned))
		goto out;
	if (tracker->ops.n_uncommitted < 2 * UNCOMMITTED_MAX)
		finish_without_call(tracker, &row, want);
	else
		reconcile_request(tracker);
out:
	store_read_end(txn);
}

/* ---- checks of handover copies ---- */

void queue_check_handover(struct tracker *tracker, const struct store_txn *txn,
			  const struct pin_row *row, const struct status_row *status)
{
	const enum want want = pin_state_want(tracker, row, &tracker->pin);
	struct op *op = want == WANT_NOTHING || ops_find(tracker, false, row->serial)
			    ? NULL
			    : op_of_pin(tracker, txn, OP_HANDOVER, row, status);

	if (!op)
		return; /* if memory is short, the next round finds the copy */
	op->want = want;
	op->is_declined = pin_state_is_declined(tracker, &tracker->pin, true);
	op->is_direct_copy = tracker->pin.max_depth == PIN_DEPTH_DIRECT;
	op->lane = op->attempts > 0 ? LANE_LATER : LANE_LOCAL;
	if (claims_block(tracker, WORK_HANDOVER, &op->cid) ||
	    (op->proof == PROOF_NONE && ops_folder_is_busy(op, false)))
		op_free(op);
	else
		attempt_start(op);
}

/* Starts the check of a copy if it is due. Returns false if its lane has no slot. */
static bool begin_check(struct tracker *tracker, const struct store_txn *txn, uint64_t serial)
{
	int64_t now = clock_now_ns();
	struct status_row status;
	struct pin_row row;

	if (pin_state_read(txn, serial, &row, &status) < 0 || !pin_state_is_handover(&status) ||
	    ops_find(tracker, false, serial))
		return true;
	if (status.attempts > 0 && status.since_ns <= now &&
	    status.since_ns + pin_state_retry_delay_s(tracker, status.attempts) * NS_PER_S > now)
		return true;
	if (!can_start(tracker, status.attempts > 0 ? LANE_LATER : LANE_LOCAL))
		return false;
	queue_check_handover(tracker, txn, &row, &status);
	return true;
}

static void start_checks(struct tracker *tracker, const struct store_txn *txn)
{
	uint64_t serial;

	for (int n = 0; pin_state_next_unchecked(txn, tracker->queue.checked_after, &serial) == 0;
	     n++) {
		if (n == CHECKS_AT_ONCE) {
			runtime_schedule(tracker);
			return;
		}
		if (!begin_check(tracker, txn, serial))
			return;
		tracker->queue.checked_after = serial;
	}
}

/* ---- unpins ---- */

/* With any other reason to keep its CID, an entry of the unpin queue waits. */
#define ENDS_ENTRY (KEEP_ALLOCATED | KEEP_FOR_HISTORY | KEEP_EXCEPT_FOR_DIRECT_PIN)

/* Unpins the CID of @row, or only removes the entry, as the @reasons to keep the CID demand. */
static void start_unpin(struct tracker *tracker, const struct store_txn *txn,
			const struct unpin_row *row, unsigned reasons)
{
	struct status_row status;
	struct pin_row pin;
	const bool has_pin = pinset_find(txn, &row->cid, &pin) == 0;
	struct op *op;

	/* The pin became remote before this unpin was known, so its state is decided again. */
	if ((reasons & (KEEP_HANDOVER | KEEP_POSSIBLE_COPY)) && has_pin &&
	    status_get(txn, pin.serial, &status) == 0 && status.status == STATUS_REMOTE)
		tracker_recover(tracker, &row->cid);
	if (reasons & ~ENDS_ENTRY)
		return;
	if ((reasons & KEEP_ALLOCATED) && unpin_is_temporary(row) &&
	    tracker_pin_is_untried(txn, &row->cid))
		return; /* An earlier process has left this upload to the pin's attempt. */
	op = op_new(tracker, OP_UNPIN, row->sequence, row->cid.bytes, row->cid.len);
	if (!op)
		return;
	op->want = has_pin ? pin_state_want(tracker, &pin, &tracker->pin) : WANT_NOTHING;
	if (reasons & ~KEEP_EXCEPT_FOR_DIRECT_PIN) {
		op->is_postponed = !(reasons & KEEP_ALLOCATED);
		op_finish(op, STATUS_UNPINNED, NULL);
		return;
	}
	op->requeues_pin = op->want == WANT_DIRECT;
	ops_drop_base(tracker, &op->cid);
	recheck_cancel(tracker, &op->cid);
	runtime_publish(tracker, &op->cid, 0, STATUS_UNPINNING, NULL);
	attempt_start(op);
}

/* A due time that is farther away than any delay comes from a clock that was ahead. */
static bool is_due(const struct tracker *tracker, const struct unpin_row *row, int64_t now_ns)
{
	int64_t delay_s = pin_state_retry_delay_s(tracker, row->attempts);

	if (delay_s < TRACKER_RETRY_MIN_S)
		delay_s = TRACKER_RETRY_MIN_S;
	return unpin_is_temporary(row) || row->due_ns <= now_ns ||
	       row->due_ns > now_ns + delay_s * NS_PER_S;
}

static void start_unpins(struct tracker *tracker, const struct store_txn *txn)
{
	const int64_t now = clock_now_ns();
	struct unpin_row row;
	unsigned reasons;
	bool due;

	for (unsigned n = 0; can_start(tracker, LANE_LOCAL); n++) {
		if (n == UNPINS_AT_ONCE) {
			runtime_schedule(tracker);
			return;
		}
		if (unpin_next(txn, tracker->queue.unpin_after, &row) < 0)
			return;
		due = is_due(tracker, &row, now);
		if (!due && row.attempts == 0) {
			/* This pin was just removed, as were the pins of later entries. */
			runtime_schedule_in(tracker, (row.due_ns - now) / NS_PER_MS + 1);
			return;
		}
		reasons = due ? keep_reasons_of_unpin(tracker, txn, &row) : 0;
		if (reasons & KEEP_BEHIND && row.sequence < tracker->keep.first_sequence) {
			/* Only the entries of an earlier process wait until a member is heard. */
			tracker->queue.unpin_after = tracker->keep.first_sequence - 1;
			continue;
		}
		if (reasons & KEEP_BEHIND)
			return; /* Later entries wait too, and the next tick tries again. */
		tracker->queue.unpin_after = row.sequence;
		if (due && !(reasons & KEEP_TEMPORARY) && !ops_find(tracker, true, row.sequence) &&
		    !claims_block(tracker, WORK_PIN_OR_UNPIN, &row.cid))
			start_unpin(tracker, txn, &row, reasons);
	}
}

/* ---- the order of all work ---- */

/* Each rank has a list of queued pins and one of failed pins. The two take turns in going first, so
 * that thousands of preempted pins do not delay the healing of a damaged copy. At the end of a
 * list, the turns of its pins begin again. */
static void start_retries(struct tracker *tracker, const struct store_txn *txn)
{
	struct tracker_queue *queue = &tracker->queue;

	if (!can_start(tracker, LANE_LATER))
		return;
	for (unsigned i = 0; i < ARRAY_LEN(queue->retries); i++) {
		const unsigned list = i ^ queue->failed_next;

		if (start_list(tracker, txn, list % 2 ? STATUS_PIN_ERROR : STATUS_PIN_QUEUED,
			       &queue->retries[list], LANE_LATER))
			queue->retries[list].serial = 0;
	}
	queue->failed_next = !queue->failed_next;
}

void queue_start_next(struct tracker *tracker)
{
	struct tracker_queue *queue = &tracker->queue;
	struct store_txn *txn;

	assert(tracker->ops.slots > 0);
	if (tracker->closing || store_read(tracker->opt.store, &txn) < 0)
		return; /* the next tick tries again */
	if (tracker->monitor.known.up && !tracker_unpin_refusal(tracker))
		start_unpins(tracker, txn);
	if (tracker->monitor.known.up && reconcile_has_surveyed(tracker))
		start_checks(tracker, txn);
	start_first(tracker, txn, 0);
	start_first(tracker, txn, RANK_LATE);
	for (unsigned i = 0; i < ARRAY_LEN(queue->local) && ops_wait_for_content(tracker); i++)
		start_list(tracker, txn, STATUS_PIN_QUEUED, &queue->local[i], LANE_LOCAL);
	start_retries(tracker, txn);
	start_backlogs(tracker, txn);
	store_read_end(txn);
}

/* ---- retries whose time has come ---- */

static void submit_due(struct tracker *tracker);

/* Returns the number of retries that it has made due, or -errno. Writer's thread. */
static int requeue_due(struct store_txn *txn, struct store_batch *batch)
{
	const struct tracker *tracker = container_of(batch, struct tracker, queue.due);
	int64_t second = 0, now = clock_now_s();
	uint64_t serial = 0;
	int n = 0;

	while (n < TRACKER_PAGE) {
		int r = due_next(txn, DUE_RETRY, &second, &serial);

		if (r == -ENOENT || (r == 0 && second > now))
			break;
		if (r == 0)
			r = pin_state_retry(txn, tracker, serial);
		if (r < 0 && r != -ENOENT)
			return r;
		n += r == 0;
	}
	return n;
}

static void requeued(struct store_batch *batch, int status)
{
	struct tracker *tracker = container_of(batch, struct tracker, queue.due);

	tracker->queue.due_busy = false;
	if (status > 0 && !tracker->closing) {
		runtime_schedule(tracker);
		submit_due(tracker);
	}
	runtime_unref(tracker);
}

/* Only reads, because even an empty write transaction changes lock.mdb. */
static bool is_retry_due(struct tracker *tracker)
{
	const int64_t now = clock_now_s();
	struct store_txn *txn;
	int64_t second = 0;
	uint64_t serial = 0;
	int r = store_read(tracker->opt.store, &txn);

	if (r < 0)
		return false;
	r = due_next(txn, DUE_RETRY, &second, &serial);
	store_read_end(txn);
	if (r == 0 && second <= now + PACE_REST_MS / 1000)
		pace_note_work(tracker->opt.pace);
	return r == 0 && second <= now;
}

static void submit_due(struct tracker *tracker)
{
	struct tracker_queue *queue = &tracker->queue;
	int64_t ahead_ms = clock_now_ns() / NS_PER_MS - clock_mono_ms();
	int64_t back_ms = queue->clock_ahead_ms - ahead_ms;

	/* The times of the next attempts are by the wall clock. If it was set back, they are too
	 * far in the future, so all pins in error are due. */
	queue->clock_ahead_ms = ahead_ms;
	if (back_ms >= CLOCK_SET_MS) {
		log_info("the clock was set back by %lld s: retrying all pins in error now",
			 (long long)back_ms / 1000);
		tracker_reconcile(tracker);
	}
	if (queue->due_busy || !tracker->monitor.known.up || !is_retry_due(tracker))
		return;
	queue->due_busy = true;
	queue->due.fn = requeue_due;
	queue->due.done = requeued;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &queue->due);
}

void queue_tick(struct tracker *tracker)
{
	tracker->queue.unpin_after = tracker->queue.checked_after = 0;
	submit_due(tracker);
}

/* ---- retries on request ---- */

static int recover_cid(struct store_txn *txn, struct store_batch *batch)
{
	struct tracker_recovery *recovery = container_of(batch, struct tracker_recovery, batch);
	struct status_row status;
	struct unpin_row unpin;
	struct pin_row pin;
	int r = pinset_find(txn, &recovery->cid, &pin);

	recovery->queued = recovery->pinned = 0;
	recovery->unpins = false;
	if (r == 0) {
		r = status_get(txn, pin.serial, &status);
		if (r < 0)
			return r;
		if (status.status == STATUS_PINNED)
			recovery->pinned = pin.serial;
		else if (recovery->any || status.status == STATUS_PIN_ERROR ||
			 status.status == STATUS_UNEXPECTEDLY_UNPINNED ||
			 (status.status == STATUS_PIN_QUEUED && (status.rank & RANK_FAILED)))
			recovery->queued = pin.serial;
		return recovery->queued
			   ? pin_state_requeue(txn, recovery->tracker, pin.serial, REQUEUE_FIRST)
			   : 0;
	}
	if (r == -ENOENT)
		r = unpin_find(txn, &recovery->cid, &unpin);
	if (r < 0 || !unpin.error[0])
		return r == -ENOENT ? 0 : r;
	recovery->unpins = true;
	unpin.due_ns = unpin.since_ns = clock_now_ns();
	unpin.error[0] = '\0';
	return unpin_put(txn, &unpin);
}

/* Compares a pin that is stored as pinned with Kubo. */
static void check_pinned(struct tracker *tracker, uint64_t serial)
{
	struct store_txn *txn;
	struct pin_row row;
	struct op *op = NULL;

	if (!tracker->monitor.known.up || ops_find(tracker, false, serial) ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	if (pinset_row(txn, serial, &row) == 0)
		op = op_new(tracker, OP_CHECK, serial, row.cid, row.cid_len);
	if (op) {
		op->want = pin_state_want(tracker, &row, &tracker->pin);
		attempt_start(op);
	}
	store_read_end(txn);
}

static void recovered(struct store_batch *batch, int status)
{
	struct tracker_recovery *recovery = container_of(batch, struct tracker_recovery, batch);
	struct tracker *tracker = recovery->tracker;

	if (status >= 0 && !tracker->closing) {
		if (recovery->queued) {
			results_publish(tracker, &recovery->queued, 1);
			tracker_pin_put(tracker, recovery->queued);
		}
		if (recovery->pinned)
			check_pinned(tracker, recovery->pinned);
		if (recovery->unpins)
			runtime_publish(tracker, &recovery->cid, 0, STATUS_UNPIN_QUEUED, NULL);
		runtime_schedule(tracker);
	}
	recovery->done(recovery, status);
	runtime_unref(tracker);
}

int tracker_recover_cid(struct tracker *tracker, const struct cid *cid,
			struct tracker_recovery *recovery)
{
	if (tracker->closing)
		return -ECANCELED;
	recovery->tracker = tracker;
	cid_copy(&recovery->cid, cid);
	recovery->batch.fn = recover_cid;
	recovery->batch.done = recovered;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &recovery->batch);
	return 0;
}

static void forget_recovery(struct tracker_recovery *recovery, int status)
{
	if (status < 0)
		log_err("could not requeue a pin: %s", strerror(-status));
	free(recovery);
}

void tracker_recover(struct tracker *tracker, const struct cid *cid)
{
	struct tracker_recovery *recovery = calloc(1, sizeof(*recovery));

	if (!recovery) {
		log_err("could not requeue a pin: out of memory");
		return;
	}
	recovery->done = forget_recovery;
	recovery->any = true;
	/* During a call, only a failed pin is queued, so that it is shown as pinning. */
	list_each_entry (struct op, op, &tracker->ops.running, link)
		if (op->kind != OP_UNPIN && cid_equal(&op->cid, cid))
			recovery->any = false;
	if (tracker_recover_cid(tracker, cid, recovery) < 0) /* closing */
		free(recovery);
}
