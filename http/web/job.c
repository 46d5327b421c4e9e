/*
 * Invariant: a job is freed when its request has ended, and the HTTP thread has received the news
 * that it has a result. No news follows that one.
 */
#include "http/web/job.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/safety/rights.h"
#include "folders/folders.h"
#include "http/internal.h"
#include "http/web/web.h"
#include "util/container.h"
#include "util/program.h"

#define BUFFER_BYTES (512u << 10) /* The side that fills a buffer waits at this size. */

static void swap_buffers(struct buf *a, struct buf *b)
{
	const struct buf first = *a;

	*a = *b;
	*b = first;
}

/* ---- the job's thread ---- */

/* The caller holds the lock. */
static void post_news(struct job *job)
{
	if (!job->has_news)
		mbox_post(&job->front->mbox, &job->news);
	job->has_news = true;
}

static void run_thread(void *arg)
{
	struct job *job = arg;
	int r;

	pthread_setname_np(pthread_self(), "web");
	r = job_check(job, job->work(job));
	client_deinit(&job->client);
	pthread_mutex_lock(&job->lock);
	job->result = r;
	job->has_result = true;
	post_news(job);
	pthread_mutex_unlock(&job->lock);
}

int job_check(struct job *job, int result)
{
	if (result >= 0 || job->client.error.code == result)
		return result;
	return err_sys(&job->client.error, result, "The request has failed");
}

int job_reply_value(struct job *job, json_t *value)
{
	return http_write_json(&job->reply, value);
}

int job_receive(struct job *job, struct buf *ret)
{
	int r;

	buf_reset(ret);
	pthread_mutex_lock(&job->lock);
	while (job->in.len == 0 && !job->has_whole_body && !job->is_cancelled)
		pthread_cond_wait(&job->changed, &job->lock);
	r = job->is_cancelled ? -ECANCELED : 0;
	swap_buffers(&job->in, ret);
	if (ret->len >= BUFFER_BYTES) /* The connection may be paused. */
		post_news(job);
	pthread_mutex_unlock(&job->lock);
	return r;
}

int job_send(struct job *job, struct buf *bytes)
{
	int r = 0;

	pthread_mutex_lock(&job->lock);
	while (job->out.len >= BUFFER_BYTES && !job->is_cancelled)
		pthread_cond_wait(&job->changed, &job->lock);
	if (job->is_cancelled)
		r = -ECANCELED;
	else if (job->out.len == 0)
		swap_buffers(&job->out, bytes);
	else
		r = buf_append(&job->out, bytes->data, bytes->len);
	job->has_sent = true;
	post_news(job);
	pthread_mutex_unlock(&job->lock);
	buf_reset(bytes);
	return r;
}

/* ---- the reply ---- */

static unsigned status_of(int error)
{
	switch (-error) {
	case EINVAL:
	case EILSEQ:
	case ENAMETOOLONG:
		return 400;
	case EACCES:
	case EPERM:
	case EROFS:
		return 403;
	case ENOENT:
	case ENODATA:
		return 404;
	case EEXIST:
	case EISDIR:
	case ENOTDIR:
	case ENOTEMPTY:
	case ESTALE:
		return 409;
	case ECONNREFUSED:
	case ECONNABORTED:
	case ECONNRESET:
	case EHOSTUNREACH:
		return 502;
	case ESHUTDOWN:
		return 503;
	case ETIMEDOUT:
		return 504;
	case ENOSPC:
	case EDQUOT:
		return 507;
	default:
		return 500;
	}
}

static void reply_error(struct job *job)
{
	const unsigned status = job->status >= 400 ? job->status : status_of(job->result);

	if (status == 502)
		http_fail(job->rq, status,
			  "Kubo does not answer. This program stores the content; %s starts or "
			  "installs it on the machine that serves this page.",
			  program_kubo_command());
	else
		http_fail_as(job->rq, status, &job->client.error);
}

static int next_bytes(struct http_request *rq, struct buf *out, struct err *e)
{
	struct job *job = rq->arg;
	int r = -EAGAIN;

	pthread_mutex_lock(&job->lock);
	swap_buffers(&job->out, out);
	pthread_cond_signal(&job->changed);
	if (job->has_result) {
		r = job->result;
		*e = job->client.error;
	}
	pthread_mutex_unlock(&job->lock);
	return r;
}

/* The job's thread has sent bytes or has ended, so it does not change these fields any more. */
static void begin_reply(struct job *job, bool has_sent)
{
	struct http_request *rq = job->rq;

	job->has_replied = true;
	if (has_sent || job->result == 0 || job->status >= 400)
		swap_buffers(&rq->headers, &job->headers);
	if (!has_sent && job->result < 0) {
		reply_error(job);
	} else if (job->type) {
		rq->stream_type = job->type;
		rq->stream_length = job->length;
		rq->stream_status = job->status;
		http_reply_stream(rq, next_bytes, true);
	} else {
		http_reply_json(rq, 200, &job->reply);
	}
}

/* ---- the end ---- */

static void job_free(struct job *job)
{
	struct buf *const buffers[] = { &job->body, &job->reply, &job->headers, &job->in,
					&job->out };

	for (size_t i = 0; i < ARRAY_LEN(buffers); i++)
		buf_deinit(buffers[i]);
	http_query_clear(&job->query);
	free(job->variable);
	for (size_t i = 0; i < JOB_CONDITIONS; i++)
		free(job->conditions[i]);
	free((void *)(uintptr_t)job->user.groups);
	pthread_cond_destroy(&job->changed);
	pthread_mutex_destroy(&job->lock);
	free(job);
}

static void join(struct job *job)
{
	if (job->is_joined)
		return;
	uv_thread_join(&job->thread);
	job->is_joined = true;
	list_del(&job->link);
	job->front->n_jobs--;
}

/* It runs on the HTTP thread, or on the main thread after that one has ended. */
static void on_news(struct mbox_msg *msg)
{
	struct job *job = container_of(msg, struct job, news);
	bool has_sent;

	pthread_mutex_lock(&job->lock);
	job->has_news = false;
	job->has_ended = job->has_result;
	has_sent = job->has_sent;
	pthread_mutex_unlock(&job->lock);
	if (job->has_ended)
		join(job);
	if (!job->rq) {
		if (job->has_ended)
			job_free(job);
	} else if (job->has_replied) {
		http_stream_ready(job->rq);
	} else if (has_sent || job->has_ended) {
		begin_reply(job, has_sent);
	} else if (job->rq->taking) {
		http_resume(job->rq);
	}
}

static void on_request_end(void *arg)
{
	struct job *job = arg;

	job->rq = NULL;
	if (job->has_ended) {
		job_free(job);
		return;
	}
	atomic_store(&job->client.is_interrupted, true);
	pthread_mutex_lock(&job->lock);
	job->is_cancelled = true;
	pthread_cond_signal(&job->changed);
	pthread_mutex_unlock(&job->lock);
}

void jobs_stop(struct http_front *front)
{
	list_each_entry_safe (struct job, job, &front->jobs, link)
		join(job);
}

/* ---- the request ---- */

static bool mode_allows(const struct client *client, mode_t mode, unsigned wanted)
{
	const struct job *job = (const struct job *)(const void *)client;

	return rights_mode_allows(job->front->opt.rights, &job->user, mode, wanted);
}

static int copy_user(struct job *job, const struct http_request *rq)
{
	const char *agent = http_request_header(rq, "User-Agent");
	struct change_caller *caller = &job->client.caller;
	const gid_t *groups;
	gid_t *copy;

	caller->uid = job->user.uid = rq->uid;
	http_client_address(rq, caller->address, sizeof(caller->address));
	snprintf(caller->user, sizeof(caller->user), "%s", rq->user);
	snprintf(caller->program, sizeof(caller->program), "%s", agent ? agent : "HTTP");
	job->may_write = !web_is_read_only(rq);
	if (!http_has_modes(rq))
		return 0;
	job->client.is_guest = true;
	job->client.allows = mode_allows;
	job->user.n_groups = http_groups_of(rq, &groups);
	job->user.groups = copy = calloc(job->user.n_groups + 1, sizeof(*copy));
	for (size_t i = 0; copy && i < job->user.n_groups; i++)
		copy[i] = groups[i];
	return copy ? 0 : -ENOMEM;
}

/* Takes the query and the body from the request. */
static int copy_request(struct job *job, struct http_request *rq)
{
	static const char *const names[JOB_CONDITIONS] = {
		[JOB_RANGE] = "Range",
		[JOB_IF_RANGE] = "If-Range",
		[JOB_IF_MATCH] = "If-Match",
		[JOB_IF_NONE_MATCH] = "If-None-Match",
	};

	job->query = rq->query;
	rq->query = (struct http_query){ .n = 0 };
	swap_buffers(&job->body, &rq->body);
	job->variable = rq->vars[0] ? strdup(rq->vars[0]) : NULL;
	if (rq->vars[0] && !job->variable)
		return -ENOMEM;
	job->is_head = strcmp(rq->method, "HEAD") == 0;
	for (size_t i = 0; i < JOB_CONDITIONS; i++) {
		const char *value = http_request_header(rq, names[i]);

		job->conditions[i] = value ? strdup(value) : NULL;
		if (value && !job->conditions[i])
			return -ENOMEM;
	}
	return copy_user(job, rq);
}

void job_start(struct http_request *rq, job_work work)
{
	struct http_front *front = rq->front;
	struct job *job = front->n_jobs < JOBS_MAX ? calloc(1, sizeof(*job)) : NULL;
	int r;

	if (!job) {
		http_fail(rq, 503,
			  "pinfs is busy with too many requests for files. Try again later.");
		return;
	}
	job->client.content = folders_content(front->opt.folders);
	job->folders = front->opt.folders;
	job->archive = front->opt.archive;
	job->cluster = rq->cluster;
	job->rq = rq;
	job->front = front;
	job->work = work;
	job->news.fn = on_news;
	pthread_mutex_init(&job->lock, NULL);
	pthread_cond_init(&job->changed, NULL);
	r = copy_request(job, rq);
	if (r == 0)
		r = uv_thread_create(&job->thread, run_thread, job);
	if (r < 0) {
		job_free(job);
		http_fail_with(rq, r, NULL);
		return;
	}
	list_add_tail(&front->jobs, &job->link);
	front->n_jobs++;
	rq->arg = job;
	rq->free_arg = on_request_end;
}

size_t job_take(struct http_request *rq, const void *data, size_t n)
{
	struct job *job = rq->arg;
	bool is_full;
	int r = 0;

	pthread_mutex_lock(&job->lock);
	is_full = job->in.len >= BUFFER_BYTES;
	if (!is_full)
		r = buf_append(&job->in, data, n);
	pthread_cond_signal(&job->changed);
	pthread_mutex_unlock(&job->lock);
	if (r < 0)
		http_fail_with(rq, r, NULL);
	if (is_full)
		http_pause(rq);
	return is_full ? 0 : n;
}

void job_end_body(struct http_request *rq)
{
	struct job *job = rq->arg;

	pthread_mutex_lock(&job->lock);
	job->has_whole_body = true;
	pthread_cond_signal(&job->changed);
	pthread_mutex_unlock(&job->lock);
}
