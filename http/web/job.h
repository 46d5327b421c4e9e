/*
 * A job handles a request of the web page that accesses files/. The functions of content/client.h
 * block, so each job has a thread of its own. That thread reads the request body and writes the
 * reply through bounded buffers. It never touches the struct http_request, which can end at any
 * time.
 *
 * The HTTP thread frees a job when both its request and its thread have ended.
 */
#pragma once

#include <pthread.h>

#include "cluster/safety/rights.h"
#include "content/client.h"
#include "http/request.h"

#define JOB_NO_DEADLINE INT64_MAX
#define JOBS_MAX 256 /* maximum number of running jobs; further requests get 503 */

/* The headers of a request that select what a download sends. */
enum job_condition {
	JOB_RANGE,
	JOB_IF_RANGE,
	JOB_IF_MATCH,
	JOB_IF_NONE_MATCH,
	JOB_CONDITIONS
};

struct archive;
struct cluster_replies;
struct job;

/* The function that a job runs on its thread. On success, it returns 0. job.reply is then sent,
 * unless the function has streamed its reply with job_send. On failure, it returns -errno with the
 * reason in job.client.error. */
typedef int (*job_work)(struct job *job);

struct job {
	/* Input and output of the job's thread. */
	struct client client; /* must be first, because callbacks cast the client to its job */
	struct cluster *cluster;
	struct folders *folders;
	struct archive *archive;
	bool may_write; /* The user may change pins, and the peer is not read-only. */
	struct http_query query;
	/* The path segment that matched the first placeholder of the route, such as {cid}. It is a
	 * copy. NULL if the route has no placeholder. */
	char *variable;
	bool is_head; /* The method is HEAD, so the client gets only the headers of the reply. */
	char *conditions[JOB_CONDITIONS]; /* copies of these headers; NULL for an absent one */
	struct buf body;  /* the request body; empty if the route streams it with job_take */
	struct buf reply; /* the JSON body of the reply */
	/*
	 * The HTTP status, which the job may set:
	 *  - A streamed reply gets this status, or 200 if it is 0.
	 *  - An error reply gets this status if it is 400 or more. Otherwise the reply's status is
	 *    derived from the errno that the job has returned.
	 */
	unsigned status;

	/* Properties of a streamed reply. Set them before the first job_send. */
	const char *type; /* Content-Type; "" lets the browser detect it; NULL for a JSON reply */
	uint64_t length;  /* total size in bytes; 0 if unknown */
	/* Extra headers of the reply (http/headers.h). If the job fails before its first job_send,
	 * the client gets an error reply. That reply includes these headers only if the job has set
	 * @status to 400 or more. */
	struct buf headers;

	/* Private members that only the HTTP thread uses. */
	struct http_request *rq; /* NULL once the request has ended */
	struct http_front *front;
	struct list link;
	uv_thread_t thread;
	/* @is_joined: the job's thread was joined. @has_ended: the HTTP thread has seen the job's
	 * result. @has_replied: the reply has begun. */
	bool is_joined, has_ended, has_replied;

	/* Private members that do not change while the thread runs. */
	job_work work;
	struct rights_user user;

	/* Private members that both threads use, protected by @lock. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct mbox_msg news; /* tells the HTTP thread that the job has made progress */
	struct buf in, out;   /* buffered bytes of the request body, and of the reply */
	/* @has_news: @news is queued. @has_whole_body: the request body is complete. @has_sent:
	 * job_send was called. @is_cancelled: the request has ended. @has_result: @work has
	 * returned @result. */
	bool has_news, has_whole_body, has_sent, is_cancelled, has_result;
	int result;
};

/* ---- HTTP thread ---- */

/* Starts a thread that runs @work for @rq, or replies with an error. A route that streams its
 * request body calls it as soon as the headers have arrived. That route then passes the body on
 * with job_take and job_end_body. */
void job_start(struct http_request *rq, job_work work);

/* Passes a piece of the request body to the job. Returns @n, or pauses the connection and returns 0
 * if the buffer is full. Implements http_route.take. */
size_t job_take(struct http_request *rq, const void *data, size_t n);

/* Tells the job that the request body is complete. Implements http_route.handle. */
void job_end_body(struct http_request *rq);

/* Waits until the threads of all jobs have ended. Call it at shutdown, once all requests have
 * ended. */
void jobs_stop(struct http_front *front);

/* ---- the job's thread ---- */

/* Waits for the next piece of the request body, and replaces the content of @ret by it. @ret is
 * empty at the end of the body. Returns 0, or -ECANCELED if the request has ended. */
int job_receive(struct job *job, struct buf *ret);

/* Queues @bytes for the client, and empties @bytes. Blocks while the send buffer is full. Returns
 * 0, -ENOMEM, or -ECANCELED if the request has ended. */
int job_send(struct job *job, struct buf *bytes);

/* Writes @value to job.reply as JSON text, and drops the caller's reference to @value. Returns 0 or
 * -errno; a NULL @value gives -ENOMEM. */
int job_reply_value(struct job *job, json_t *value);

/* Makes sure that a failure has a message. If @result is an error that job.client.error does not
 * describe, such as -ENOMEM, sets a generic message there. Returns @result. */
int job_check(struct job *job, int result);

/*
 * Posts *@request to the peer's loop in the name of the job's user, and returns its result. The
 * caller frees *@request afterwards. A NULL request gives -ENOMEM.
 *
 * If the HTTP request ends or the monotonic time @until_ms comes first, the result is -EINTR. The
 * loop then finishes and frees the request, and *@request is set to NULL.
 */
int job_ask(struct job *job, struct cluster_request **request, int64_t until_ms);

/* Sends a @query (cluster/rpc/query.h) like job_ask, and frees it. Returns the replies, which the
 * caller frees, or NULL if the query has failed or has taken longer than @patience_ms. */
struct cluster_replies *job_query(struct job *job, struct cluster_request *query,
				  int64_t patience_ms);

/* Does the same with a query for the statuses of the @pins, an array of struct cid. */
struct cluster_replies *job_query_pins(struct job *job, const struct buf *pins,
				       int64_t patience_ms);
