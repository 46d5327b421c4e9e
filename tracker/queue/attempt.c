#include "tracker/queue/attempt.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/sync_failure.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"
#include "util/program.h"

/* Without space, only this many attempts check whether Kubo has all of the content, since the check
 * reads the content. */
#define LOCAL_ATTEMPTS 3
#define WAITING_MS 4000 /* A pin without progress for this time waits for content. */
#define SIZE_TIMEOUT_MS 2000

/* ---- content that is not found ---- */

/* Returns whether the public network could have the content. That of files/ comes from members. */
static bool may_be_outside(const struct op *op)
{
	return op->kind == OP_PIN && !op->is_of_files;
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

	if (op->holes.has_remote_damage && op->holes.passing == PASSES_NONE)
		err_set(e, -ETIMEDOUT,
			"context canceled: content not found within %lld s; another peer has lost "
			"blocks of this pin, and this Kubo takes only a whole copy. Bring back "
			"what status/damaged lists on that peer, as with archive/heal. Otherwise "
			"copy the readable files into files/, and remove this pin",
			waited_s);
	else if (events->is_private && events->is_private(events->arg) && may_be_outside(op))
		err_set(e, -ETIMEDOUT,
			"content not found within %lld s; the cluster is private, so Kubo fetches "
			"nothing from other nodes, not even from origins. Add the content to the "
			"Kubo of a peer. To open the cluster to the public IPFS network, which "
			"lets anyone read all files and pins, run on every machine: %s",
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
	bool was_pinning = op->has_tried_pin;

	if (result == STATUS_PINNED)
		reconcile_note_pinned(tracker, op->want, &op->cid);
	/* No result will record that the fetch was interrupted. */
	if (tracker->closing && op->has_tried_pin)
		verified_doubt_soon(tracker, &op->cid);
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
	bool was_pinning = op->has_tried_pin;

	runtime_ref(tracker);
	snprintf(op->error, sizeof(op->error), "%s", why->msg);
	op_move(op, OP_UNANSWERED);
	kubo_monitor_suspect(tracker); /* This can free the operation. */
	if (was_pinning)
		runtime_publish_activity(tracker);
	runtime_unref(tracker);
}

/* A preempted pin has not had pin_timeout, so it has not failed. Its next turn is longer. */
static void end_turn(struct op *op, const struct err *why)
{
	op->attempts++;
	end_attempt(op, STATUS_PIN_QUEUED, why->msg);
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
	op->not_found =
	    op->state != OP_VERIFYING && (why.code == -ETIMEDOUT || why.code == -ENOENT);
	/* The timeout of a fetch means missing content, not that Kubo is slow. */
	if (!op->is_obsolete && op->state != OP_PINNING)
		ops_adapt_slots(op->tracker, status);
	if (!op->is_obsolete && (kubo_monitor_is_connection_error(status) || status == -ETIMEDOUT))
		end_unanswered(op, &why);
	else if (op->interrupt == INTERRUPT_PREEMPT && op->kind == OP_PIN && !op->is_retry)
		end_turn(op, &why);
	else
		end_attempt(op, op_failure_status(op), why.msg);
}

/* Fails with the error text that is in the operation already. */
static void fail_with_text(struct op *op)
{
	char error[STATUS_ERROR_MAX];

	memcpy(error, op->error, sizeof(error));
	end_attempt(op, STATUS_PIN_ERROR, error);
}

/* ---- the last steps: pinning, checking and unpinning ---- */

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
		end_attempt(op, op->may_have_pinned ? STATUS_PINNED : STATUS_UNDEFINED, NULL);
	} else if (status < 0 && op->room.limit == FETCH_STOPPED) {
		fail_with_text(op);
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

/* Like end_if_cancelled, but also fails the attempt if its call has failed. */
static bool end_if_failed(struct op *op, int status, const struct err *e)
{
	if (end_if_cancelled(op, status, e))
		return true;
	if (status < 0)
		fail_attempt(op, status, e);
	return status < 0;
}

static bool is_direct(const struct op *op)
{
	return op->want == WANT_DIRECT || op->is_direct_copy;
}

/* Returns how long a fetch may go without a block. */
static int64_t patience_of(const struct op *op)
{
	const int64_t timeout_ms = op->tracker->opt.kubo_config->pin_timeout_ms;

	if (op->is_local)
		return 0;
	return timeout_ms > 0 ? timeout_ms : INT32_MAX;
}

/* A pin that stays is checked by the next attempt. */
static void on_pin_withdrawn(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	op->may_have_pinned = op->owns_pin = status < 0;
	op->is_unpinned = status == 0 && !cid_defined(&op->holes.frame);
	if (!end_if_cancelled(op, 0, NULL))
		fail_with_text(op);
}

/* Fails an attempt whose walk has left bad blocks in op->check.result, or had no room to heal them.
 */
static void fail_incomplete(struct op *op, const struct err *e)
{
	copy_check_error(op->tracker, &op->check, e, op->error);
	/* The pin is withdrawn, or gives way to a frame. */
	subtrees_end_covers(&op->tracker->subtrees, &op->cid);
	op->holes.has_findings = op->check.result.n_bad > 0;
	op->holes.is_surveyed = op->state == OP_VERIFYING && copy_check_is_survey(&op->check) &&
				(!op->owns_pin || partial_may_frame(op->tracker, op->folder != 0));
	if (!op->owns_pin || op->holes.is_surveyed ||
	    keep_forbids_unpin(op->tracker, &op->cid, KEEP_EXCEPT_FOR_WITHDRAWAL) ||
	    kubo_pin_rm(op->tracker->opt.kubo, &op->cid, on_pin_withdrawn, op, &op->call) < 0)
		fail_with_text(op);
}

/* Ends an attempt whose base has turned out not to be there, so that the next one gets another. */
static void end_without_base(struct op *op)
{
	op->has_lost_base = cid_defined(&op->check.base.cid);
	end_attempt(op, STATUS_PIN_QUEUED, NULL);
}

static void end_for_bad_base(struct op *op, const struct err *e)
{
	recheck_report_base(op->tracker, &op->check.base, e);
	end_without_base(op);
}

static void on_checked(struct copy_check *check, int status, const struct err *e)
{
	struct op *op = container_of(check, struct op, check);

	if (end_if_cancelled(op, status, e))
		return;
	op->is_unsynced = check->has_failed_sync;
	op->is_verified = status == 0;
	if (status == 0)
		end_attempt(op, STATUS_PINNED, NULL);
	else if (status == -ESTALE)
		end_for_bad_base(op, e);
	else if ((status == -EIO && check->result.n_bad > 0) || status == -ENOSPC)
		fail_incomplete(op, e);
	else
		fail_attempt(op, status, e);
}

static void on_check_progress(void *check, const struct kubo_progress_report *report)
{
	op_note_transfer(container_of((struct copy_check *)check, struct op, check), report);
}

static void begin_reading(struct op *op)
{
	op->check_needs_slot = false;
	op->began_ms = clock_mono_ms();
	copy_check_read(&op->check);
}

static void on_check_synced(struct copy_check *check)
{
	struct op *op = container_of(check, struct op, check);

	op->check_needs_slot = true;
	runtime_schedule(op->tracker);
}

void attempt_continue_checks(struct tracker *tracker)
{
	struct check_slots slots_of[LANE_NR];

	for (enum lane lane = 0; lane < LANE_NR; lane++)
		slots_of[lane] = ops_check_slots(tracker, lane);
	list_each_entry_safe (struct op, op, &tracker->ops.running, link) { /* oldest first */
		struct check_slots *slots = &slots_of[op->lane];

		if (!op->check_needs_slot)
			continue;
		if (op->check.is_cancelled) {
			begin_reading(op);
		} else if (slots->n_free > 0) {
			slots->n_free--;
			begin_reading(op);
		} else if (slots->has_large_checks && !op->has_tried_pin &&
			   op->check.n_walks == 0) {
			end_attempt(op, STATUS_UNDEFINED, NULL); /* It has changed nothing yet. */
		}
	}
}

static void start_check(struct op *op)
{
	op_move(op, OP_VERIFYING);
	op->check.cid = &op->cid;
	if (op->folder != 0 && !op->check.base.is_partial &&
	    verified_is_old(op->tracker, &op->check.base))
		due_set(op->tracker, DUE_SCRUB_PASS);
	op->check.is_direct = is_direct(op);
	op->check.is_new_pin = op->may_have_pinned;
	op->check.is_framed = cid_defined(&op->holes.frame) && !op->may_have_pinned;
	op->check.has_root_pin = !op->check.is_framed;
	op->check.progress = on_check_progress;
	op->check.synced = on_check_synced;
	op->check.done = on_checked;
	copy_check_start(op->tracker, &op->check);
}

/* Records that Kubo's pin will prove nothing, before Kubo can make it. */
static void require_check(struct op *op)
{
	if (op->proof != PROOF_NONE)
		verified_doubt_soon(op->tracker, &op->cid);
	op->proof = PROOF_NONE;
}

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_failed(op, status, e))
		return;
	op->owns_pin = true;
	op->is_unpinned = false;
	ops_adapt_slots(op->tracker, 0);
	ops_adapt_width(op);
	admission_note_pinned(op);
	/* A failure of Kubo's disk during the fetch may have destroyed blocks. */
	if (op->disk_epoch != sync_failure_epoch())
		require_check(op);
	if (op->proof == PROOF_NONE)
		start_check(op);
	else
		end_attempt(op, STATUS_PINNED, NULL);
}

static void on_unpinned(void *arg, int status, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (status < 0 && status != -ENOENT) {
		fail_attempt(op, status, e);
		return;
	}
	ops_adapt_slots(op->tracker, 0);
	repo_space_note_unpinned(op->tracker);
	end_attempt(op, STATUS_UNPINNED, NULL);
}

static void pin_rm(struct op *op)
{
	/* The writer's thread can have added a reason since the queue has asked. */
	if (keep_forbids_unpin(op->tracker, &op->cid,
			       op->requeues_pin ? KEEP_EXCEPT_FOR_DIRECT_PIN : 0)) {
		end_attempt(op, STATUS_UNDEFINED, NULL);
		return;
	}
	op_move(op, OP_UNPINNING);
	subtrees_end_covers(&op->tracker->subtrees, &op->cid);
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_rm(op->tracker->opt.kubo, &op->cid, on_unpinned, op, &op->call));
}

/* ---- fetching with pin/add ---- */

/* A request for the root block of a pin, whose links tell the size of the content. */
struct size_request {
	struct tracker *tracker;
	uint64_t serial;
};

static void on_root_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct size_request *request = arg;
	struct op *op = ops_find(request->tracker, false, request->serial);
	struct dag_links links;
	struct dag_link link;

	if (op && status == 0 &&
	    dag_links_begin(&links, cid_codec(&op->cid), data->data, data->len) == 0)
		for (op->total_bytes = data->len; dag_links_next(&links, &link) == 1;)
			op->total_bytes += link.size < KUBO_NO_LIMIT ? link.size : 0;
	runtime_unref(request->tracker);
	free(request);
}

static void ask_size(struct op *op)
{
	struct size_request *request = malloc(sizeof(*request));

	if (!request)
		return;
	*request = (struct size_request){ op->tracker, op->serial };
	if (kubo_block_get(op->tracker->opt.kubo, &op->cid, true, SIZE_TIMEOUT_MS, on_root_block,
			   request, NULL) == 0)
		runtime_ref(op->tracker);
	else
		free(request);
}

static void on_add_progress(void *arg, const struct kubo_progress_report *report)
{
	struct op *op = arg;

	op_note_transfer(op, report);
	/* Kubo also reports at the end of each pin, so early reports do not show that it is
	 * large. */
	if (op->progress == PROGRESS_REPORTED && op_is_young(op))
		return;
	if (op->progress == PROGRESS_REPORTED && report->bytes > 0)
		ask_size(op);
	op_note_fetching(op);
}

static void on_searched(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct op *op = arg;

	if (end_if_cancelled(op, status, e))
		return;
	if (result->n_listed > 0)
		partial_damage_error(result->listed[0].path, result->listed[0].cid, op->error);
	fail_with_text(op);
}

/* Kubo cannot read past a damaged block that an interrupted fetch has left. So after an error of
 * Kubo, a walk of the local blocks discards such a block for the next attempt, or else names it. It
 * ends at the first block that is missing, so several attempts can be needed. */
static void on_added(void *arg, int status, const struct err *e)
{
	struct op *op = arg;
	struct kubo_walk_options opt = copy_check_walk_options(op->tracker, &op->cid);
	enum kubo_damage_kind kind;

	if (status != -EREMOTEIO || op->proof != PROOF_NONE) {
		on_pinned(op, status, e);
		return;
	}
	if (end_if_cancelled(op, status, e))
		return;
	snprintf(op->error, sizeof(op->error), "%s", e->msg);
	opt.is_direct = is_direct(op);
	/* In the files, the walk would compare only the sizes of leaves. */
	if (kubo_damage_classify(e->msg + e->quoted_at, &kind) && kind == KUBO_DAMAGE_WRONG)
		opt.repository = NULL;
	if (kubo_walk(op->tracker->opt.kubo, &opt, on_searched, op, &op->call) < 0)
		fail_with_text(op);
}

static void pin_add(struct op *op)
{
	op->may_have_pinned = true;
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_add(op->tracker->opt.kubo, &op->cid,
				       is_direct(op) ? PIN_DEPTH_DIRECT : PIN_DEPTH_RECURSIVE,
				       op->kind == OP_HANDOVER, NULL, on_add_progress, on_added, op,
				       &op->call));
}

/* ---- fetching with a walk ---- */

static void find_base(struct op *op, struct walk_base *ret)
{
	struct tracker *tracker = op->tracker;
	struct store_txn *txn;
	struct pin_row row;

	ret->cid.len = 0;
	if (store_read(tracker->opt.store, &txn) < 0)
		return;
	if (pinset_row(txn, op->serial, &row) == 0 && pinset_decode(&row, &tracker->pin, NULL) == 0)
		verified_find_base(tracker, txn, &tracker->pin, &op->neighbour, 0, ret);
	store_read_end(txn);
}

/* Versions end their fetches together if all were stalled. Returns whether @op is to start again,
 * after another version of its folder has been checked, so that shared blocks are hashed once. A
 * fetch with holes would have to wait for these again, so it does that only to get a base. */
static bool yields_to_other_version(struct op *op)
{
	struct walk_base base;

	if (op->folder == 0)
		return false;
	if (cid_defined(&op->check.base.cid))
		return op->check.result.n_bad == 0 && ops_folder_is_busy(op, true);
	find_base(op, &base);
	return cid_defined(&base.cid) || ops_folder_is_busy(op, true);
}

enum after_fetch {
	AFTER_FETCH_FAIL, /* The copy can get no pin, or its survey is still right. */
	AFTER_FETCH_PIN,
	AFTER_FETCH_CHECK,
};

/* A frame protects nothing below a former hole, so then the root needs its pin again. */
static enum after_fetch step_after_fetch(const struct op *op)
{
	const struct kubo_walk_result *result = &op->check.result;
	const bool has_root = !partial_lacks_root(&op->cid, result);
	unsigned change = HOLES_FILLED;

	if (!op->was_listed)
		return has_root ? AFTER_FETCH_PIN : AFTER_FETCH_FAIL;
	if (result->n_bad > 0 && op->holes.is_partial)
		change = partial_compare(op->tracker, &op->cid, result);
	if (change == 0 && cid_equal(&op->check.base.cid, &op->cid))
		return AFTER_FETCH_FAIL;
	if (has_root && cid_defined(&op->holes.frame) && (change & HOLES_FILLED))
		return AFTER_FETCH_PIN;
	return AFTER_FETCH_CHECK;
}

/* Continues after a fetch that has reached its end. op->check.result has the holes that it has
 * passed. */
static void pin_fetched(struct op *op, const struct err *e)
{
	const enum after_fetch step = step_after_fetch(op);
	struct copy_check *check = &op->check;

	if (step == AFTER_FETCH_FAIL) {
		copy_check_error(op->tracker, check, e, op->error);
		fail_with_text(op);
		return;
	}
	partial_add_holes(&check->result, &check->holes);
	kubo_walk_result_deinit(&check->result);
	if (step == AFTER_FETCH_CHECK) {
		start_check(op);
		return;
	}
	op->may_have_pinned = true;
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_root(op->tracker->opt.kubo, &op->cid, patience_of(op), on_pinned,
					op, &op->call));
}

static void on_fetched(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct op *op = arg;
	const bool has_ended = status == 0 || (status == -EIO && result->has_marks);

	op->holes.is_walking = false;
	if (end_if_cancelled(op, status, e))
		return;
	op->check.result = *result;
	*result = (struct kubo_walk_result){ .bytes = 0 };
	if (op->was_listed && partial_lacks_root(&op->cid, &op->check.result)) {
		pin_fetched(op, e);
		return;
	}
	if (!has_ended && status == -EIO && op->check.result.n_bad > 0) {
		fail_incomplete(op, e);
	} else if (status == -ESTALE) {
		end_for_bad_base(op, e);
	} else if (status == -ENOENT && op->room.limit == FETCH_REFUSED) {
		fail_with_text(op);
	} else if (!has_ended) {
		op->holes.has_findings =
		    op->is_present && partial_lacks_root(&op->cid, &op->check.result);
		fail_attempt(op, status, e);
	} else if (yields_to_other_version(op)) {
		end_attempt(op, STATUS_UNDEFINED, NULL);
	} else if (is_direct(op)) {
		pin_add(op);
	} else {
		pin_fetched(op, e);
	}
}

static void on_walk_progress(void *arg, const struct kubo_progress_report *report)
{
	op_note_transfer(arg, report);
	if (report->fetched > 0)
		op_note_fetching(arg);
}

/* Returns whether Kubo's pin may prevent the collection that a full disk needs, until the attempt
 * has found all holes. */
static bool needs_survey(const struct op *op)
{
	return op->was_listed && op->holes.passing != PASSES_NONE &&
	       (!cid_defined(&op->holes.frame) || !cid_equal(&op->check.base.cid, &op->cid));
}

/* Returns whether the fetch also passes blocks that are neither denied nor late. */
static bool expects_holes(const struct op *op)
{
	const enum op_passing passing = op->holes.passing;

	return needs_survey(op) || (op->room.limit != FETCH_REFUSED &&
				    (passing == PASSES_LATE || passing == PASSES_DENIED_OR_LATE));
}

static void start_walk(struct op *op)
{
	struct kubo_walk_options opt = copy_check_walk_options(op->tracker, &op->cid);

	opt.is_direct = is_direct(op);
	opt.patience_ms = patience_of(op);
	opt.progress = on_walk_progress;
	opt.holes = op->check.known_holes;
	opt.expects_holes = expects_holes(op);
	opt.passes_late = op->holes.passing != PASSES_NONE;
	op->holes.is_walking = true;
	check_started(
	    op, copy_check_walk(op->tracker, &opt, &op->check.base, on_fetched, op, &op->call));
}

/* ---- the first steps ---- */

static void start_pinning(struct op *op)
{
	const enum admission admission = op->kind == OP_PIN ? admission_decide(op) : ADMIT_FETCH;
	bool walks;

	if (admission == ADMIT_LATER) {
		end_attempt(op, STATUS_UNDEFINED, NULL);
		return;
	}
	if (admission == ADMIT_LOCAL && op->is_retry && op->attempts >= LOCAL_ATTEMPTS &&
	    !needs_survey(op)) {
		fail_with_text(op);
		return;
	}
	/* pin/add fetches missing blocks even with offline=true, so only a walk can stay local. */
	op->is_local = admission == ADMIT_LOCAL || op->is_declined;
	walks = op->is_local || op->folder != 0 || cid_defined(&op->check.base.cid) ||
		op->was_listed ||
		(op->holes.passing != PASSES_NONE && partial_may_copy(op->tracker));
	if (walks) {
		if (!op->was_listed)
			verified_expect_pin(op->tracker, &op->cid);
		op->proof = PROOF_NONE;
	} else if (op->proof == PROOF_COPY) {
		require_check(op);
	}
	op_move(op, OP_PINNING);
	op_reset_stall_clock(op);
	runtime_publish_activity(op->tracker);
	sources_connect_origins(op->tracker, op->serial);
	if (walks)
		start_walk(op);
	else
		pin_add(op);
}

static void start_with_base(struct op *op)
{
	if (op->was_listed && (op->holes.passing == PASSES_NONE || !op->holes.needs_fetch))
		start_check(op);
	else
		start_pinning(op);
}

/* A version whose base is gone starts again, so that it gets the next best one. */
static void on_base_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;

	if (end_if_failed(op, status, e))
		return;
	if (kind != KUBO_RECURSIVE && op->folder != 0 && cid_defined(&op->check.base.cid)) {
		end_without_base(op);
		return;
	}
	if (kind != KUBO_RECURSIVE)
		op->check.base.cid.len = 0;
	start_with_base(op);
}

static void choose_base(struct op *op)
{
	find_base(op, &op->check.base);
	if (cid_defined(&op->check.base.cid))
		check_started(op, kubo_pin_ls_one(op->tracker->opt.kubo, &op->check.base.pin,
						  KUBO_RECURSIVE, on_base_kind, op, &op->call));
	else
		start_with_base(op);
}

static void on_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct op *op = arg;
	struct err disk_failure;

	if (end_if_failed(op, status, e))
		return;
	ops_note_latency(op->tracker, clock_mono_ms() - op->progress_ms);
	op->was_listed = kind != KUBO_UNPINNED;
	if (!op->was_listed) {
		op->holes.frame.len = 0;
		subtrees_end_covers(&op->tracker->subtrees, &op->cid);
	}
	op->is_unpinned = !op->was_listed;
	op->owns_pin &= op->was_listed && !op->holes.is_partial;
	if (op->kind == OP_UNPIN && op->was_listed) {
		pin_rm(op);
	} else if (op->kind == OP_UNPIN) {
		op->requeues_pin = false;
		end_attempt(op, STATUS_UNPINNED, NULL);
	} else if (op->kind == OP_CHECK) {
		if (op->was_listed)
			end_attempt(op, STATUS_PINNED, NULL);
		else
			end_attempt(op, STATUS_UNEXPECTEDLY_UNPINNED, TRACKER_MISSING);
	} else if (sync_failure_check(&disk_failure) < 0) {
		op->is_unsynced = op->was_listed;
		end_attempt(op, STATUS_PIN_ERROR, disk_failure.msg);
	} else if (op->was_listed && op->proof != PROOF_NONE) {
		end_attempt(op, STATUS_PINNED, NULL);
	} else {
		choose_base(op);
	}
}

/* Asks Kubo whether it has the pin. An unpin asks for the recursive pin that prevents a
 * direct one. */
static void query_pin(struct op *op)
{
	enum kubo_pin_kind kind =
	    is_direct(op) && op->kind != OP_UNPIN ? KUBO_DIRECT : KUBO_RECURSIVE;
	const struct cid *pin = cid_defined(&op->holes.frame) ? &op->holes.frame : &op->cid;
	struct tracker *tracker = op->tracker;

	op_move(op, OP_QUERYING);
	if (op->kind == OP_PIN && !op->is_retry)
		runtime_publish(tracker, &op->cid, op->serial, STATUS_PINNING, NULL);
	op_reset_stall_clock(op);
	check_started(op, kubo_pin_ls_one(tracker->opt.kubo, pin, kind, on_kind, op, &op->call));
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
