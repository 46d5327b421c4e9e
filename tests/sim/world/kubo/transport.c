/*
 * Takes the place of ipfs/http.c: each request becomes a command of the Kubo of the same machine. A
 * timer on the client's loop drives it.
 */
#include <errno.h>

#include "ipfs/http.h"
#include "ipfs/kubo_sync.h"
#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"

#define ANSWER_MS 1 /* the time that a request takes at least */
#define UPLOAD_PIECE 65536
#define NO_DEADLINE UINT64_MAX

struct http {
	uv_loop_t *loop;
	uv_timer_t closing; /* runs while http_close waits for the requests */
	struct list requests;
	bool is_closing;
	void (*closed)(void *arg);
	void *closed_arg;
};

struct http_req {
	uv_timer_t timer;
	struct list item;
	struct http *http;
	const struct http_ops *ops;
	void *arg;
	ssize_t (*read)(void *arg, void *to, size_t n); /* NULL once the upload is complete */

	struct command *command;
	unsigned node_run; /* the run of the node to which the request is connected, or 0 */
	int64_t idle_ms;
	uint64_t total_deadline, idle_deadline; /* in the time of uv_now */

	bool is_over;
	int status;
	struct err error;
};

static void on_timer(uv_timer_t *timer);

static void step_in(struct http_req *req, uint64_t ms)
{
	uv_timer_start(&req->timer, on_timer, ms, 0);
}

static uint64_t deadline_in(const struct http_req *req, int64_t ms)
{
	return ms > 0 ? uv_now(req->http->loop) + (uint64_t)ms : NO_DEADLINE;
}

static uint64_t deadline_of(const struct http_req *req)
{
	return req->total_deadline < req->idle_deadline ? req->total_deadline : req->idle_deadline;
}

/* Decides the result. The callback `done` follows from the timer. */
static void finish(struct http_req *req, int status)
{
	if (req->is_over)
		return;
	req->is_over = true;
	req->status = status;
	if (status < 0 && !req->error.code)
		err_sys(&req->error, status, "request to Kubo");
	step_in(req, 0);
}

static void free_owner(uv_handle_t *handle)
{
	free(handle->data);
}

static void report(struct http_req *req)
{
	const struct http_answer answer = { .code = req->command->has_failed ? 500 : 200 };

	req->ops->done(req->arg, req->status, &answer, &req->error);
	command_end(req->command);
	list_del(&req->item);
	uv_close((uv_handle_t *)&req->timer, free_owner);
}

/* Returns 0 when the upload is complete, or -errno. */
static ssize_t upload(struct http_req *req)
{
	struct buf *body = &req->command->upload;

	while (req->read) {
		ssize_t n;

		need(buf_reserve(body, UPLOAD_PIECE) == 0);
		n = req->read(req->arg, body->data + body->len, UPLOAD_PIECE);
		if (n < 0)
			return n;
		if (n == 0)
			req->read = NULL;
		body->len += (size_t)n;
		http_touch(req);
	}
	return 0;
}

/* Advances the request. Returns as command_step does, or NEVER while the upload is paused. */
static int64_t step(struct http_req *req)
{
	struct command *command = req->command;
	ssize_t r = upload(req);
	int64_t next;

	if (r == -EAGAIN)
		command_note_upload(command);
	else if (r < 0)
		finish(req, (int)r);
	if (r < 0)
		return NEVER;
	next = command_step(command);
	if (command->output.len > 0)
		r = req->ops->body(req->arg, command->has_failed ? 500 : 200, command->output.data,
				   command->output.len, &req->error);
	buf_reset(&command->output);
	if (r < 0)
		finish(req, (int)r);
	return next;
}

static void on_timer(uv_timer_t *timer)
{
	struct http_req *req = timer->data;
	const uint64_t now = uv_now(req->http->loop);
	uint64_t wake;
	int64_t next;

	if (req->is_over) {
		report(req);
		return;
	}
	if (req->node_run == 0 || req->node_run != req->command->node->run)
		finish(req, req->node_run == 0 ? -ECONNREFUSED : -ECONNRESET);
	else if (now >= deadline_of(req))
		finish(req, -ETIMEDOUT);
	next = req->is_over ? COMMAND_DONE : step(req);
	if (next == COMMAND_DONE)
		finish(req, 0);
	if (req->is_over) {
		report(req);
		return;
	}
	wake = now + ANSWER_MS + (uint64_t)(next / MILLISECOND);
	step_in(req, (wake < deadline_of(req) ? wake : deadline_of(req)) - now);
}

/* ---- ipfs/http.h ---- */

int http_new(uv_loop_t *loop, const char *socket, const char *connect_to, const char *authorization,
	     struct http **ret)
{
	struct http *http = allocate(sizeof(*http));

	http->loop = loop;
	list_init(&http->requests);
	*ret = http;
	return 0;
}

static void on_closed(uv_handle_t *closing)
{
	struct http *http = closing->data;

	if (http->closed)
		http->closed(http->closed_arg);
	free(http);
}

static void on_closing(uv_timer_t *closing)
{
	const struct http *http = closing->data;

	if (list_empty(&http->requests))
		uv_close((uv_handle_t *)closing, on_closed);
}

void http_close(struct http *http, void (*closed)(void *arg), void *arg)
{
	http->is_closing = true;
	http->closed = closed;
	http->closed_arg = arg;
	list_each_entry (struct http_req, req, &http->requests, item)
		http_cancel(req);
	uv_timer_init(http->loop, &http->closing);
	http->closing.data = http;
	uv_timer_start(&http->closing, on_closing, 0, ANSWER_MS);
}

int http_forward(struct http *http, const char *url, const struct http_forward *forward,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret)
{
	struct node *node = node_of(fiber_machine());
	struct http_req *req;

	if (http->is_closing)
		return -ECANCELED;
	req = allocate(sizeof(*req));
	*req = (struct http_req){ .http = http,
				  .ops = ops,
				  .arg = arg,
				  .read = forward->read,
				  .command = command_begin(node, url),
				  .node_run = node->run,
				  .idle_ms = limits->idle_ms };
	uv_update_time(http->loop);
	req->total_deadline = deadline_in(req, limits->total_ms);
	http_touch(req);
	list_add_tail(&http->requests, &req->item);
	uv_timer_init(http->loop, &req->timer);
	req->timer.data = req;
	step_in(req, ANSWER_MS);
	*ret = req;
	return 0;
}

int http_post(struct http *http, const char *url, const struct http_file *file,
	      const struct http_limits *limits, const struct http_ops *ops, void *arg,
	      struct http_req **ret)
{
	const struct http_forward without_body = { .read = NULL };
	const int r = http_forward(http, url, &without_body, limits, ops, arg, ret);

	if (r == 0 && file)
		need(buf_append(&(*ret)->command->upload, file->p, file->n) == 0);
	return r;
}

void http_continue(struct http_req *req)
{
	if (req->read && !req->is_over)
		step_in(req, 0);
}

void http_cancel(struct http_req *req)
{
	finish(req, -ECANCELED);
}

bool http_is_over(const struct http_req *req)
{
	return req->is_over;
}

void http_touch(struct http_req *req)
{
	req->idle_deadline = deadline_in(req, req->idle_ms);
}

void http_end_within(struct http_req *req, int64_t ms)
{
	req->total_deadline = deadline_in(req, ms);
	if (!req->is_over)
		step_in(req, 0);
}

/* ---- ipfs/kubo_sync.h ---- */

WRAP("kubo_sync", int wrapped_kubo_sync(struct kubo_sync *kubo, struct err *e))
{
	const int64_t began = time_running();
	struct node *node = node_of(fiber_machine());

	disk_wait_for_sync();
	if (began > node->synced)
		node->synced = began;
	fibers_wake(&node->synced);
	return 0;
}
