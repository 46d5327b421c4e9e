/*
 * A request of the page that uses files/. It is a client of content/, whose functions block, so it
 * runs on a thread of its own. That thread reads the body and writes the reply through buffers of a
 * limited size, and never touches the struct http_request, which can end at any time.
 */
#pragma once

#include <pthread.h>

#include "cluster/safety/rights.h"
#include "content/client.h"
#include "http/request.h"

#define JOBS_MAX 256 /* Further requests get 503. */

struct job;
/* It runs on the job's thread. An error needs its reason in job.client.error. After 0, the reply is
 * job.reply, unless the function has used job_send. */
typedef int (*job_work)(struct job *job);

struct job {
	/* These are for the job's thread. */
	struct client client; /* It is the first field, so that it leads to the job. */
	struct cluster *cluster;
	bool may_write; /* The user may change pins, and the peer is not read-only. */
	struct http_query query;
	char *variable;  /* This is the first variable of the route, or NULL. */
	char *range;     /* This is the header Range, or NULL. */
	struct buf body; /* It is empty if the route takes the body with job_take. */
	struct buf reply;
	unsigned status; /* Unless it is 0, it replaces the usual status of the reply or error. */

	/* These describe a reply of any bytes, and are set before the first job_send. */
	const char *type; /* As http_request.stream_type. NULL: the reply is JSON. */
	uint64_t length;
	struct buf headers; /* As in struct http_request. An error has them too. */

	/* The rest is private. The HTTP thread uses this paragraph. */
	struct http_request *rq; /* It is NULL once the request has ended. */
	struct http_front *front;
	struct list link;
	uv_thread_t thread;
	bool is_joined, has_ended, has_replied;

	/* These do not change while the thread runs. */
	job_work work;
	struct rights_user user;

	/* The lock protects this paragraph. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct mbox_msg news;
	struct buf in, out;
	bool has_news, has_whole_body, has_sent, is_cancelled, has_result;
	int result;
};

/* ---- HTTP thread ---- */

/* Starts a job, or replies with an error. A route with a body of any length calls it in its
 * function "begin", and has job_take and job_end_body as its other two. */
void job_start(struct http_request *rq, job_work work);
size_t job_take(struct http_request *rq, const void *p, size_t n);
void job_end_body(struct http_request *rq);
/* Waits for the threads of all jobs, after all requests have ended. */
void jobs_stop(struct http_front *front);

/* ---- the job's thread ---- */

/* Replaces the bytes of @ret by the next ones of the body. It is empty at the end. -ECANCELED: the
 * request has ended, as for job_send. */
int job_receive(struct job *job, struct buf *ret);
/* Sends the bytes of @bytes, and empties it. It waits until the client has read earlier ones. */
int job_send(struct job *job, struct buf *bytes);
/* Makes @value the reply, and releases it. NULL stands for a lack of memory. */
int job_reply_value(struct job *job, json_t *value);
/* Returns @result. If it is an error without a reason, such as -ENOMEM, that gets one. */
int job_check(struct job *job, int result);
