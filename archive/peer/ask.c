#include "archive/peer/ask.h"

#include <assert.h>
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/pin_status.h"
#include "cluster/rpc/replies.h"
#include "cluster/safety/complete.h"
#include "content/content.h"
#include "content/sync.h"
#include "store/pinset.h"
#include "tracker/core/keep.h"
#include "tracker/space.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/timer.h"

#define CANCEL_CHECK_MS 100
#define RETRIES_AT_ONCE 16 /* A member accepts only a limited number of calls at a time. */
#define CATCH_UP_MS timer_ms("archive_catch_up", 30000)
#define CATCH_UP_CHECK_MS 20
#define READY_MS timer_ms("archive_ready", 3 * 60 * 1000)
#define CHANGES_MS timer_ms("archive_changes", 60000)

/* ---- requests ---- */

/* What the worker and the loop share. The last of the two frees it, with the request. */
struct question {
	struct cluster_request *rq;
	sem_t answered;
	int status;
	atomic_int references;
};

static void question_release(struct question *question)
{
	if (atomic_fetch_sub(&question->references, 1) > 1)
		return;
	cluster_request_free(question->rq);
	sem_destroy(&question->answered);
	free(question);
}

static void on_answer(struct cluster_request *rq, int status)
{
	struct question *question = rq->arg;

	question->status = status;
	sem_post(&question->answered);
	question_release(question);
}

/* Posts @rq, which may be NULL, and takes ownership of it. Returns NULL if memory is short. */
static struct question *question_post(const struct archive_peer *peer, struct cluster_request *rq)
{
	struct question *question = rq ? calloc(1, sizeof(*question)) : NULL;

	if (!question) {
		cluster_request_free(rq);
		return NULL;
	}
	sem_init(&question->answered, 0, 0);
	atomic_init(&question->references, 2);
	question->rq = rq;
	rq->who = peer->who;
	rq->done = on_answer;
	rq->arg = question;
	cluster_post(peer->cluster, rq);
	return question;
}

/* Like archive_job_check. A collection, which has a timeout of its own, counts as progress. */
static int check_while_waiting(const struct archive_peer *peer, struct err *e)
{
	struct tracker *tracker = cluster_tracker(peer->cluster);

	if (tracker && tracker_is_collecting(tracker))
		archive_job_touch(peer->job);
	return archive_job_check(peer->job, e);
}

static int await_answer(const struct archive_peer *peer, struct question *question, struct err *e)
{
	for (;;) {
		const struct timespec until =
		    clock_timespec(clock_now_ns() + CANCEL_CHECK_MS * NS_PER_MS);
		int r;

		if (sem_timedwait(&question->answered, &until) == 0)
			break;
		r = check_while_waiting(peer, e);
		if (r < 0) {
			cluster_request_cancel(question->rq);
			return r;
		}
	}
	return question->status < 0 ? err_copy(e, question->status, &question->rq->error) : 0;
}

int archive_ask(const struct archive_peer *peer, struct cluster_request *rq,
		struct cluster_request **ret, struct err *e)
{
	struct question *question;
	int r = archive_job_check(peer->job, e);

	if (r < 0) {
		cluster_request_free(rq);
		return r;
	}
	question = question_post(peer, rq);
	if (!question) {
		err_sys(e, -ENOMEM, "cannot ask the peer");
		return -ENOMEM;
	}
	r = await_answer(peer, question, e);
	if (r == 0 && ret) {
		*ret = rq;
		question->rq = NULL;
	}
	question_release(question);
	return r;
}

int archive_ask_retries(const struct archive_peer *peer, const struct cid *cids, size_t n,
			struct err *e)
{
	for (size_t first = 0; first < n && !peer->job->is_cancelled; first += RETRIES_AT_ONCE) {
		struct question *questions[RETRIES_AT_ONCE] = { NULL };

		for (size_t i = 0; i < RETRIES_AT_ONCE && first + i < n; i++) {
			struct cluster_request *rq = cluster_request_recover(&cids[first + i]);

			if (rq)
				rq->recover.has_content = true;
			questions[i] = question_post(peer, rq);
		}
		for (size_t i = 0; i < RETRIES_AT_ONCE; i++) {
			if (!questions[i])
				continue;
			if (!peer->job->is_cancelled)
				await_answer(peer, questions[i], NULL);
			question_release(questions[i]);
		}
	}
	return archive_job_check(peer->job, e);
}

int archive_pause(const struct archive_peer *peer, int64_t ms, struct err *e)
{
	for (; ms > 0 && !peer->job->is_cancelled; ms -= CANCEL_CHECK_MS)
		uv_sleep((unsigned)(ms < CANCEL_CHECK_MS ? ms : CANCEL_CHECK_MS));
	return check_while_waiting(peer, e);
}

/* ---- the pinset ---- */

/* A daily save blocks no user, so it waits for full readiness, which includes a raft quorum. */
static bool is_worth_waiting(const struct archive_peer *peer)
{
	return peer->job->daily.is_step ? !cluster_is_ready(peer->cluster)
					: cluster_awaits_announcement(peer->cluster);
}

int archive_await_pinset(const struct archive_peer *peer, struct err *e)
{
	int64_t until_ms = clock_mono_ms() + READY_MS;

	while (is_worth_waiting(peer) && clock_mono_ms() < until_ms) {
		const int r = archive_pause(peer, CATCH_UP_CHECK_MS, e);

		if (r < 0)
			return r;
		archive_job_touch(peer->job);
	}
	until_ms = clock_mono_ms() + CATCH_UP_MS;
	while (cluster_complete(peer->cluster, NULL) < 0 || !cluster_caught_up(peer->cluster)) {
		const int r = archive_pause(peer, CATCH_UP_CHECK_MS, e);

		if (r < 0 || clock_mono_ms() >= until_ms)
			return r;
	}
	return 1;
}

/* ---- the changes in files/ ---- */

int archive_await_changes(const struct archive_peer *peer, struct buf *names, struct err *e)
{
	int r;

	if (!peer->content)
		return 0;
	r = sync_store_all(peer->content, CHANGES_MS, &peer->job->is_cancelled, names);
	if (r < 0)
		return err_sys(e, r, "cannot wait for the changes in files/");
	return archive_job_check(peer->job, e);
}

/* ---- copies ---- */

/* After a reset, or if release 0.2.0 has written to it, the store can list holes of a copy that is
 * whole, or that this peer no longer keeps. */
bool archive_list_holes(struct cluster *cluster, const struct store_txn *txn, const struct cid *cid,
			struct hole_list *ret)
{
	struct partial_copy copy;

	if (holes_get_copy(txn, cid, &copy) < 0 ||
	    !(keep_stored_reasons(cluster_tracker(cluster), txn, cid) & KEEP_AS_COPY))
		return false;
	holes_list(txn, cid, ret);
	return !status_is_pinned(txn, cid);
}

static bool has_all_but_holes(struct cluster *cluster, const struct store_txn *txn,
			      const struct cid *cid)
{
	struct hole_list holes;

	return holes_has_root(txn, cid) && archive_list_holes(cluster, txn, cid, &holes);
}

/* Adds the status of one member to @report. */
static void note_status(struct archive_report *report, const struct rpc_pin_info *info)
{
	const enum status_fault fault = status_fault(info->error.p, info->error.n);

	report->is_damaged |= status_fault_has_holes(info->error.p, info->error.n);
	if (report->is_damaged || fault == FAULT_NO_ROOM || fault == FAULT_DISK_FULL ||
	    info->status == STATUS_UNEXPECTEDLY_UNPINNED || info->copy.bytes > 0)
		report->copy = ARCHIVE_COPY_PARTIAL;
	if (copy_judge_answer(info) != COPY_COMING || fault == FAULT_AWAITS_KUBO)
		return;
	report->is_coming = true;
	report->is_busy |= info->copy.step == COPY_STEP_COLLECTING ||
			   (info->status == STATUS_PINNING && info->copy.step == COPY_STEP_NONE);
	report->bytes += info->copy.bytes;
}

/* Reports about @cid, and decodes its pin into @pin. Without @replies, it only finds out whether
 * the pin is gone, or is whole on this peer. Returns 0 or -errno. */
static int judge(struct cluster *cluster, const struct store_txn *txn,
		 struct cluster_replies *replies, const struct cid *cid, struct pin *pin,
		 struct archive_report *ret)
{
	struct status_row status = { 0 };
	struct cluster_copies copies;
	struct rpc_pin_info own, info;
	struct pin_row row;
	uint32_t statuses;
	int r = pinset_find(txn, cid, &row);

	*ret = (struct archive_report){ .copy = ARCHIVE_COPY_UNPINNED };
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = pinset_decode(&row, pin, NULL);
	if (r < 0)
		return r;
	r = cluster_copies(cluster, txn, &row, pin, replies, &copies);
	if (r < 0)
		return r;
	ret->copy = copy_sum(copies.by_state) > 0 ? ARCHIVE_COPY_WHOLE : ARCHIVE_COPY_NONE;
	if (ret->copy == ARCHIVE_COPY_WHOLE || !replies)
		return 0;
	r = cluster_pin_status(cluster, txn, row.serial, &status);
	if (r < 0 && r != -ENOENT)
		return r;
	ret->is_coming = copies.by_state[COPY_ABSENT] > 0;
	ret->is_damaged = has_all_but_holes(cluster, txn, cid);
	if (status.was_pinned || ret->is_damaged || copies.by_state[COPY_UNCONFIRMED] > 0)
		ret->copy = ARCHIVE_COPY_PARTIAL;
	else if (ret->is_coming || copies.by_state[COPY_COMING] > 0)
		ret->copy = ARCHIVE_COPY_COMING;
	own = (struct rpc_pin_info){ .status = status.status,
				     .error = { status.error, status.error_len } };
	cluster_describe_copy(cluster, txn, cid, &own.copy);
	for (size_t at = 0; replies_next(replies, cid, &own, &at, &info);)
		note_status(ret, &info);
	return cluster_holders(cluster, txn, &row, pin, replies, &statuses, ret->reason);
}

/* Judges the pins whose reports say ARCHIVE_COPY_NONE. Returns how many still do, or -errno. */
static int judge_open(struct cluster *cluster, struct cluster_replies *replies,
		      const struct cid *cids, size_t n, struct archive_report *reports,
		      struct err *e)
{
	struct candidates_view *members;
	struct store_txn *txn;
	struct pin pin;
	int n_open = 0, r = cluster_candidates(cluster, &members);

	if (r < 0)
		return err_sys(e, r, "cannot list the members");
	r = store_read(cluster_store(cluster), &txn);
	if (r < 0)
		goto out;
	pin_init(&pin);
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct archive_report *report = &reports[i];

		if (report->copy != ARCHIVE_COPY_NONE)
			continue;
		r = judge(cluster, txn, replies, &cids[i], &pin, report);
		report->is_stranded =
		    report->copy < ARCHIVE_COPY_WHOLE && candidates_is_stranded(members, &pin);
		n_open += report->copy == ARCHIVE_COPY_NONE;
	}
	pin_deinit(&pin);
	store_read_end(txn);
out:
	candidates_view_free(members);
	return r < 0 ? err_sys(e, r, "cannot read the statuses of the pins") : n_open;
}

int archive_ask_reports(const struct archive_peer *peer, const struct cid *cids, size_t n,
			struct archive_report *ret, struct err *e)
{
	struct cluster_request *rq;
	int r;

	assert(n <= ARCHIVE_ASK_MAX);
	for (size_t i = 0; i < n; i++)
		ret[i].copy = ARCHIVE_COPY_NONE;
	r = judge_open(peer->cluster, NULL, cids, n, ret, e);
	if (r <= 0)
		return r;
	rq = cluster_query_pins((size_t)r);
	for (size_t i = 0, n_asked = 0; rq && i < n; i++)
		if (ret[i].copy == ARCHIVE_COPY_NONE)
			cid_copy(&rq->statuses.cids[n_asked++], &cids[i]);
	r = archive_ask(peer, rq, &rq, e);
	if (r != 0)
		return r;
	r = judge_open(peer->cluster, cluster_query_of(rq)->replies, cids, n, ret, e);
	cluster_request_free(rq);
	return r < 0 ? r : 0;
}

int archive_ask_copies(const struct archive_peer *peer, const struct cid *cids, size_t n,
		       enum archive_copy *ret, struct err *e)
{
	struct archive_report *reports = calloc(n + 1, sizeof(*reports));
	int r;

	if (!reports)
		return err_sys(e, -ENOMEM, "cannot ask the peer");
	r = archive_ask_reports(peer, cids, n, reports, e);
	for (size_t i = 0; r == 0 && i < n; i++)
		ret[i] = reports[i].copy;
	free(reports);
	return r;
}
