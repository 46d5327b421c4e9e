#include "tracker/scrub/leftovers.h"

#include <string.h>

#include "tracker/tracker_internal.h"

static bool is_leftover(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;

	return checks_get(txn, cid, &record) == 0 &&
	       (keep_reasons(tracker, txn, cid) & ~(unsigned)KEEP_UPDATE_SOURCE) == 0;
}

/* The next collection that fails makes all leftovers get another check. */
static void note_failure(struct tracker *tracker)
{
	block_marks_deinit(&tracker->leftovers.checked);
}

static void consider(struct tracker *tracker, const struct store_txn *txn, const struct cid *cid)
{
	struct block_marks *checked = &tracker->leftovers.checked;

	if (due_clear(tracker, DUE_LEFTOVER_CHECKS))
		block_marks_deinit(checked);
	if (block_marks_have(checked, cid) || !is_leftover(tracker, txn, cid))
		return;
	if (buf_printf(&tracker->leftovers.cids, "%s%c", cid_text(cid).s, '\0') < 0 ||
	    block_marks_insert(checked, cid) < 0)
		note_failure(tracker);
}

static void on_listed(void *arg, const struct cid *cid)
{
	struct tracker *tracker = arg;
	struct partial_copy copy;
	struct store_txn *txn;

	if (tracker->closing || store_read(tracker->opt.store, &txn) < 0) {
		note_failure(tracker);
		return;
	}
	if (holes_get_copy(txn, cid, &copy) < 0)
		consider(tracker, txn, cid);
	store_read_end(txn);
}

static void on_listing_done(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->leftovers.listing = NULL;
	if (status < 0)
		note_failure(tracker);
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

/* Kubo does not list the root of a copy that has a frame. */
static void begin_search(struct tracker *tracker, const struct store_txn *txn)
{
	struct partial_copy copy = { .n_holes = 0 };

	due_clear(tracker, DUE_LEFTOVER_SEARCH);
	while (holes_next_copy(txn, &copy.cid, &copy) == 0)
		consider(tracker, txn, &copy.cid);
	if (kubo_pin_ls(tracker->opt.kubo, KUBO_RECURSIVE, on_listed, on_listing_done, tracker,
			&tracker->leftovers.listing) == 0)
		runtime_ref(tracker);
	else
		note_failure(tracker);
}

static void on_checked(struct recheck *recheck, enum recheck_result result)
{
	struct tracker *tracker = container_of(recheck, struct tracker, leftovers.recheck);

	if (result == RECHECK_ABORTED || result == RECHECK_UNSAVED)
		note_failure(tracker);
	if (result == RECHECK_DAMAGED)
		due_set(tracker, DUE_FRAME_CHECKS);
	runtime_schedule(tracker);
}

static void check_next(struct tracker *tracker, const struct store_txn *txn)
{
	struct tracker_leftovers *leftovers = &tracker->leftovers;
	const char *text = (const char *)leftovers->cids.data + leftovers->next;
	struct cid cid;

	if (cid_parse(text, strlen(text), &cid, NULL) < 0 || !is_leftover(tracker, txn, &cid)) {
		runtime_schedule_in(tracker, 1);
	} else if (claims_block(tracker, WORK_HISTORY_RECHECK, &cid)) {
		return;
	} else {
		recheck_prepare_leftover(tracker, txn, &leftovers->recheck, &cid);
		leftovers->recheck.done = on_checked;
		recheck_start(tracker, &leftovers->recheck);
	}
	leftovers->next += strlen(text) + 1;
	if (leftovers->next == leftovers->cids.len) {
		buf_deinit(&leftovers->cids);
		leftovers->next = 0;
	}
}

void leftovers_continue(struct tracker *tracker)
{
	const struct tracker_leftovers *leftovers = &tracker->leftovers;
	struct store_txn *txn;

	if ((leftovers->cids.len == 0 && !due_has(tracker, DUE_LEFTOVER_SEARCH)) ||
	    leftovers->listing || leftovers->recheck.is_running || tracker->closing ||
	    !gate_is_open(tracker, JOB_LEFTOVERS) || store_read(tracker->opt.store, &txn) < 0)
		return;
	if (leftovers->cids.len > 0)
		check_next(tracker, txn);
	else
		begin_search(tracker, txn);
	store_read_end(txn);
}

void leftovers_stop(struct tracker *tracker)
{
	if (tracker->leftovers.listing)
		kubo_cancel(tracker->leftovers.listing);
	buf_deinit(&tracker->leftovers.cids);
	block_marks_deinit(&tracker->leftovers.checked);
}
