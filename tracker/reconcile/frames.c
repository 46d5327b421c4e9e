#include "tracker/reconcile/frames.h"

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
	return container_of(batch, struct tracker, frames.batch);
}

static bool is_stopped(const struct tracker *tracker)
{
	return tracker->closing || tracker->frames.is_cancelled;
}

/* Returns whether something else works on @cid, and may rely on Kubo's pin of it. */
static bool is_in_use(struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (const struct op, op, &tracker->ops.all, item)
		if (cid_equal(&op->cid, cid))
			return true;
	list_each_entry (const struct recheck, recheck, &tracker->rechecks.running, link)
		if (cid_equal(&recheck->cid, cid))
			return true;
	return rescue_has(tracker, cid) || keep_forbids_unpin(tracker, cid, KEEP_EXCEPT_FOR_FRAME);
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
	tracker->frames.is_working = true;
	runtime_ref(tracker);
}

/* @e may be NULL. */
static void end_work(struct tracker *tracker, int status, const struct err *e)
{
	struct tracker_frames *frames = &tracker->frames;

	if (status < 0 && frames->error.code == 0)
		err_set(&frames->error, status,
			"could not protect the other blocks of %.200s, which lacks some: %s",
			cid_text(&frames->copy.cid).s, e ? e->msg : strerror(-status));
	block_marks_deinit(&frames->marks);
	buf_deinit(&frames->frame.bytes);
	buf_deinit(&frames->frame.ends);
	frames->is_working = false;
	frames->call = NULL;
	if (tracker->closing)
		frames_continue(tracker);
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

static bool end_if_failed(struct tracker *tracker, int status, const struct err *e)
{
	tracker->frames.call = NULL;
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
	tracker->frames.batch.fn = write;
	tracker->frames.batch.done = done;
	store_submit(tracker->opt.store, &tracker->frames.batch);
}

static void on_last_batch(struct store_batch *batch, int status)
{
	partial_note_saved(tracker_of(batch), 0);
	end_work(tracker_of(batch), status, NULL);
}

static void on_root_unpinned(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->frames.has_unpinned = true;
	end_work(tracker, status == -ENOENT ? 0 : status, e);
}

static void unpin_root(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_frames *frames = &tracker->frames;

	if (end_if_failed(tracker, status == -ENOENT ? 0 : status, e))
		return;
	if (keep_forbids_unpin(tracker, &frames->copy.cid, KEEP_EXCEPT_FOR_FRAME))
		end_work(tracker, -EBUSY, NULL);
	else
		check_started(tracker, kubo_pin_rm(tracker->opt.kubo, &frames->copy.cid,
						   on_root_unpinned, tracker, &frames->call));
}

/* The former frame is in the unpin queue, but that rests during a collection. */
static void on_frame_written(struct store_batch *batch, int status)
{
	struct tracker *tracker = tracker_of(batch);
	struct tracker_frames *frames = &tracker->frames;

	if (status < 0 || is_stopped(tracker) || !cid_defined(&frames->copy.frame))
		unpin_root(tracker, status, NULL);
	else
		check_started(tracker, kubo_pin_rm(tracker->opt.kubo, &frames->copy.frame,
						   unpin_root, tracker, &frames->call));
}

/* Stores the new frame as the next one, or else as the present one if it is the next one already.
 */
static int write_frame(struct store_txn *txn, struct store_batch *batch)
{
	const struct tracker_frames *frames = &tracker_of(batch)->frames;
	struct partial_copy copy;

	if (!partial_read(txn, &frames->copy.cid, &copy) || !copy.is_surveyed)
		return -ESTALE;
	if (cid_equal(&copy.next_frame, &frames->frame.cid)) {
		cid_copy(&copy.frame, &copy.next_frame);
		copy.next_frame.len = 0;
		copy.is_framed = true;
		copy.has_root_pin = false;
	} else {
		cid_copy(&copy.next_frame, &frames->frame.cid);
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
	tracker->frames.batch.fn = commit_frame;
	tracker->frames.batch.done = done;
	store_submit_job(tracker->opt.store, &tracker->frames.batch);
}

static void on_read_back(void *tracker, int status, const struct err *e)
{
	if (!end_if_failed(tracker, status, e))
		submit_frame(tracker, on_frame_written);
}

static void on_synced(struct sync_waiter *waiter, const struct err *result)
{
	struct tracker *tracker = container_of(waiter, struct tracker, frames.sync);
	struct tracker_frames *frames = &tracker->frames;

	if (!end_if_failed(tracker, result->code, result))
		check_started(tracker, kubo_frame_check(tracker->opt.kubo, &frames->frame.cid,
							on_read_back, tracker, &frames->call));
}

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->frames.sync.done = on_synced;
	if (!end_if_failed(tracker, status, e))
		results_await_sync(tracker, &tracker->frames.sync);
}

static void on_next_frame_written(struct store_batch *batch, int status)
{
	struct tracker *tracker = tracker_of(batch);
	struct tracker_frames *frames = &tracker->frames;

	if (!end_if_failed(tracker, status, NULL))
		check_started(tracker, kubo_frame_pin(tracker->opt.kubo, &frames->frame, on_pinned,
						      tracker, &frames->call));
}

static int write_damage(struct store_txn *txn, struct store_batch *batch)
{
	struct tracker *tracker = tracker_of(batch);

	return verified_distrust_survey(txn, tracker, &tracker->frames.copy.cid);
}

static void on_damage_written(struct store_batch *batch, int status)
{
	tracker_of(batch)->partials.history_is_due = true;
	on_last_batch(batch, status < 0 ? status : -EIO);
}

static int write_forgotten(struct store_txn *txn, struct store_batch *batch)
{
	return holes_del(txn, &tracker_of(batch)->frames.copy.cid);
}

static void on_built(void *arg, int status, const struct err *e)
{
	const bool is_damaged = status == -ENOENT || status == -EBADMSG;
	struct tracker *tracker = arg;

	tracker->frames.call = NULL;
	/* No check will ever correct the survey of a copy that nothing keeps. */
	if (!tracker->frames.is_kept && (is_damaged || status == -EEXIST)) {
		submit(tracker, write_forgotten, on_last_batch);
		return;
	}
	/* Each pass gets here, so retries of all copies could keep this one from its turn. */
	if (status == -EEXIST)
		cid_copy(&tracker->mending.filled, &tracker->frames.copy.cid);
	if (is_damaged)
		submit(tracker, write_damage, on_damage_written);
	else if (!end_if_failed(tracker, status, e))
		submit_frame(tracker, on_next_frame_written);
}

/* The pin of the root also protects all below a hole that was filled since the last check. So it
 * stays until the next check. */
static void build(struct tracker *tracker, bool is_root_pinned)
{
	struct tracker_frames *frames = &tracker->frames;
	const struct kubo_frame_options opt = {
		.root = &frames->copy.cid,
		.marks = &frames->marks,
		.repository = tracker->space.blocks.s[0] ? &tracker->space.repository : NULL,
		.confirms_holes = is_root_pinned && !(frames->is_for_collection &&
						      frames->urgency == FRAMES_LOSE_UNCHECKED),
	};
	struct store_txn *txn;
	int r = store_read(tracker->opt.store, &txn);

	if (r == 0) {
		r = tracker_read_marks(txn, opt.root, &frames->marks, NULL);
		store_read_end(txn);
	}
	if (r == 0)
		r = kubo_frame_build(tracker->opt.kubo, &opt, &frames->frame, on_built, tracker,
				     &frames->call);
	if (r < 0)
		on_built(tracker, r, NULL);
}

/* An attempt that was interrupted, or another program, can have pinned the root again. */
static void on_root_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_frames *frames = &tracker->frames;

	if (end_if_failed(tracker, status, e))
		return;
	if (kind == KUBO_RECURSIVE || !frames->copy.is_framed)
		build(tracker, kind == KUBO_RECURSIVE);
	else
		end_work(tracker, 0, NULL);
}

static void ask_for_root(struct tracker *tracker)
{
	struct tracker_frames *frames = &tracker->frames;

	check_started(tracker, kubo_pin_ls_one(tracker->opt.kubo, &frames->copy.cid, KUBO_RECURSIVE,
					       on_root_kind, tracker, &frames->call));
}

/* A copy without its root and without a survey can get no new frame. So its bad frame is dropped,
 * unless collections have to wait for hidden blocks. */
static int write_frameless(struct store_txn *txn, struct store_batch *batch)
{
	struct partial_copy copy;

	if (!partial_read(txn, &tracker_of(batch)->frames.copy.cid, &copy) || copy.is_surveyed)
		return -ESTALE;
	copy.frame.len = 0;
	copy.is_framed = false;
	return holes_update(txn, &copy);
}

static void on_frame_checked(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_frames *frames = &tracker->frames;
	const bool is_bad = status == -ENOENT || status == -EIO;

	if (end_if_failed(tracker, is_bad && (frames->may_change || frames->may_drop) ? 0 : status,
			  e))
		return;
	frames->copy.is_framed &= !is_bad;
	if (frames->may_change)
		ask_for_root(tracker);
	else if (is_bad)
		submit(tracker, write_frameless, on_last_batch);
	else
		end_work(tracker, 0, NULL);
}

/* A row is obsolete if an earlier release has healed or unpinned its copy. */
static bool is_obsolete(const struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;

	return !partial_read(txn, cid, &copy);
}

/* Release 0.2.0 takes a handover copy with a frame for gone, and deletes its check record. */
static int write_obsolete(struct store_txn *txn, struct store_batch *batch)
{
	const struct cid *cid = &tracker_of(batch)->frames.copy.cid;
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
	return r < 0 ? r : pin_state_assume_pinned(txn, row.serial);
}

/* A reset leaves Kubo's pins, so the row of a copy that nothing keeps lasts as long as its pin. */
static void on_unkept_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct tracker *tracker = arg;
	struct tracker_frames *frames = &tracker->frames;

	if (end_if_failed(tracker, status, e))
		return;
	if (kind == KUBO_UNPINNED)
		submit(tracker, write_forgotten, on_last_batch);
	else if (frames->may_change && frames->copy.is_framed)
		check_started(tracker, kubo_frame_check(tracker->opt.kubo, &frames->copy.frame,
							on_frame_checked, tracker, &frames->call));
	else
		on_frame_checked(tracker, 0, NULL);
}

/* ---- a pass ---- */

/* Starts the work that frames.copy needs, if any. Returns false if the pass has to wait for it. */
static bool visit(struct tracker *tracker, const struct store_txn *txn)
{
	struct tracker_frames *frames = &tracker->frames;
	const struct partial_copy *copy = &frames->copy;
	const struct cid *pin = partial_pin(copy);
	bool is_free;

	if (copy->is_framed && !frames->checks_all)
		return true;
	is_free = !is_in_use(tracker, &copy->cid);
	if (!is_free && !copy->is_framed && frames->is_for_collection &&
	    clock_mono_ms() < frames->deadline_ms)
		return false;
	frames->is_kept = keep_stored_reasons(tracker, txn, &copy->cid) & KEEP_AS_COPY;
	frames->may_change = is_free && may_frame(tracker, txn, copy);
	frames->may_drop = is_free && !copy->has_root && !copy->is_surveyed &&
			   !partial_hides_blocks(tracker, txn, copy);
	frames->is_complete &= frames->may_change ||
			       (copy->is_framed && holes_are_current(txn, copy)) ||
			       !(copy->is_surveyed || copy->has_root_pin);
	if (is_obsolete(txn, &copy->cid)) {
		begin_work(tracker);
		submit(tracker, write_obsolete, on_last_batch);
	} else if (!frames->is_kept) {
		if (!is_free || !frames->checks_all)
			return true;
		begin_work(tracker);
		check_started(tracker, kubo_pin_ls_one(tracker->opt.kubo, pin, KUBO_RECURSIVE,
						       on_unkept_kind, tracker, &frames->call));
	} else if (frames->may_change && !copy->is_framed) {
		begin_work(tracker);
		ask_for_root(tracker);
	} else if (frames->checks_all && pin == &copy->frame) {
		begin_work(tracker);
		check_started(tracker, kubo_frame_check(tracker->opt.kubo, pin, on_frame_checked,
							tracker, &frames->call));
	}
	return true;
}

static int write_collection(struct store_txn *txn, struct store_batch *batch)
{
	return partial_save_collection(txn);
}

static void begin_pass(struct tracker *tracker)
{
	struct tracker_partials *partials = &tracker->partials;
	struct tracker_frames *frames = &tracker->frames;

	frames->is_passing = frames->is_complete = true;
	frames->is_for_collection = frames->done != NULL;
	frames->checks_all = frames->is_for_collection || partials->frame_checks_are_due;
	partials->frames_are_due = partials->frame_checks_are_due = false;
	frames->after.len = frames->copy.cid.len = 0;
	frames->error.code = 0;
	if (frames->is_for_collection && frames->urgency != FRAMES_LOSE_NOTHING &&
	    !is_stopped(tracker)) {
		begin_work(tracker);
		submit(tracker, write_collection, on_last_batch);
	}
}

static void end_pass(struct tracker *tracker)
{
	struct tracker_frames *frames = &tracker->frames;
	const frames_done_fn done = frames->done;
	struct err error = frames->error;

	frames->is_passing = false;
	if (error.code < 0) {
		log_dbg("%s", error.msg);
		frames->resume_ms = clock_mono_ms() + RETRY_MS;
		tracker->partials.frame_checks_are_due = true;
	}
	if (!frames->is_for_collection)
		return;
	if (is_stopped(tracker))
		err_sys(&error, -ECANCELED, "starting garbage collection");
	frames->done = NULL;
	frames->is_cancelled = false;
	done(tracker, error.code, &error);
}

/* Returns whether the pass has reached its end. */
static bool search(struct tracker *tracker)
{
	struct tracker_frames *frames = &tracker->frames;
	struct store_txn *txn;
	int r = store_read(tracker->opt.store, &txn);

	if (r == 0) {
		while (!frames->is_working &&
		       (r = holes_next_copy(txn, &frames->after, &frames->copy)) == 0 &&
		       visit(tracker, txn))
			cid_copy(&frames->after, &frames->copy.cid);
		store_read_end(txn);
	}
	if (r < 0 && r != -ENOENT)
		err_sys(&frames->error, r, "cannot read which copies lack blocks");
	return r < 0;
}

/* Until a round has ended, Kubo may have lost the pins on which the surveys rely. */
static bool is_due(const struct tracker *tracker)
{
	const struct tracker_partials *partials = &tracker->partials;

	return (partials->frames_are_due || partials->frame_checks_are_due) &&
	       partials->n_copies > 0 && tracker->monitor.known.compared &&
	       !tracker->space.gc.is_running && !tracker->closing &&
	       clock_mono_ms() >= tracker->frames.resume_ms;
}

void frames_continue(struct tracker *tracker)
{
	struct tracker_frames *frames = &tracker->frames;

	if (frames->is_working)
		return;
	if (frames->done ? !frames->is_passing || !frames->is_for_collection
			 : !frames->is_passing && is_due(tracker))
		begin_pass(tracker);
	if (frames->is_passing && !frames->is_working && (is_stopped(tracker) || search(tracker)))
		end_pass(tracker);
}

void frames_prepare_collection(struct tracker *tracker, enum frames_urgency urgency,
			       frames_done_fn done)
{
	tracker->frames.done = done;
	tracker->frames.urgency = urgency;
	tracker->frames.deadline_ms = clock_mono_ms() + PATIENCE_MS;
	runtime_schedule(tracker);
}

void frames_cancel(struct tracker *tracker)
{
	struct tracker_frames *frames = &tracker->frames;

	frames->is_cancelled = frames->done != NULL;
	if (frames->call)
		kubo_cancel(frames->call);
	runtime_schedule(tracker);
}
