/* Lets the thread of a job wait for a request to the peer's loop. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/rpc/query.h"
#include "http/web/job.h"
#include "util/clock.h"

#define CHECK_NS (100 * NS_PER_MS)

/* A request that the job and the peer's loop share. The answer can arrive after the job has ended,
 * so the side that finishes last frees the struct. */
struct question {
	uv_mutex_t lock;
	uv_cond_t answered;
	unsigned users;
	struct cluster_request *request; /* NULL once the job has taken it back */
	int status;
};

/* The caller holds the lock, which this function releases. */
static void leave(struct question *question)
{
	const bool is_last = --question->users == 0;

	uv_cond_signal(&question->answered);
	uv_mutex_unlock(&question->lock);
	if (!is_last)
		return;
	cluster_request_free(question->request);
	uv_cond_destroy(&question->answered);
	uv_mutex_destroy(&question->lock);
	free(question);
}

static void on_answer(struct cluster_request *request, int status)
{
	struct question *question = request->arg;

	import_free(cluster_import_take(request)); /* It belongs to this thread. */
	uv_mutex_lock(&question->lock);
	question->status = status;
	leave(question);
}

static void set_user(struct cluster_who *who, const struct change_caller *caller)
{
	who->uid = caller->uid;
	snprintf(who->address, sizeof(who->address), "%s", caller->address);
	snprintf(who->user, sizeof(who->user), "%s", caller->user);
	snprintf(who->program, sizeof(who->program), "%s", caller->program);
}

int job_ask(struct job *job, struct cluster_request **request, int64_t until_ms)
{
	struct question *question = *request ? calloc(1, sizeof(*question)) : NULL;
	int r = -EINTR;

	if (!question)
		return -ENOMEM;
	uv_mutex_init(&question->lock);
	uv_cond_init(&question->answered);
	question->users = 2;
	question->request = *request;
	*request = NULL;
	set_user(&question->request->who, &job->client.caller);
	question->request->done = on_answer;
	question->request->arg = question;
	cluster_post(job->cluster, question->request);
	uv_mutex_lock(&question->lock);
	while (question->users == 2 && clock_mono_ms() < until_ms &&
	       !atomic_load(&job->client.is_interrupted))
		uv_cond_timedwait(&question->answered, &question->lock, CHECK_NS);
	if (question->users == 1) {
		r = question->status;
		*request = question->request;
		question->request = NULL;
		if (r < 0 && (*request)->error.code != 0)
			err_copy(&job->client.error, r, &(*request)->error);
	}
	leave(question);
	return r;
}

struct cluster_replies *job_query(struct job *job, struct cluster_request *query,
				  int64_t patience_ms)
{
	struct cluster_replies *replies = NULL;

	if (job_ask(job, &query, clock_mono_ms() + patience_ms) == 0)
		replies = cluster_query_take(query);
	cluster_request_free(query);
	return replies;
}

struct cluster_replies *job_query_pins(struct job *job, const struct buf *pins, int64_t patience_ms)
{
	const struct cid *cids = (const void *)pins->data;
	const size_t n = pins->len / sizeof(*cids);
	struct cluster_request *query = cluster_query_pins(n);

	for (size_t i = 0; query && i < n; i++)
		cid_copy(&query->statuses.cids[i], &cids[i]);
	return job_query(job, query, patience_ms);
}
