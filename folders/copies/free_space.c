#include "folders/copies/free_space.h"

#include <errno.h>
#include <string.h>

#include "cluster/context/log_events.h"
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/journal/journal.h"
#include "cluster/safety/complete.h"
#include "folders/blocking.h"
#include "folders/copies/last_copy.h"
#include "folders/internal.h"
#include "folders/versions/removal.h"
#include "store/versions/earlier_versions.h"
#include "tracker/core/keep.h"
#include "tracker/kubo.h"
#include "tracker/space.h"
#include "util/clock.h"
#include "util/json_write.h"
#include "util/pace.h"
#include "util/program.h"

#define POLL_MS 100
/* A version counts as staying if none has gone for this time, in which Kubo has not collected. */
#define STALLED_MS 15000

struct attempt {
	struct folders *folders;
	struct cluster *cluster;
	const char *folder;
	const struct earlier_versions *versions;
	const struct cluster_who *who;
	struct err obstacle; /* why a version stays; its code is 0 if none does */
	uint64_t freed_bytes;
};

/* Returns false if the peer shuts down. */
static bool pause_briefly(const struct attempt *attempt)
{
	pace_note_work(attempt->cluster->opt.pace);
	return blocking_pause(attempt->folders, POLL_MS);
}

static int refuse_shutdown(struct err *e)
{
	return err_set(e, -ESHUTDOWN, "the peer is shutting down");
}

/* No version is given up while Kubo cannot free its space. Kubo may be starting with the peer. */
static int await_kubo(const struct attempt *attempt, struct err *e)
{
	struct tracker *tracker = attempt->cluster->tracker;
	const int64_t until_ms = clock_mono_ms() + STALLED_MS;
	struct tracker_kubo kubo = { 0 };

	if (tracker_unpin_refusal(tracker))
		return err_set(e, -EBUSY,
			       "this peer unpins nothing, so no version was given up: turn off "
			       "unpin_disable in service.json, and restart pinfs");
	for (tracker_kubo(tracker, &kubo); !kubo.up; tracker_kubo(tracker, &kubo)) {
		if (clock_mono_ms() >= until_ms)
			return err_set(e, -EBUSY,
				       "Kubo does not answer, so no version was given up: start it "
				       "with %s, and repeat the command. If its disk is full, "
				       "Kubo first needs a few MB that you free there",
				       program_kubo_command());
		if (!pause_briefly(attempt))
			return refuse_shutdown(e);
	}
	return 0;
}

/* ---- the versions that Kubo still pins ---- */

static void explain_unpin(struct attempt *attempt, const struct unpin_row *unpin)
{
	const struct cid_text cid = cid_text(&unpin->cid);

	if (unpin->error[0])
		err_set(&attempt->obstacle, -EBUSY,
			"Kubo could not unpin the version %s (%.150s): see status/errors, and "
			"repeat the command when it has",
			cid.s, unpin->error);
	else if (cluster_is_behind(attempt->cluster, true))
		err_set(
		    &attempt->obstacle, -EBUSY,
		    "the version %s stays, because this peer may lack changes of other machines "
		    "that bring it back: connect them or wait ten minutes, and repeat the "
		    "command",
		    cid.s);
	else
		err_set(&attempt->obstacle, -EBUSY,
			"Kubo has not unpinned the version %s yet, because it is busy or an "
			"unfinished pin needs that version: see health/problems, and repeat the "
			"command later",
			cid.s);
}

static void explain_last_version(struct attempt *attempt, const struct note *note)
{
	const struct cid_text cid = cid_text(&note->cid);

	if (cluster_is_behind(attempt->cluster, false))
		err_set(&attempt->obstacle, -EBUSY,
			"the version %s stays, because this peer lacks changes of other machines "
			"that may bring it back: repeat the command when it has caught up",
			cid.s);
	else
		err_set(&attempt->obstacle, -EBUSY,
			"the version %s stays, because it may be the last whole copy of files that "
			"still exist: repeat the command when status/copies shows all copies. To "
			"risk these files, first write its CID to ipfs/release",
			cid.s);
}

/* Returns the number of versions that Kubo still pins for this name, and explains one of them. A
 * CID that is kept for another name or pin does not count. */
static size_t count_staying(struct attempt *attempt, const struct store_txn *txn)
{
	const struct cid *cids = earlier_versions_cids(attempt->versions);
	struct note_place place = { 0 };
	struct unpin_row unpin;
	struct note note;
	size_t n = 0;

	attempt->obstacle.code = 0;
	while (notes_next(txn, NOTE_LAST_VERSION, attempt->folder, &place, &note) == 0)
		if (n++ == 0)
			explain_last_version(attempt, &note);
	for (size_t i = 0; i < earlier_versions_count(attempt->versions); i++)
		if (unpin_find(txn, &cids[i], &unpin) == 0 &&
		    (keep_stored_reasons(attempt->cluster->tracker, txn, &cids[i]) &
		     ~(unsigned)KEEP_UNREADABLE) == 0 &&
		    n++ == 0)
			explain_unpin(attempt, &unpin);
	return n;
}

/* Waits until Kubo has unpinned the versions, or sets attempt.obstacle. Other unpins get as much
 * time, since the temporary pin of an upload or of a closed file can have the same blocks. */
static int await_unpins(struct attempt *attempt, struct err *e)
{
	struct tracker *tracker = attempt->cluster->tracker;
	int64_t progress_ms = clock_mono_ms();
	size_t n_before = SIZE_MAX;

	while (pause_briefly(attempt)) {
		struct store_txn *txn;
		bool has_others;
		size_t n;
		const int r = store_read(attempt->cluster->opt.store, &txn);

		if (r < 0)
			return err_sys(e, r, "cannot read the pinset");
		n = count_staying(attempt, txn);
		has_others = unpin_has_untried(txn);
		store_read_end(txn);
		if (n < n_before || tracker_is_collecting(tracker))
			progress_ms = clock_mono_ms();
		n_before = n;
		if ((n == 0 && !has_others) || clock_mono_ms() >= progress_ms + STALLED_MS)
			return 0;
	}
	return refuse_shutdown(e);
}

/* ---- the steps ---- */

static int collect(struct attempt *attempt, struct err *e)
{
	struct blocking_answer *answer;
	int r = blocking_post(attempt->folders, cluster_request_new(CLUSTER_COLLECT), &answer, e);

	if (r < 0)
		return r;
	blocking_wait(attempt->folders, answer, INT64_MAX);
	r = blocking_result(answer, NULL, e);
	if (r == 0)
		attempt->freed_bytes += blocking_request_of(answer)->collect.freed_bytes;
	blocking_release(answer);
	return r;
}

static int give_up_and_collect(struct attempt *attempt, struct err *e)
{
	int r = removal_unpin(attempt->folders, earlier_versions_cids(attempt->versions),
			      attempt->versions->n_pinned, true, attempt->who, e);

	if (r < 0)
		return r;
	r = removal_end_records(attempt->folders, attempt->folder, NULL, e);
	if (r < 0)
		return r;
	r = await_unpins(attempt, e);
	if (r < 0)
		return r;
	r = collect(attempt, e);
	if (r < 0 || attempt->obstacle.code == 0)
		return r;
	return err_set(e, -EBUSY, "%llu bytes were freed, but %.450s",
		       (unsigned long long)attempt->freed_bytes, attempt->obstacle.msg);
}

static void audit(const struct attempt *attempt, int status, const struct err *e)
{
	char name[NAME_FOLDER_MAX + 1];
	struct buf more = BUF_INIT(0);

	name_shown(attempt->folder, strlen(attempt->folder), name);
	if (json_write_member(&more, "name", name, strlen(name)) == 0 &&
	    buf_printf(&more, ",\"versions\":%zu,\"freed_bytes\":%llu",
		       earlier_versions_count(attempt->versions),
		       (unsigned long long)attempt->freed_bytes) == 0 &&
	    buf_terminate(&more) == 0)
		audit_line(attempt->cluster, attempt->who, "free", (const char *)more.data, status,
			   status < 0 ? e->msg : NULL);
	buf_deinit(&more);
	journal_flush(attempt->cluster->audit);
}

int free_space_of(struct folders *folders, const char *folder,
		  const struct earlier_versions *versions, const struct cluster_who *who,
		  uint64_t *ret_bytes, struct err *e)
{
	struct attempt attempt = { folders, folders->cluster, folder, versions, who };
	int r = atomic_load(&folders->is_drained) ? refuse_shutdown(e) : await_kubo(&attempt, e);

	if (r < 0)
		return r;
	/* An automatic collection would take a part of the bytes, and delay the further unpins. */
	tracker_delay_gc(attempt.cluster->tracker, true);
	last_copy_urge(folders, folder);
	r = give_up_and_collect(&attempt, e);
	last_copy_urge(folders, "");
	tracker_delay_gc(attempt.cluster->tracker, false);
	audit(&attempt, r, e);
	if (r == 0)
		*ret_bytes = attempt.freed_bytes;
	return r;
}
