#include "ipfs/http.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ipfs/http_transfer.h"
#include "ipfs/kubo.h"
#include "util/container.h"

struct poll {
	uv_poll_t uv;
	struct http *http;
	curl_socket_t fd;
};

static uint64_t min_u64(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The next request of which a callback can be called again. */
static struct http_req *next_continued(const struct http *http)
{
	list_each_entry (struct http_req, req, &http->running, link)
		if (req->continues)
			return req;
	return NULL;
}

static void on_timer(uv_timer_t *timer);

/* Sets the timer to the earliest deadline. May be called from curl's callbacks. */
static void set_timer(struct http *http)
{
	uint64_t now = uv_now(http->loop), due = http->curl_due;

	if (uv_is_closing((uv_handle_t *)&http->timer))
		return;
	if (http->closing || !list_empty(&http->queued) || !list_empty(&http->over) ||
	    next_continued(http))
		due = now;
	list_each_entry (const struct http_req, r, &http->running, link)
		due = min_u64(due, min_u64(r->total_due, r->idle_due));
	if (due == HTTP_NEVER)
		uv_timer_stop(&http->timer);
	else
		uv_timer_start(&http->timer, on_timer, due > now ? due - now : 0, 0);
}

void http_decide(struct http_req *req, int status)
{
	if (req->decided)
		return;
	req->decided = true;
	req->status = status;
	list_del(&req->link);
	list_add_tail(&req->http->over, &req->link);
	set_timer(req->http);
}

static void req_free(struct http_req *req)
{
	if (req->easy)
		curl_easy_cleanup(req->easy);
	curl_mime_free(req->form);
	curl_slist_free_all(req->headers);
	free(req->url);
	free(req);
}

/* Whether a connection for the request was ever established. */
static bool is_sent(const struct http_req *req)
{
	long n = 0;

	return !req->with_curl ||
	       (curl_easy_getinfo(req->easy, CURLINFO_REQUEST_SIZE, &n) == CURLE_OK && n > 0);
}

/* Finishes a decided request: calls done and frees it. */
static void http_finish(struct http_req *req)
{
	struct http_answer answer = { 0 };
	long code = 0;

	if (req->with_curl) {
		curl_easy_getinfo(req->easy, CURLINFO_RESPONSE_CODE, &code);
		curl_multi_remove_handle(req->http->multi, req->easy);
	}
	answer.code = (int)code;
	if (req->status == -ETIMEDOUT && !is_sent(req))
		req->status = http_error_unsent(req->url, &req->err);
	if (req->stream_error[0])
		answer.stream_error = req->stream_error;
	if (req->status < 0 && req->err.code == 0)
		http_error_end(req->status, req->url, &req->err);
	list_del(&req->link);
	req->ops->done(req->arg, req->status, &answer, &req->err);
	req_free(req);
}

static void http_expire(struct list *reqs, uint64_t now)
{
	list_each_entry_safe (struct http_req, req, reqs, link)
		if (min_u64(req->total_due, req->idle_due) <= now)
			http_decide(req, -ETIMEDOUT);
}

/* Passes the started requests to curl. */
static void http_admit(struct http *http)
{
	while (!list_empty(&http->queued)) {
		struct http_req *req = container_of(http->queued.next, struct http_req, link);

		list_del(&req->link);
		list_add_tail(&http->running, &req->link);
		req->with_curl = curl_multi_add_handle(http->multi, req->easy) == CURLM_OK;
		if (!req->with_curl)
			http_decide(req, -ENOMEM);
	}
}

/* Go's message for a Unix socket; the one for TCP would name a port. A Kubo that has stopped has no
 * socket, and callers would take -ENOENT for a block or a pin that Kubo lacks. */
static int no_socket(const struct http_req *req, struct err *e)
{
	struct stat st;
	long os_error = 0;

	curl_easy_getinfo(req->easy, CURLINFO_OS_ERRNO, &os_error);
	if (os_error == 0)
		os_error = stat(req->http->socket, &st) < 0 ? errno : ECONNREFUSED;
	return err_set(e, -ECONNREFUSED, "Post \"%s\": dial unix %s: connect: %s", req->url,
		       req->http->socket, strerror((int)os_error));
}

static int curl_status(struct http_req *req, CURLcode rc)
{
	if (rc == CURLE_COULDNT_CONNECT && req->http->socket)
		return no_socket(req, &req->err);
	return http_error_curl(req->easy, rc, req->url, req->curl_error, &req->err);
}

/* Reads the results of completed transfers from curl. */
static void read_completed(struct http *http)
{
	CURLMsg *m;
	int left;

	while ((m = curl_multi_info_read(http->multi, &left))) {
		struct http_req *req = NULL;

		if (m->msg != CURLMSG_DONE)
			continue;
		curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &req);
		if (!req->decided)
			http_decide(req, curl_status(req, m->data.result));
	}
}

static void http_free(struct http *http)
{
	curl_slist_free_all(http->connect_to);
	free(http->socket);
	free(http->authorization);
	free(http);
}

static void on_handle_closed(struct http *http)
{
	if (--http->handles > 0)
		return;
	if (http->closed)
		http->closed(http->closed_arg);
	http_free(http);
}

static void on_timer_closed(uv_handle_t *t)
{
	on_handle_closed(t->data);
}

/* Called after every call to curl from the loop. done callbacks run only here. */
static void http_settle(struct http *http)
{
	read_completed(http);
	while (!list_empty(&http->over))
		http_finish(container_of(http->over.next, struct http_req, link));
	/* No request is queued or running, because http_close has cancelled all. */
	if (http->closing) {
		curl_multi_cleanup(http->multi);
		uv_close((uv_handle_t *)&http->timer, on_timer_closed);
		return;
	}
	set_timer(http);
}

static void on_timer(uv_timer_t *timer)
{
	struct http *http = timer->data;
	uint64_t now = uv_now(http->loop);
	struct http_req *req;
	int running;

	http_expire(&http->queued, now);
	http_expire(&http->running, now);
	http_admit(http);
	while ((req = next_continued(http))) { /* curl_easy_pause can end requests */
		req->continues = req->paused = false;
		curl_easy_pause(req->easy, CURLPAUSE_CONT);
	}
	if (http->curl_due <= now) {
		http->curl_due = HTTP_NEVER;
		curl_multi_socket_action(http->multi, CURL_SOCKET_TIMEOUT, 0, &running);
	}
	http_settle(http);
}

static int on_curl_timer(CURLM *multi, long ms, void *arg)
{
	struct http *http = arg;

	http->curl_due = ms < 0 ? HTTP_NEVER : uv_now(http->loop) + (uint64_t)ms;
	set_timer(http);
	return 0;
}

static void on_poll_closed(uv_handle_t *handle)
{
	struct poll *poll = handle->data;
	struct http *http = poll->http;

	free(poll);
	on_handle_closed(http);
}

static void on_poll(uv_poll_t *handle, int status, int events)
{
	struct poll *poll = handle->data;
	struct http *http = poll->http;
	int flags = 0, running;

	/* On a socket error, curl is called without a flag and determines the error itself. */
	if (events & UV_READABLE)
		flags |= CURL_CSELECT_IN;
	if (events & UV_WRITABLE)
		flags |= CURL_CSELECT_OUT;
	curl_multi_socket_action(http->multi, poll->fd, flags, &running);
	http_settle(http);
}

static struct poll *poll_new(struct http *http, curl_socket_t fd)
{
	struct poll *poll = calloc(1, sizeof(*poll));

	if (!poll)
		return NULL;
	poll->http = http;
	poll->fd = fd;
	poll->uv.data = poll;
	if (uv_poll_init_socket(http->loop, &poll->uv, fd) < 0) {
		free(poll);
		return NULL;
	}
	http->handles++;
	return poll;
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *socket_arg)
{
	struct http *http = arg;
	struct poll *poll = socket_arg;
	struct http_req *req = NULL;
	int events = 0;

	if (what == CURL_POLL_REMOVE) {
		if (poll) /* stop polling now, because curl may close the descriptor next */
			uv_close((uv_handle_t *)&poll->uv, on_poll_closed);
		curl_multi_assign(http->multi, fd, NULL);
		return 0;
	}
	if (!poll)
		poll = poll_new(http, fd);
	if (what & CURL_POLL_IN)
		events |= UV_READABLE;
	if (what & CURL_POLL_OUT)
		events |= UV_WRITABLE;
	if (poll)
		curl_multi_assign(http->multi, fd, poll);
	if (poll && uv_poll_start(&poll->uv, events, on_poll) == 0)
		return 0;
	/* Returning a failure would make curl abort all transfers, so only this one is ended. */
	curl_easy_getinfo(easy, CURLINFO_PRIVATE, &req);
	if (req)
		http_decide(req, -ENOMEM);
	return 0;
}

static uint64_t due_in(const struct http *http, int64_t ms)
{
	return ms > 0 ? uv_now(http->loop) + (uint64_t)ms : HTTP_NEVER;
}

static int http_start(struct http *http, const char *url, const struct http_file *file,
		      const struct http_forward *forward, const struct http_limits *limits,
		      const struct http_ops *ops, void *arg, struct http_req **ret)
{
	struct http_req *req;

	if (http->closing)
		return -ECANCELED;
	req = calloc(1, sizeof(*req));
	if (!req)
		return -ENOMEM;
	/* Deadlines count from now, not from the loop's last iteration. */
	uv_update_time(http->loop);
	req->http = http;
	req->ops = ops;
	req->arg = arg;
	if (file)
		req->file = *file;
	if (forward)
		req->forward = *forward;
	req->url = strdup(url);
	req->easy = curl_easy_init();
	req->idle_ms = limits->idle_ms > 0 ? (uint64_t)limits->idle_ms : 0;
	req->total_due = due_in(http, limits->total_ms);
	req->idle_due = due_in(http, limits->idle_ms);
	req->body_left = limits->body_max ? limits->body_max : UINT64_MAX;
	if (!req->url || !req->easy || !http_transfer_set(req)) {
		req_free(req);
		return -ENOMEM;
	}
	list_add_tail(&http->queued, &req->link);
	set_timer(http);
	*ret = req;
	return 0;
}

int http_post(struct http *http, const char *url, const struct http_file *file,
	      const struct http_limits *limits, const struct http_ops *ops, void *arg,
	      struct http_req **ret)
{
	return http_start(http, url, file, NULL, limits, ops, arg, ret);
}

int http_forward(struct http *http, const char *url, const struct http_forward *forward,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret)
{
	return http_start(http, url, NULL, forward, limits, ops, arg, ret);
}

void http_continue(struct http_req *req)
{
	if (!req->paused || req->decided)
		return;
	http_touch(req);
	req->continues = true;
	set_timer(req->http);
}

void http_cancel(struct http_req *req)
{
	http_decide(req, -ECANCELED);
}

bool http_is_over(const struct http_req *req)
{
	return req->decided;
}

void http_touch(struct http_req *req)
{
	if (req->idle_ms) /* the timer may now expire too early, and then sets itself again */
		req->idle_due = uv_now(req->http->loop) + req->idle_ms;
}

void http_end_within(struct http_req *req, int64_t ms)
{
	req->total_due = due_in(req->http, ms);
	set_timer(req->http);
}

static bool take_route(struct http *http, const char *socket, const char *connect_to)
{
	if (*socket)
		http->socket = strdup(socket);
	if (*connect_to)
		http->connect_to = curl_slist_append(NULL, connect_to);
	return (!*socket || http->socket) && (!*connect_to || http->connect_to);
}

int http_new(uv_loop_t *loop, const char *socket, const char *connect_to, const char *authorization,
	     struct http **ret)
{
	struct http *http = calloc(1, sizeof(*http));

	if (!http)
		return -ENOMEM;
	http->loop = loop;
	http->curl_due = HTTP_NEVER;
	list_init(&http->queued);
	list_init(&http->running);
	list_init(&http->over);
	http->authorization = strdup(authorization);
	http->multi =
	    http->authorization && take_route(http, socket, connect_to) ? curl_multi_init() : NULL;
	if (!http->multi)
		goto out_free;
	if (curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, on_socket) != CURLM_OK ||
	    curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http) != CURLM_OK ||
	    curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, on_curl_timer) != CURLM_OK ||
	    curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http) != CURLM_OK ||
	    curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, (long)HTTP_CACHED_CONNECTIONS) !=
		CURLM_OK)
		goto out_multi;
	uv_timer_init(loop, &http->timer);
	http->timer.data = http;
	http->handles = 1;
	*ret = http;
	return 0;
out_multi:
	curl_multi_cleanup(http->multi);
out_free:
	http_free(http);
	return -ENOMEM;
}

static void cancel_all(struct list *reqs)
{
	while (!list_empty(reqs))
		http_cancel(container_of(reqs->next, struct http_req, link));
}

void http_close(struct http *http, void (*closed)(void *arg), void *arg)
{
	if (http->closing)
		return;
	http->closing = true;
	http->closed = closed;
	http->closed_arg = arg;
	cancel_all(&http->queued);
	cancel_all(&http->running);
	set_timer(http);
}

int kubo_global_init(void)
{
	return curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? 0 : -ENOMEM;
}

void kubo_global_cleanup(void)
{
	curl_global_cleanup();
}
