#include "tracker/scrub/copy_check.h"

#include <errno.h>
#include <stdio.h>

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

/* A block is bad if no other node sends it within this time. */
#define PATIENCE_MS timer_ms("heal", 10000)
#define WALKS_MAX 5 /* A disk that loses what was just healed, again and again, has failed. */
#define ROOM_BYTES ((uint64_t)16 << 20) /* A check that fetches needs this much free space. */

struct kubo_walk_options copy_check_walk_options(const struct tracker *tracker,
						 const struct cid *cid)
{
	return (struct kubo_walk_options){ .tree.root = cid,
					   .data_folder = store_folder(tracker->opt.store),
					   .repository = facts_repository(tracker) };
}

/* Returns false if the partial @base has lost its survey since it was chosen, and is not whole. */
static bool read_marks(struct tracker *tracker, const struct cid *base, struct block_marks *ret)
{
	struct check_record record;
	struct store_txn *txn;
	bool is_valid;

	if (store_read(tracker->opt.store, &txn) < 0)
		return false;
	is_valid = checks_get(txn, base, &record) == 0 &&
		   (!record.is_doubted || tracker_read_marks(txn, base, ret, NULL) == 0);
	store_read_end(txn);
	return is_valid;
}

int copy_check_walk(struct tracker *tracker, const struct kubo_walk_options *opt,
		    const struct walk_base *base, kubo_walk_done done, void *arg,
		    struct kubo_call **ret_call)
{
	struct kubo_walk_options with_base = *opt;
	struct block_marks marks = { .n = 0 };
	int r;

	with_base.memory.subtrees = &tracker->subtrees;
	with_base.memory.since_ns = base->since_ns;
	if (cid_defined(&base->cid) &&
	    (!base->is_partial || read_marks(tracker, &base->cid, &marks))) {
		with_base.tree.base = &base->cid;
		with_base.tree.marks = base->is_partial ? &marks : NULL;
	}
	r = kubo_walk(tracker->opt.kubo, &with_base, done, arg, ret_call);
	block_marks_deinit(&marks);
	return r;
}

/* Without a bad block, -ENOSPC and -EIO mean that a repair has not reached the disk. */
bool copy_check_has_evidence(const struct copy_check *check, int status)
{
	return check->result.n_bad > 0 || status == -ENOSPC ||
	       (status == -EIO && check->n_healed > 0);
}

void copy_check_error(const struct tracker *tracker, const struct copy_check *check,
		      const struct err *e, char ret[STATUS_ERROR_MAX])
{
	if (check->result.n_listed > 0)
		partial_error(tracker, &check->result, ret);
	else
		snprintf(ret, STATUS_ERROR_MAX, "%.*s", STATUS_ERROR_MAX - 1, e->msg);
}

static void on_progress(void *arg, const struct kubo_progress_report *report)
{
	struct copy_check *check = arg;

	/* Healing may use the space that users may, so that a peer that is full of pins heals too.
	 */
	if (report->fetched != check->n_fetched &&
	    tracker_room_ask(check->tracker, ROOM_BYTES, &check->no_room) < 0)
		kubo_cancel(check->call);
	check->n_fetched = report->fetched;
	if (check->progress)
		check->progress(check, report);
}

static void await_collection(struct copy_check *check);

static void on_unlocked(void *arg, int status, const struct err *e)
{
	struct copy_check *check = arg;

	check->lock_call = NULL;
	if (status == -ETIMEDOUT && !check->is_cancelled)
		await_collection(check);
	else if (status < 0)
		check->done(check, status, e);
	else
		results_await_sync(check->tracker, &check->sync);
}

/* Waits until Kubo is not collecting garbage, and then for a sync. */
static void await_collection(struct copy_check *check)
{
	if (check->is_cancelled ||
	    kubo_pin_lock(check->tracker->opt.kubo, on_unlocked, check, &check->lock_call) < 0)
		results_await_sync(check->tracker, &check->sync);
}

static void on_root_pinned(void *arg, int status, const struct err *e)
{
	struct copy_check *check = arg;

	check->lock_call = NULL;
	check->is_framed = status < 0;
	if (status < 0)
		check->done(check, status, e);
	else
		results_await_sync(check->tracker, &check->sync);
}

/* A collection can delete the blocks below a filled hole until the root is pinned, so the check
 * begins again after that. */
static void pin_root(struct copy_check *check)
{
	struct err e;
	const int r = check->is_cancelled ? -ECANCELED
					  : kubo_pin_root(check->tracker->opt.kubo, check->cid, 0,
							  on_root_pinned, check, &check->lock_call);

	kubo_walk_result_deinit(&check->result);
	if (r < 0)
		check->done(check, err_sys(&e, r, "could not pin the healed copy"), &e);
}

static bool needs_root_pin(const struct copy_check *check)
{
	return check->is_framed && !partial_lacks_root(check->cid, &check->result) &&
	       (check->result.n_bad == 0 ||
		partial_compare(check->tracker, check->cid, &check->result) & HOLES_FILLED);
}

/* The scrub leaves a partial copy to its attempts. So a survey from before the scrub is a base only
 * for further partial copies. */
static bool needs_fresh_base(const struct copy_check *check)
{
	return check->result.n_bad == 0 && check->base.is_partial &&
	       verified_is_old(check->tracker, &check->base);
}

/* Returns whether the check has skipped subtrees whose entries have ended since. A scrub
 * that has begun meanwhile reads the copy anyway. */
static bool has_lost_entries(const struct copy_check *check)
{
	return check->has_used_entries && !verified_is_overtaken(check->tracker, check->checked) &&
	       check->epoch != subtrees_epoch(&check->tracker->subtrees).number;
}

/* Continues after a walk that has reached its end, with or without bad blocks. */
static void continue_check(struct copy_check *check, int status, const struct err *e)
{
	struct err reason;

	partial_add_holes(&check->result, &check->holes);
	if (needs_root_pin(check)) {
		pin_root(check);
	} else if (needs_fresh_base(check)) {
		check->base = (struct walk_base){ .since_ns = check->base.since_ns };
		check->checked = verified_time(check->tracker, clock_now_ns());
		kubo_walk_result_deinit(&check->result);
		await_collection(check);
	} else if (has_lost_entries(check)) {
		kubo_walk_result_deinit(&check->result);
		await_collection(check);
	} else if (check->result.n_healed == 0 &&
		   (!check->result.lacks_paths || check->n_walks >= WALKS_MAX)) {
		check->has_ended_well = true;
		check->done(check, status, e);
	} else if (check->n_walks < WALKS_MAX) {
		await_collection(check);
	} else {
		err_set(&reason, -EIO,
			"Kubo keeps losing the blocks that it fetches: check its disk");
		check->done(check, -EIO, &reason);
	}
}

static void on_walked(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct copy_check *check = arg;
	struct err reason;

	check->call = NULL;
	check->bytes += result->bytes;
	check->n_healed += result->n_healed;
	check->n_unhashed += check->n_walks == 1 ? result->n_unhashed : 0;
	check->n_oversized += result->n_oversized;
	check->has_used_entries |= result->has_used_entries;
	if (result->has_used_entries && result->hashed_ns < check->checked.ns &&
	    check->checked.ns <= clock_now_ns())
		check->checked.ns = result->hashed_ns;
	atomic_fetch_add(&check->tracker->scrub.checked_bytes, result->bytes);
	kubo_walk_result_deinit(&check->result);
	check->result = *result;
	*result = (struct kubo_walk_result){ .bytes = 0 };
	if (check->result.n_healed > 0)
		log_info("fetched %llu damaged or lost blocks of %s again",
			 (unsigned long long)check->result.n_healed, cid_text(check->cid).s);
	if (status == -ECANCELED && check->no_room.code < 0 && !check->is_cancelled)
		check->done(check, err_set(&reason, -ENOSPC, "%s", check->no_room.msg), &reason);
	else if (status == 0 || (status == -EIO && check->result.has_marks && !check->is_scrub))
		continue_check(check, status, e);
	else
		check->done(check, status, e);
}

/* The check is as old as its base, which was chosen before the check began. A time in the future
 * counts as never, so it is the oldest. */
static void take_time_of_base(struct copy_check *check)
{
	const struct check_time base = check->base.checked;

	if (base.ns < check->checked.ns || base.ns > clock_now_ns())
		check->checked.ns = base.ns;
	check->checked.scrub_ns = base.scrub_ns;
}

static int start_walk(struct copy_check *check)
{
	struct kubo_walk_options opt = copy_check_walk_options(check->tracker, check->cid);

	opt.purpose = check->is_scrub ? KUBO_WALK_CHECK_UNTIL_BAD : KUBO_WALK_CHECK;
	opt.is_direct = check->is_direct;
	opt.patience_ms = check->is_local ? 0 : PATIENCE_MS;
	opt.progress = on_progress;
	opt.tree.resume = &check->resume;
	opt.tree.gives_all_paths = true;
	opt.holes = &check->holes;
	opt.memory = (struct kubo_walk_memory){ .subtrees = &check->tracker->subtrees,
						.since_ns = check->base.since_ns,
						.pinned_ns = check->pinned_ns,
						.cover = check->cover };
	check->has_used_entries &= check->result.has_marks;
	if (!check->has_used_entries)
		check->epoch = subtrees_epoch(opt.memory.subtrees).number;
	if (check->n_walks++ == 0 && check->known_holes)
		block_marks_copy(&check->holes, check->known_holes);
	/* A hole that was cut from a list is no new damage. */
	opt.expects_holes = check->expects_holes || check->holes.n >= HOLES_MAX;
	check->n_fetched = 0;
	if (check->result.has_marks) { /* Only the marked blocks are read again. */
		opt.tree.base = check->cid;
		opt.tree.marks = &check->result.marks;
		return kubo_walk(check->tracker->opt.kubo, &opt, on_walked, check, &check->call);
	}
	if (cid_defined(&check->base.cid))
		take_time_of_base(check);
	return copy_check_walk(check->tracker, &opt, &check->base, on_walked, check, &check->call);
}

void copy_check_read(struct copy_check *check)
{
	const int r = check->is_cancelled ? -ECANCELED : start_walk(check);
	struct err e;

	if (r < 0)
		check->done(check, err_sys(&e, r, "could not check the copy"), &e);
}

static void on_synced(struct sync_waiter *waiter, const struct err *sync_error)
{
	struct copy_check *check = container_of(waiter, struct copy_check, sync);

	check->has_failed_sync = sync_error->code < 0;
	if (check->has_failed_sync)
		check->done(check, -EIO, sync_error);
	else if (check->synced && !check->is_cancelled)
		check->synced(check);
	else
		copy_check_read(check);
}

void copy_check_start(struct tracker *tracker, struct copy_check *check)
{
	check->tracker = tracker;
	check->sync.done = on_synced;
	if (check->has_root_pin && !check->is_direct)
		check->cover = subtrees_begin_cover(&tracker->subtrees, check->cid);
	check->checked =
	    verified_time(tracker, check->checked.ns != 0 ? check->checked.ns : clock_now_ns());
	if (check->is_new_pin)
		results_await_sync(tracker, &check->sync);
	else if (!check->is_scrub || start_walk(check) < 0)
		await_collection(check);
}
