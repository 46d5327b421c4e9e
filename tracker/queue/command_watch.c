#include "tracker/queue/command_watch.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define RESTART_MIN_MS 60000 /* Restarts that are closer together count as one series. */
#define RESTARTS_MAX 5       /* Further restarts of a series are ignored. */

static void note_unpinned(struct tracker *tracker, const char *path)
{
	static const char prefix[] = "/ipfs/";
	struct command_watch *watch = &tracker->watch;
	struct cid cid;
	bool is_known;

	if (path && strncmp(path, prefix, strlen(prefix)) == 0)
		path += strlen(prefix);
	is_known = path && cid_parse(path, strlen(path), &cid, NULL) == 0;
	subtrees_end_covers(&tracker->subtrees, is_known ? &cid : NULL);
	if (watch->n_unpinned == WATCH_CIDS_MAX || !is_known)
		reconcile_defer(tracker);
	else
		cid_copy(&watch->unpinned[watch->n_unpinned++], &cid);
}

static void on_command(void *arg, const struct kubo_command *command)
{
	struct tracker *tracker = arg;
	struct command_watch *watch = &tracker->watch;

	snprintf(watch->last_started, sizeof(watch->last_started), "%s", command->started);
	if (watch->has_baseline && command->id == watch->poll_id &&
	    strcmp(watch->last_started, watch->poll_started) != 0)
		watch->renumbered = true;
	if (!watch->has_baseline || command->id <= watch->seen)
		return;
	watch->n_listed += command->id != watch->last_listed;
	watch->last_listed = command->id;
	if (strcmp(command->name, "pin/rm") != 0 && strcmp(command->name, "pin/update") != 0)
		return;
	if (command->argument &&
	    strcmp(command->argument, KUBO_LOCK_CID) == 0) /* see kubo_pin_lock */
		return;
	/* A command that is still running is processed by the next poll. */
	if (command->active && command->id < watch->unfinished)
		watch->unfinished = command->id;
	else if (!command->active)
		note_unpinned(tracker, command->argument);
}

/* Returns whether Kubo's pin of @cid protects a copy for which no status says `pinned`: a partial
 * one, whose pin may be its frame, or one that has left the pinset. */
static bool needs_restoration(const struct tracker *tracker, const struct store_txn *txn,
			      const struct cid *cid)
{
	struct partial_copy copy = { .n_holes = 0 };
	unsigned reasons;

	while (tracker->partials.n_copies > 0 && holes_next_copy(txn, &copy.cid, &copy) == 0)
		if (cid_equal(partial_pinned_cid(&copy), cid))
			return copy.is_surveyed || copy.has_root_pin;
	reasons = keep_stored_reasons(tracker, txn, cid);
	return (reasons & KEEP_AS_COPY) && !(reasons & KEEP_FOR_PINSET) &&
	       !partial_read(txn, cid, &copy);
}

/* Compares unpinned CIDs with Kubo if they should be pinned, here or as handover copies. If Kubo
 * may have pinned a CID before, and that is not saved yet, the CID stays for the next answer. */
static void check_unpinned(struct tracker *tracker)
{
	struct command_watch *watch = &tracker->watch;
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	unsigned n = watch->n_unpinned;
	bool has_lost_pin = false;

	if (n == 0 || store_read(tracker->opt.store, &txn) < 0)
		return;
	watch->n_unpinned = 0;
	for (unsigned i = 0; i < n; i++) {
		has_lost_pin = has_lost_pin || needs_restoration(tracker, txn, &watch->unpinned[i]);
		if (pinset_find(txn, &watch->unpinned[i], &row) < 0 ||
		    status_get(txn, row.serial, &status) < 0)
			continue;
		if (ops_find(tracker, false, row.serial) ||
		    (reconcile_is_running(tracker) && status.status != STATUS_PINNED &&
		     status.status != STATUS_REMOTE))
			cid_copy(&watch->unpinned[watch->n_unpinned++], &watch->unpinned[i]);
		else if (status.status == STATUS_PINNED)
			tracker_recover(tracker, &watch->unpinned[i]);
		else if (status.status == STATUS_REMOTE && status.was_pinned)
			queue_check_handover(tracker, txn, &row, &status);
	}
	store_read_end(txn);
	if (has_lost_pin)
		reconcile_request(tracker);
}

/* Numbers that restart again and again come from several Kubo nodes behind one address. */
static void take_restart(struct tracker *tracker)
{
	struct command_watch *watch = &tracker->watch;
	int64_t now = clock_mono_ms();

	watch->has_baseline = false;
	watch->restarts = now - watch->restarted_ms < RESTART_MIN_MS ? watch->restarts + 1 : 1;
	watch->restarted_ms = now;
	if (watch->restarts <= RESTARTS_MAX)
		kubo_monitor_note_restart(tracker);
}

static void take_answer(struct tracker *tracker, uint64_t last)
{
	struct command_watch *watch = &tracker->watch;
	uint64_t made = last - watch->seen, own = watch->own_calls_now - watch->own_calls;

	if (watch->has_baseline && (last < watch->seen || watch->renumbered)) {
		take_restart(tracker);
		return;
	}
	/* All commands that are missing in the list may be our own. */
	if (watch->has_baseline && made > watch->n_listed && made != own)
		reconcile_defer(tracker);
	check_unpinned(tracker);
	watch->seen = watch->unfinished <= last ? watch->unfinished - 1 : last;
	watch->own_calls = watch->own_calls_now;
	watch->poll_id = last;
	memcpy(watch->poll_started, watch->last_started, sizeof(watch->poll_started));
	watch->has_baseline = true;
	reconcile_start_deferred(tracker);
}

static void on_commands(void *arg, int status, uint64_t last, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->watch.call = NULL;
	if (!tracker->closing && status == 0 && tracker->monitor.known.up) {
		take_answer(tracker, last);
	} else if (!tracker->closing && (status == -EREMOTEIO || status == -EBADMSG)) {
		log_info("Kubo does not list its commands (%s): pins that other programs remove "
			 "there are noticed only every pin_recover_interval",
			 e->msg);
		tracker->watch.is_unsupported = true;
	} else if (!tracker->closing && kubo_monitor_is_connection_error(status)) {
		kubo_monitor_suspect(tracker);
	}
	runtime_unref(tracker);
}

void command_watch_poll(struct tracker *tracker)
{
	struct command_watch *watch = &tracker->watch;

	if (watch->call || watch->is_unsupported || !tracker->monitor.known.up ||
	    tracker->monitor.is_suspect)
		return;
	watch->unfinished = UINT64_MAX;
	watch->renumbered = false;
	watch->last_listed = watch->seen;
	watch->n_listed = 0;
	runtime_ref(tracker);
	if (kubo_commands(tracker->opt.kubo, on_command, on_commands, tracker, &watch->call) < 0)
		runtime_unref(tracker);
	watch->own_calls_now = kubo_calls(tracker->opt.kubo);
}

void command_watch_reset(struct tracker *tracker)
{
	tracker->watch.has_baseline = false;
	tracker->watch.is_unsupported = false;
}

void command_watch_stop(struct tracker *tracker)
{
	if (tracker->watch.call)
		kubo_cancel(tracker->watch.call);
}
