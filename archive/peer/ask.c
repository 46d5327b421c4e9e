#include "archive/peer/ask.h"

#include <assert.h>
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/pins/pin_status.h"
#include "cluster/rpc/replies.h"
#include "cluster/shown.h"
#include "content/content.h"
#include "content/sync.h"
#include "store/pinset.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/timer.h"

#define CANCEL_CHECK_MS 100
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

static int await_answer(struct archive_job *job, struct question *question, struct err *e)
{
	for (;;) {
		const struct timespec until =
		    clock_timespec(clock_now_ns() + CANCEL_CHECK_MS * NS_PER_MS);
		int r;

		if (sem_timedwait(&question->answered, &until) == 0)
			break;
		r = archive_job_check(job, e);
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
	int r = archive_job_check(peer->job, e);
	struct question *question = rq && r == 0 ? calloc(1, sizeof(*question)) : NULL;

	if (!question) {
		cluster_request_free(rq);
		return r < 0 ? r : err_sys(e, -ENOMEM, "cannot ask the peer");
	}
	sem_init(&question->answered, 0, 0);
	atomic_init(&question->references, 2);
	question->rq = rq;
	rq->who = peer->who;
	rq->done = on_answer;
	rq->arg = question;
	cluster_post(peer->cluster, rq);
	r = await_answer(peer->job, question, e);
	if (r == 0 && ret) {
		*ret = rq;
		question->rq = NULL;
	}
	question_release(question);
	return r;
}

/* ---- the changes in files/ ---- */

struct changes_wait {
	struct content_task task;
	struct archive_job *job;
	struct buf *names;
	int64_t until_ms;
	int result;
	uv_sem_t ended;
};

static int run_changes_wait(struct content_task *task)
{
	struct changes_wait *wait = container_of(task, struct changes_wait, task);

	task->interrupted = wait->job->is_cancelled || clock_mono_ms() >= wait->until_ms;
	wait->result = sync_list_unstored(task, wait->names);
	return wait->result;
}

static void end_changes_wait(struct content_task *task)
{
	uv_sem_post(&container_of(task, struct changes_wait, task)->ended);
}

int archive_await_changes(const struct archive_peer *peer, struct buf *names, struct err *e)
{
	struct changes_wait wait = {
		.task = { .run = run_changes_wait,
			  .end = end_changes_wait,
			  .node = CONTENT_ROOT,
			  .name = "",
			  .changes = true },
		.job = peer->job,
		.names = names,
		.until_ms = clock_mono_ms() + CHANGES_MS,
	};

	if (!peer->content)
		return 0;
	wait.result = uv_sem_init(&wait.ended, 0);
	if (wait.result == 0) {
		content_post(peer->content, &wait.task);
		uv_sem_wait(&wait.ended);
		uv_sem_destroy(&wait.ended);
	}
	if (wait.result < 0)
		return err_sys(e, wait.result, "cannot wait for the changes in files/");
	return archive_job_check(peer->job, e);
}

/* ---- copies ---- */

/* Returns whether the status of a holder suggests that some member has blocks of the pin. */
static bool suggests_blocks(const struct rpc_pin_info *info)
{
	const enum status_fault fault = status_fault(info->error.p, info->error.n);

	if (info->status == STATUS_PIN_ERROR)
		return fault == FAULT_DAMAGED || fault == FAULT_NO_ROOM || fault == FAULT_DISK_FULL;
	return info->status == STATUS_UNEXPECTEDLY_UNPINNED;
}

/* Returns the enum archive_copy of @cid, or -errno. It decodes the pin into @pin. */
static int judge(struct cluster *cluster, const struct store_txn *txn,
		 struct cluster_replies *replies, const struct cid *cid, struct pin *pin)
{
	struct status_row status = { 0 };
	struct cluster_copies copies;
	struct rpc_pin_info own, info;
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	if (r < 0)
		return r == -ENOENT ? ARCHIVE_COPY_UNPINNED : r;
	r = pinset_decode(&row, pin, NULL);
	if (r < 0)
		return r;
	r = cluster_copies(cluster, txn, &row, pin, replies, &copies);
	if (r < 0)
		return r;
	if (copy_sum(copies.by_state) > 0)
		return ARCHIVE_COPY_WHOLE;
	r = cluster_pin_status(cluster, txn, row.serial, &status);
	if (r < 0 && r != -ENOENT)
		return r;
	if (status.held || copies.by_state[COPY_UNCONFIRMED] > 0 ||
	    copies.by_state[COPY_COMING] > 0 || copies.by_state[COPY_ABSENT] > 0)
		return ARCHIVE_COPY_PARTIAL;
	own = (struct rpc_pin_info){ .status = status.status,
				     .error = { status.error, status.error_len } };
	for (size_t at = 0; replies_next(replies, cid, &own, &at, &info);)
		if (suggests_blocks(&info))
			return ARCHIVE_COPY_PARTIAL;
	return ARCHIVE_COPY_NONE;
}

int archive_ask_copies(const struct archive_peer *peer, const struct cid *cids, size_t n,
		       enum archive_copy *ret, struct err *e)
{
	struct cluster_request *rq;
	struct store_txn *txn;
	struct pin pin;
	int r;

	assert(n <= ARCHIVE_ASK_MAX);
	if (n == 0)
		return 0;
	rq = cluster_query_pins(n);
	for (size_t i = 0; rq && i < n; i++)
		cid_copy(&rq->statuses.cids[i], &cids[i]);
	r = archive_ask(peer, rq, &rq, e);
	if (r < 0)
		return r;
	r = store_read(cluster_store(peer->cluster), &txn);
	if (r < 0)
		goto out;
	pin_init(&pin);
	for (size_t i = 0; r >= 0 && i < n; i++) {
		r = judge(peer->cluster, txn, cluster_query_of(rq)->replies, &cids[i], &pin);
		if (r >= 0)
			ret[i] = (enum archive_copy)r;
	}
	pin_deinit(&pin);
	store_read_end(txn);
out:
	cluster_request_free(rq);
	return r < 0 ? err_sys(e, r, "cannot read the statuses of the pins") : 0;
}
