#include "tracker/reconcile/partial_pin.h"

#include <errno.h>
#include <string.h>

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define RETRY_MS 5000     /* the pause after a pass with an error */
#define PATIENCE_MS 30000 /* A collection waits this long for the checks of partial copies. */

static struct tracker *tracker_of(struct store_batch *batch)
{
	return container_of(batch, struct tracker, partial_pins.batch);
}

static bool is_stopped(const struct tracker *tracker)
{
	return tracker->closing || tracker->partial_pins.is_cancelled;
}

/* Returns whether something else works on @cid, and may rely on Kubo's pin of it. */
static bool is_in_use(struct tracker *tracker, const struct cid *cid)
{
	return claims_block(tracker, WORK_PARTIAL_PIN, cid) ||
	       keep_forbids_unpin(tracker, cid, KEEP_EXCEPT_FOR_FRAME);
}

static bool may_frame(struct tracker *tracker, const struct store_txn *txn,
		      const struct partial_copy *copy)
{
	return partial_may_frame(tracker, copy->is_version) && !tracker_unpin_refusal(tracker) &&
	       holes_are_current(txn, copy) && !partial_hides_blocks(tracker, txn, copy);
}

/* ---- the work on one copy, from its last step to its first ---- */

static void begin_work(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	partial_pins->is_working = true;
	partial_pins->root_claim = (struct claim){ CLAIMANT_PARTIAL_PIN, &partial_pins->copy.cid };
	partial_pins->frame_claim =
	    (struct claim){ CLAIMANT_PARTIAL_PIN, &partial_pins->frame.cid };
	claims_add(tracker, &partial_pins->root_claim);
	claims_add(tracker, &partial_pins->frame_claim);
	runtime_ref(tracker);
}

/* @e may be NULL. */
static void end_work(struct tracker *tracker, int status, const struct err *e)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (status < 0 && partial_pins->error.code == 0)
		err_set(&partial_pins->error, status,
			"could not protect the other blocks of %.200s, which lacks some: %s",
			cid_text(&partial_pins->copy.cid).s, e ? e->msg : strerror(-status));
	block_marks_deinit(&partial_pins->marks);
	buf_deinit(&partial_pins->frame.bytes);
	buf_deinit(&partial_pins->frame.ends);
	claims_remove(&partial_pins->root_claim);
	claims_remove(&partial_pins->frame_claim);
	partial_pins->is_working = false;
	partial_pins->call = NULL;
	if (tracker->closing)
		partial_pin_continue(tracker);
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

static bool end_if_failed(struct tracker *tracker, int status, const struct err *e)
{
	tracker->partial_pins.call = NULL;
	if (status == 0 && !is_stopped(tracker))
		return false;
	end_work(tracker, status, e);
	return true;
}

/* Ends the work if @r, the result of starting a call, is an error. */
static void check_started(struct tracker *tracker, int r)
{
	if (r < 0)
		end_work(tracker, r, NULL);
}

static void submit(struct tracker *tracker, int (*write)(struct store_txn *, struct store_batch *),
		   void (*done)(struct store_batch *, int))
{
	tracker->partial_pins.batch.fn = write;
	tracker->partial_pins.batch.done = done;
	store_submit(tracker->opt.store, &tracker->partial_pins.batch);
}

static void on_last_batch(struct store_batch *batch, int status)
{
	partial_note_saved(tracker_of(batch), 0);
	end_work(tracker_of(batch), status, NULL);
}

static void on_root_unpinned(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	due_set(tracker, DUE_GARBAGE);
	end_work(tracker, status == -ENOENT ? 0 : status, e);
}

static void unpin_root(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (end_if_failed(tracker, status == -ENOENT ? 0 : status, e))
		return;
	if (keep_forbids_unpin(tracker, &partial_pins->copy.cid, KEEP_EXCEPT_FOR_FRAME))
		end_work(tracker, -EBUSY, NULL);
	else
		check_started(tracker, kubo_pin_rm(tracker->opt.kubo, &partial_pins->copy.cid,
						   on_root_unpinned, tracker, &partial_pins->call));
}

/* The former frame is in the unpin queue, but that rests during a collection. */
static void on_frame_written(struct store_batch *batch, int status)
{
	struct tracker *tracker = tracker_of(batch);
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (status < 0 || is_stopped(tracker) || !cid_defined(&partial_pins->copy.frame))
		unpin_root(tracker, status, NULL);
	else
		check_started(tracker, kubo_pin_rm(tracker->opt.kubo, &partial_pins->copy.frame,
						   unpin_root, tracker, &partial_pins->call));
}

/* Stores the new frame as the next one, or else as the present one if it is the next one already.
 */
static int write_frame(struct store_txn *txn, struct store_batch *batch)
{
	const struct tracker_partial_pins *partial_pins = &tracker_of(batch)->partial_pins;
	struct partial_copy copy;

	if (!partial_read(txn, &partial_pins->copy.cid, &copy) || !copy.is_surveyed)
		return -ESTALE;
	if (cid_equal(&copy.next_frame, &partial_pins->frame.cid)) {
		cid_copy(&copy.frame, &copy.next_frame);
		copy.next_frame.len = 0;
		copy.is_framed = true;
		copy.has_root_pin = false;
	} else {
		cid_copy(&copy.next_frame, &partial_pins->frame.cid);
		copy.is_framed = false;
	}
	return holes_update(txn, &copy);
}

/* Kubo's pins follow this row, so no power failure may undo it. */
static int commit_frame(struct store_txn *none, struct store_batch *batch)
{
	struct store *store = tracker_of(batch)->opt.store;
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	r = write_frame(txn, batch);
	if (r < 0) {
		store_abort(txn);
		return r;
	}
	r = store_commit(txn);
	return r < 0 ? r : store_make_durable(store);
}

static void submit_frame(struct tracker *tracker, void (*done)(struct store_batch *, int))
{
	tracker->partial_pins.batch.fn = commit_frame;
	tracker->partial_pins.batch.done = done;
	store_submit_job(tracker->opt.store, &tracker->partial_pins.batch);
}

static void on_read_back(void *tracker, int status, const struct err *e)
{
	if (!end_if_failed(tracker, status, e))
		submit_frame(tracker, on_frame_written);
}

static void on_synced(struct sync_waiter *waiter, const struct err *result)
{
	struct tracker *tracker = container_of(waiter, struct tracker, partial_pins.sync);
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (!end_if_failed(tracker, result->code, result))
		check_started(tracker,
			      kubo_partial_pin_check(tracker->opt.kubo, &partial_pins->frame.cid,
						     on_read_back, tracker, &partial_pins->call));
}

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->partial_pins.sync.done = on_synced;
	if (!end_if_failed(tracker, status, e))
		results_await_sync(tracker, &tracker->partial_pins.sync);
}

static void on_next_frame_written(struct store_batch *batch, int status)
{
	struct tracker *tracker = tracker_of(batch);
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (!end_if_failed(tracker, status, NULL))
		check_started(tracker,
			      kubo_partial_pin_add(tracker->opt.kubo, &partial_pins->frame,
						   on_pinned, tracker, &partial_pins->call));
}

static int write_damage(struct store_txn *txn, struct store_batch *batch)
{
	struct tracker *tracker = tracker_of(batch);

	return verified_distrust_survey(txn, tracker, &tracker->partial_pins.copy.cid);
}

static void on_damage_written(struct store_batch *batch, int status)
{
	due_set(tracker_of(batch), DUE_HISTORY);
	on_last_batch(batch, status < 0 ? status : -EIO);
}

static int write_forgotten(struct store_txn *txn, struct store_batch *batch)
{
	return holes_del(txn, &tracker_of(batch)->partial_pins.copy.cid);
}

static void on_built(void *arg, int status, const struct err *e)
{
	const bool is_damaged = status == -ENOENT || status == -EBADMSG;
	struct tracker *tracker = arg;

	tracker->partial_pins.call = NULL;
	/* No check will ever correct the survey of a copy that nothing keeps. */
	if (!tracker->partial_pins.is_kept && (is_damaged || status == -EEXIST)) {
		submit(tracker, write_forgotten, on_last_batch);
		return;
	}
	/* Each pass gets here, so retries of all copies could keep this one from its turn. */
	if (status == -EEXIST)
		due_set_filled(tracker, &tracker->partial_pins.copy.cid);
	if (is_damaged)
		submit(tracker, write_damage, on_damage_written);
	else if (!end_if_failed(tracker, status, e))
		submit_frame(tracker, on_next_frame_written);
}

/* The pin of the root also protects all below a hole that was filled since the last check. So it
 * stays until the next check. */
static void build(struct tracker *tracker, bool is_root_pinned)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;
	const struct kubo_partial_pin_options opt = {
		.root = &partial_pins->copy.cid,
		.marks = &partial_pins->marks,
		.repository = facts_repository(tracker),
		.confirms_holes =
		    is_root_pinned && !(partial_pins->is_for_collection &&
					partial_pins->urgency == PARTIAL_PIN_LOSE_UNCHECKED),
	};
	struct store_txn *txn;
	int r = store_read(tracker->opt.store, &txn);

	if (r == 0) {
		r = tracker_read_marks(txn, opt.root, &partial_pins->marks, NULL);
		store_read_end(txn);
	}
	if (r == 0)
		r = kubo_partial_pin_build(tracker->opt.kubo, &opt, &partial_pins->frame, on_built,
					   tracker, &partial_pins->call);
	if (r < 0)
		on_built(tracker, r, NULL);
}

/* An attempt that was interrupted, or another program, can have pinned the root again. */
static void on_root_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (end_if_failed(tracker, status, e))
		return;
	if (kind == KUBO_RECURSIVE || !partial_pins->copy.is_framed)
		build(tracker, kind == KUBO_RECURSIVE);
	else
		end_work(tracker, 0, NULL);
}

static void ask_for_root(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	check_started(tracker,
		      kubo_pin_ls_one(tracker->opt.kubo, &partial_pins->copy.cid, KUBO_RECURSIVE,
				      on_root_kind, tracker, &partial_pins->call));
}

/* A copy without its root and without a survey can get no new frame. So its bad frame is dropped,
 * unless collections have to wait for hidden blocks. */
static int write_frameless(struct store_txn *txn, struct store_batch *batch)
{
	struct partial_copy copy;

	if (!partial_read(txn, &tracker_of(batch)->partial_pins.copy.cid, &copy) ||
	    copy.is_surveyed)
		return -ESTALE;
	copy.frame.len = 0;
	copy.is_framed = false;
	return holes_update(txn, &copy);
}

static void on_frame_checked(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;
	const bool is_bad = status == -ENOENT || status == -EIO;

	if (end_if_failed(
		tracker,
		is_bad && (partial_pins->may_change || partial_pins->may_drop) ? 0 : status, e))
		return;
	partial_pins->copy.is_framed &= !is_bad;
	if (partial_pins->may_change)
		ask_for_root(tracker);
	else if (is_bad)
		submit(tracker, write_frameless, on_last_batch);
	else
		end_work(tracker, 0, NULL);
}

/* A row is obsolete if its copy is healed or unpinned, as in a store that release 0.2.0 has written
 * to. */
static bool is_obsolete(const struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;

	return !partial_read(txn, cid, &copy);
}

/* In such a store, a handover copy with a frame can also lack its check record. */
static int write_obsolete(struct store_txn *txn, struct store_batch *batch)
{
	const struct cid *cid = &tracker_of(batch)->partial_pins.copy.cid;
	struct check_record record;
	struct pin_row row;
	int r;

	if (!is_obsolete(txn, cid))
		return 0;
	if (checks_get(txn, cid, &record) == 0 || pinset_find(txn, cid, &row) < 0)
		return holes_del(txn, cid);
	r = verified_doubt(txn, cid);
	if (r == 0)
		r = tracker_reclaim(txn, row.serial);
	return r < 0 ? r : tracker_assume_pinned(txn, row.serial);
}

/* A reset leaves Kubo's pins, so the row of a copy that nothing keeps lasts as long as its pin. */
static void on_unkept_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (end_if_failed(tracker, status, e))
		return;
	if (kind == KUBO_UNPINNED)
		submit(tracker, write_forgotten, on_last_batch);
	else if (partial_pins->may_change && partial_pins->copy.is_framed)
		check_started(tracker, kubo_partial_pin_check(
					   tracker->opt.kubo, &partial_pins->copy.frame,
					   on_frame_checked, tracker, &partial_pins->call));
	else
		on_frame_checked(tracker, 0, NULL);
}

/* ---- a pass ---- */

/* Starts the work that partial_pins.copy needs, if any. Returns false if the pass has to wait for
 * it. */
static bool visit(struct tracker *tracker, const struct store_txn *txn)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;
	const struct partial_copy *copy = &partial_pins->copy;
	const struct cid *pin = partial_pinned_cid(copy);
	bool is_free;

	if (copy->is_framed && !partial_pins->checks_all)
		return true;
	is_free = !is_in_use(tracker, &copy->cid);
	if (!is_free && !copy->is_framed && partial_pins->is_for_collection &&
	    clock_mono_ms() < partial_pins->deadline_ms)
		return false;
	partial_pins->is_kept = keep_stored_reasons(tracker, txn, &copy->cid) & KEEP_AS_COPY;
	partial_pins->may_change = is_free && may_frame(tracker, txn, copy);
	partial_pins->may_drop = is_free && !copy->has_root && !copy->is_surveyed &&
				 !partial_hides_blocks(tracker, txn, copy);
	partial_pins->is_complete &= partial_pins->may_change ||
				     (copy->is_framed && holes_are_current(txn, copy)) ||
				     !(copy->is_surveyed || copy->has_root_pin);
	if (is_obsolete(txn, &copy->cid)) {
		begin_work(tracker);
		submit(tracker, write_obsolete, on_last_batch);
	} else if (!partial_pins->is_kept) {
		if (!is_free || !partial_pins->checks_all)
			return true;
		begin_work(tracker);
		check_started(tracker,
			      kubo_pin_ls_one(tracker->opt.kubo, pin, KUBO_RECURSIVE,
					      on_unkept_kind, tracker, &partial_pins->call));
	} else if (partial_pins->may_change && !copy->is_framed) {
		begin_work(tracker);
		ask_for_root(tracker);
	} else if (partial_pins->checks_all && pin == &copy->frame) {
		begin_work(tracker);
		check_started(tracker,
			      kubo_partial_pin_check(tracker->opt.kubo, pin, on_frame_checked,
						     tracker, &partial_pins->call));
	}
	return true;
}

static int write_collection(struct store_txn *txn, struct store_batch *batch)
{
	return partial_save_collection(txn);
}

static void begin_pass(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	partial_pins->is_passing = partial_pins->is_complete = true;
	partial_pins->is_for_collection = partial_pins->done != NULL;
	partial_pins->checks_all =
	    due_clear(tracker, DUE_FRAME_CHECKS) || partial_pins->is_for_collection;
	due_clear(tracker, DUE_FRAMES);
	partial_pins->after.len = partial_pins->copy.cid.len = 0;
	partial_pins->error.code = 0;
	if (partial_pins->is_for_collection && partial_pins->urgency != PARTIAL_PIN_LOSE_NOTHING &&
	    !is_stopped(tracker)) {
		begin_work(tracker);
		submit(tracker, write_collection, on_last_batch);
	}
}

static void end_pass(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;
	const partial_pin_done_fn done = partial_pins->done;
	struct err error = partial_pins->error;

	partial_pins->is_passing = false;
	if (error.code < 0) {
		log_dbg("%s", error.msg);
		partial_pins->resume_ms = clock_mono_ms() + RETRY_MS;
		due_set(tracker, DUE_FRAME_CHECKS);
	}
	if (!partial_pins->is_for_collection)
		return;
	if (is_stopped(tracker))
		err_sys(&error, -ECANCELED, "starting garbage collection");
	partial_pins->done = NULL;
	partial_pins->is_cancelled = false;
	done(tracker, error.code, &error);
}

/* Returns whether the pass has reached its end. */
static bool search(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;
	struct store_txn *txn;
	int r = store_read(tracker->opt.store, &txn);

	if (r == 0) {
		while (!partial_pins->is_working &&
		       (r = holes_next_copy(txn, &partial_pins->after, &partial_pins->copy)) == 0 &&
		       visit(tracker, txn))
			cid_copy(&partial_pins->after, &partial_pins->copy.cid);
		store_read_end(txn);
	}
	if (r < 0 && r != -ENOENT)
		err_sys(&partial_pins->error, r, "cannot read which copies lack blocks");
	return r < 0;
}

static bool is_due(const struct tracker *tracker)
{
	return (due_has(tracker, DUE_FRAMES) || due_has(tracker, DUE_FRAME_CHECKS)) &&
	       tracker->partials.n_copies > 0 && gate_is_open(tracker, JOB_PARTIAL_PIN) &&
	       !tracker->closing && clock_mono_ms() >= tracker->partial_pins.resume_ms;
}

void partial_pin_continue(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	if (partial_pins->is_working)
		return;
	if (partial_pins->done ? !partial_pins->is_passing || !partial_pins->is_for_collection
			       : !partial_pins->is_passing && is_due(tracker))
		begin_pass(tracker);
	if (partial_pins->is_passing && !partial_pins->is_working &&
	    (is_stopped(tracker) || search(tracker)))
		end_pass(tracker);
}

void partial_pin_prepare_collection(struct tracker *tracker, enum partial_pin_urgency urgency,
				    partial_pin_done_fn done)
{
	tracker->partial_pins.done = done;
	tracker->partial_pins.urgency = urgency;
	tracker->partial_pins.deadline_ms = clock_mono_ms() + PATIENCE_MS;
	runtime_schedule(tracker);
}

void partial_pin_cancel(struct tracker *tracker)
{
	struct tracker_partial_pins *partial_pins = &tracker->partial_pins;

	partial_pins->is_cancelled = partial_pins->done != NULL;
	if (partial_pins->call)
		kubo_cancel(partial_pins->call);
	runtime_schedule(tracker);
}

bool partial_pin_was_complete(const struct tracker *tracker)
{
	return tracker->partial_pins.is_complete;
}
