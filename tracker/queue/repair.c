#include "tracker/queue/repair.h"

#include <errno.h>
#include <stdlib.h>

#include "store/remote_damage.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define STALL_MS 5000     /* A walk that gets nothing for this time asks the members. */
#define NEXT_STALL_MS 50  /* This time applies instead after an answer with unavailable blocks. */
#define ROWS_AT_ONCE 1000 /* The versions that one search passes, so that other work can run. */

/* ---- questions to the members ---- */

struct question {
	struct block_question asked;
	struct tracker *tracker;
	uint64_t serial;
	struct cid blocks[TRACKER_QUESTION_MAX];
};

/* Returns the running walk of @op, or NULL. */
static struct kubo_call *walk_of(const struct op *op)
{
	if (op->state == OP_VERIFYING)
		return op->check.call;
	return op->state == OP_PINNING && op->holes.is_walking ? op->call : NULL;
}

static void on_answer(struct block_question *asked)
{
	struct question *question = container_of(asked, struct question, asked);
	struct tracker *tracker = question->tracker;
	struct op *op = ops_find(tracker, false, question->serial);
	struct block_marks unavailable = { .n = 0 };

	for (size_t i = 0; i < asked->n; i++)
		if (asked->is_unavailable[i])
			block_marks_insert(&unavailable, &asked->blocks[i]);
	if (op && op->holes.question == asked) {
		op->holes.question = NULL;
		op->holes.was_denied = unavailable.n > 0;
		op->holes.answered_ms = clock_mono_ms();
		if (walk_of(op))
			kubo_walk_give_up(walk_of(op), &unavailable);
		runtime_schedule_in(tracker, 2 * NEXT_STALL_MS);
	}
	block_marks_deinit(&unavailable);
	free(question);
	runtime_unref(tracker);
}

static void ask_if_stalled(struct op *op)
{
	const struct tracker_events *events = &op->tracker->opt.events;
	const int64_t stall_ms = op->holes.was_denied ? NEXT_STALL_MS : STALL_MS;
	const bool asks =
	    op->holes.passing == PASSES_DENIED || op->holes.passing == PASSES_DENIED_OR_LATE;
	struct kubo_walk_state state;
	struct question *question;

	if (!asks || op->holes.question || op->is_obsolete || !walk_of(op) ||
	    !events->ask_for_blocks || clock_mono_ms() < op->holes.answered_ms + stall_ms)
		return;
	kubo_walk_state(walk_of(op), &state);
	question = state.waited_ms >= stall_ms ? malloc(sizeof(*question)) : NULL;
	if (!question)
		return;
	question->tracker = op->tracker;
	question->serial = op->serial;
	question->asked = (struct block_question){
		.blocks = question->blocks,
		.n = kubo_walk_list_awaited(walk_of(op), question->blocks, TRACKER_QUESTION_MAX),
		.done = on_answer,
	};
	op->holes.answered_ms = clock_mono_ms();
	if (question->asked.n == 0 || !events->ask_for_blocks(events->arg, &question->asked)) {
		free(question);
		return;
	}
	op->holes.question = &question->asked;
	runtime_ref(op->tracker);
}

/* ---- the history ---- */

static void on_checked(struct recheck *recheck, enum recheck_result result)
{
	runtime_schedule(container_of(recheck, struct tracker, repair.recheck));
}

/* Starts the check of @cid if it needs one. Returns false if the search has to wait for it. */
static bool consider(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid,
		     const struct keep_place *place)
{
	struct tracker_repair *repair = &tracker->repair;
	struct check_record record;
	struct partial_copy copy;
	const bool is_partial = partial_read(txn, cid, &copy);

	checks_get(txn, cid, &record);
	if (is_partial ? (record.is_gone || holes_are_current(txn, &copy)) && !repair->retries
		       : record.is_gone || record.damaged_ns == 0)
		return true;
	if (keep_stored_reasons(tracker, txn, cid) & KEEP_FOR_PINSET)
		return true;
	if (claims_block(tracker, WORK_HISTORY_RECHECK, cid))
		return false;
	recheck_prepare_history(tracker, txn, &repair->recheck, cid, &repair->place, place, 0);
	if (repair->retries)
		repair->recheck.check.known_holes = &tracker->partials.lost;
	repair->recheck.done = on_checked;
	recheck_start(tracker, &repair->recheck);
	return true;
}

static void search(struct tracker *tracker, const struct store_txn *txn)
{
	struct tracker_repair *repair = &tracker->repair;
	struct cid cid;

	for (int i = 0; repair->is_searching && !repair->recheck.is_running; i++) {
		struct keep_place place = repair->place;

		if (i == ROWS_AT_ONCE) {
			runtime_schedule_in(tracker, 1);
			return;
		}
		if (keep_next(txn, repair->list, &place, &cid) < 0) {
			repair->is_searching = repair->list++ != KEEP_LIST_PARTS;
			place = (struct keep_place){ .serial = 0 };
		} else if (cid_defined(&cid) && !consider(tracker, txn, &cid, &place)) {
			return;
		}
		repair->place = place;
	}
}

/* Returns whether an attempt is reading a whole folder, which will be a base for its history. */
static bool awaits_base(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.all, item)
		if (op->folder != 0 && op->damaged_ns != 0 && op->state != OP_PINNING)
			return true;
	return false;
}

/* ---- retries ---- */

/* Kubo continues to wait for a block that it has imported, so a stalled fetch begins again. Any
 * other attempt may have passed the hole already, and is repeated if it fails. */
static void retry(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;
	struct op *op;

	if (pinset_find(txn, cid, &row) < 0 || status_get(txn, row.serial, &status) < 0)
		return;
	op = ops_find(tracker, false, row.serial);
	if (op)
		op->holes.is_repeated = true;
	if (op && op_is_stalled_pin(op) && op->is_retry)
		tracker_restart_fetch(tracker, cid);
	if (status.status == STATUS_PIN_ERROR || (!op && pin_state_is_handover(&status)))
		tracker_recover(tracker, cid);
}

/* Makes the next search of the history also check the copies without new damage. */
static void retry_history(struct tracker *tracker)
{
	tracker->repair.retries_next = true;
	due_set(tracker, DUE_HISTORY);
}

static void retry_filled(struct tracker *tracker)
{
	const struct cid *cid = &tracker->due.filled;
	struct store_txn *txn;

	if (!cid_defined(cid) || store_read(tracker->opt.store, &txn) < 0)
		return;
	if (!(keep_stored_reasons(tracker, txn, cid) & KEEP_FOR_PINSET))
		retry_history(tracker);
	retry(tracker, txn, cid);
	due_set_filled(tracker, NULL);
	store_read_end(txn);
}

static void retry_remote_damage(struct tracker *tracker, const struct store_txn *txn,
				const struct cid *cid)
{
	struct partial_copy own;
	struct status_row status;
	const struct op *op;
	struct pin_row row;

	if (partial_read(txn, cid, &own) || pinset_find(txn, cid, &row) < 0 ||
	    pinset_decode(&row, &tracker->pin, NULL) < 0 || verified_is_version(&tracker->pin) ||
	    status_get(txn, row.serial, &status) < 0)
		return;
	op = ops_find(tracker, false, row.serial);
	if (op && !op->holes.has_remote_damage)
		tracker_restart_fetch(tracker, cid);
	if (status.status == STATUS_PIN_ERROR)
		tracker_recover(tracker, cid);
}

void tracker_note_remote_damage(struct tracker *tracker)
{
	struct damage_report_copy copy;
	struct store_txn *txn;

	if (tracker->closing || !partial_may_copy(tracker) ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	for (struct damage_report rest = remote_damage_get(txn);
	     damage_report_next_copy(&rest, &copy);)
		if (copy.has_root)
			retry_remote_damage(tracker, txn, &copy.cid);
	store_read_end(txn);
}

/* ---- starting the work ---- */

void repair_continue(struct tracker *tracker)
{
	struct tracker_repair *repair = &tracker->repair;
	struct store_txn *txn;

	if (tracker->closing)
		return;
	list_each_entry (struct op, op, &tracker->ops.running, link)
		ask_if_stalled(op);
	retry_filled(tracker);
	if (!repair->is_searching && due_clear(tracker, DUE_HISTORY)) {
		repair->is_searching = true;
		repair->list = KEEP_LIST_LAST_VERSIONS;
		repair->retries = repair->retries_next;
		repair->retries_next = false;
	}
	if (!repair->is_searching || repair->recheck.is_running ||
	    !gate_is_open(tracker, JOB_REPAIR) || awaits_base(tracker) ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	search(tracker, txn);
	store_read_end(txn);
}

void repair_tick(struct tracker *tracker)
{
	struct partial_copy copy = { .n_holes = 0 };
	struct store_txn *txn;

	if (!due_has(tracker, DUE_HOLE_RETRIES) || !tracker->monitor.known.up ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	due_clear(tracker, DUE_HOLE_RETRIES);
	while (holes_next_copy(txn, &copy.cid, &copy) == 0) {
		retry_history(tracker);
		retry(tracker, txn, &copy.cid);
	}
	store_read_end(txn);
}
