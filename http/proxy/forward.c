/*
 * Forwards a request to Kubo, and its response to the client, in constant memory: each direction
 * has a buffer, and its sender is paused while the buffer is full.
 *
 * If the cluster pins the content that the request stores, the response is delayed until then, so
 * that a failure can be reported as an error. A response that is long, or that begins while the
 * client is still sending, cannot be delayed: it ends after the content is pinned, and its trailer
 * reports the error.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/pins/uploads.h"
#include "http/pin_options.h"
#include "http/proxy/proxy.h"
#include "ipfs/kubo.h"
#include "util/base_enc.h"
#include "util/json_write.h"

#define BUFFER_BYTES (64u << 10)
#define STORED_ONLY "the content is stored, but not pinned in the cluster: "

struct forward {
	struct http_request *rq; /* NULL: the client has disconnected */
	struct http_req *call;   /* NULL: the call has ended */
	struct added *added;     /* NULL: the cluster pins nothing for this request */

	/* The body of the request. */
	uint8_t up[BUFFER_BYTES];
	size_t up_at, up_len;
	bool begun, uploaded;

	/* The response. */
	int code;
	struct buf headers;
	struct buf down; /* received, but not sent yet */
	bool has_head, ended, broken;
	bool response_waits; /* Kubo is paused until @down has room */
};

static void forward_free(struct forward *forward)
{
	added_free(forward->added);
	buf_deinit(&forward->headers);
	buf_deinit(&forward->down);
	free(forward);
}

/* Called when the client's request has ended, possibly before Kubo has responded. */
static void forward_detach(void *arg)
{
	struct forward *forward = arg;

	forward->rq = NULL;
	if (forward->call)
		http_cancel(forward->call); /* forward_on_done frees @forward */
	else
		forward_free(forward);
}

/* Returns NULL while site_admit_forward, which uses rq->arg meanwhile, waits for Kubo. */
static struct forward *forward_of(const struct http_request *rq)
{
	return rq->free_arg == forward_detach ? rq->arg : NULL;
}

static void forward_reply(struct forward *forward);

/* ---- the request's body ---- */

size_t forward_take(struct http_request *rq, const void *data, size_t n)
{
	struct forward *forward = forward_of(rq);
	size_t room;

	if (!forward) { /* on_admitted resumes the client */
		http_pause(rq);
		return 0;
	}
	room = sizeof(forward->up) - forward->up_len;
	forward->begun = true;
	forward_reply(forward);
	if (!forward->call) /* Kubo has responded and reads no more */
		return n;
	if (n > room) { /* on_read resumes the client */
		http_pause(rq);
		n = room;
	}
	memcpy(forward->up + forward->up_len, data, n);
	forward->up_len += n;
	http_continue(forward->call);
	return n;
}

static ssize_t on_read(void *arg, void *to, size_t n)
{
	struct forward *forward = arg;
	size_t left = forward->up_len - forward->up_at;

	if (left == 0)
		return forward->uploaded ? 0 : -EAGAIN;
	n = n < left ? n : left;
	memcpy(to, forward->up + forward->up_at, n);
	forward->up_at += n;
	if (forward->up_at < forward->up_len)
		return (ssize_t)n;
	forward->up_at = forward->up_len = 0;
	if (forward->rq)
		http_resume(forward->rq);
	return (ssize_t)n;
}

/* ---- the response's head ---- */

static int forward_next(struct http_request *rq, struct buf *out, struct err *e)
{
	struct forward *forward = rq->arg;
	int r = buf_append(out, forward->down.data, forward->down.len);

	buf_reset(&forward->down);
	if (forward->response_waits)
		http_continue(forward->call);
	forward->response_waits = false;
	if (r < 0)
		return r;
	if (!forward->ended)
		return -EAGAIN;
	return forward->broken ? -EIO : 0;
}

/* Begins the response as soon as its head is known and the client reads. */
static void forward_reply(struct forward *forward)
{
	struct http_request *rq = forward->rq;
	uint64_t length = MHD_SIZE_UNKNOWN;
	const char *name, *value;
	size_t at = 0;
	int r;

	if (!forward->has_head || !(forward->uploaded || forward->begun) || rq->response ||
	    rq->sent)
		return;
	if (forward->uploaded && forward->added && !forward->ended && !forward->response_waits)
		return;
	while (headers_next(&forward->headers, &at, &name, &value)) {
		if (strcasecmp(name, "Content-Length") == 0)
			length = strtoull(value, NULL, 10);
		if (!headers_is_local(name))
			headers_add(&rq->headers, name, value);
	}
	r = http_reply_bytes(rq, forward_next, (unsigned)forward->code, length);
	if (r < 0)
		http_fail_with(rq, r, NULL);
}

/* Called when there are more bytes for the client, or when the response has ended. */
static void forward_continue(struct forward *forward)
{
	forward_reply(forward);
	if (forward->rq->next)
		http_stream_ready(forward->rq);
}

static void on_header(void *arg, int code, const char *line, size_t n)
{
	struct forward *forward = arg;

	if (!forward->rq)
		return;
	if (forward->has_head) {
		headers_add_line(&forward->rq->trailer, line, n);
	} else if (n > 5 && memcmp(line, "HTTP/", 5) == 0) {
		buf_reset(&forward->headers);
	} else if (n > 2) {
		headers_add_line(&forward->headers, line, n);
	} else if (code >= 200) { /* skips 100 Continue */
		forward->code = code;
		forward->has_head = true;
		forward_reply(forward);
	}
}

/* ---- the response's body ---- */

static int on_body(void *arg, int code, const void *data, size_t n, struct err *e)
{
	struct forward *forward = arg;
	bool silent = added_is_silent(forward->added) && code == 200;
	int r;

	if (!forward->rq)
		return -ECANCELED;
	if (!silent && forward->down.len >= BUFFER_BYTES) { /* forward_next resumes Kubo */
		forward->response_waits = true;
		forward_continue(forward);
		if (forward->response_waits)
			return -EAGAIN;
	}
	if (forward->added && code == 200)
		added_feed(forward->added, data, n);
	if (silent)
		return 0;
	r = buf_append(&forward->down, data, n);
	forward_continue(forward);
	return r;
}

/* ---- pinning, and the end ---- */

static void forward_end(struct forward *forward)
{
	forward->ended = true;
	forward_continue(forward);
}

/* Kubo's own pin remains, because it may be older than the request. */
static void forward_refuse(struct forward *forward, const char *why)
{
	char line[512];

	if (!forward->rq->sent && !forward->rq->response) {
		http_fail(forward->rq, 500, STORED_ONLY "%s", why);
		return;
	}
	snprintf(line, sizeof(line), "X-Stream-Error: " STORED_ONLY "%s", why);
	headers_add_line(&forward->rq->trailer, line, strlen(line));
	forward_end(forward);
}

static void forward_pin(struct forward *forward);

/* Sends the warning in the header Warning of RFC 7234, or in the trailer, because the body comes
 * from Kubo. */
static void warn(struct forward *forward, const struct cluster_request *change)
{
	struct buf text = BUF_INIT(0), line = BUF_INIT(0);

	rest_explain_added(forward->rq, change, &text);
	if (text.len > 0 &&
	    json_print(&line, "Warning: 299 pinfs %t\r\n", text.data, text.len) == 0)
		headers_add_line(forward->rq->sent || forward->rq->response ? &forward->rq->trailer
									    : &forward->headers,
				 (const char *)line.data, line.len);
	buf_deinit(&line);
	buf_deinit(&text);
}

static void on_pinned(struct http_request *rq, struct cluster_request *change, int status)
{
	if (status < 0) {
		forward_refuse(rq->arg, change->error.code ? change->error.msg : strerror(-status));
		return;
	}
	for (size_t i = 0; i < change->n_items; i++) {
		uploads_begin(rq->cluster, &change->items[i].pin.cid, 1);
		uploads_end(rq->cluster, &change->items[i].pin.cid, 1);
	}
	warn(rq->arg, change);
	forward_pin(rq->arg);
}

/* Pins the content that Kubo has stored in the cluster, and then ends the response. */
static void forward_pin(struct forward *forward)
{
	struct cluster_request *change;
	int r = added_next(forward->added, &change);

	if (r < 0)
		forward_refuse(forward, strerror(-r));
	else if (r == 0)
		forward_end(forward);
	else
		http_ask(forward->rq, change, on_pinned);
}

static void forward_on_done(void *arg, int status, const struct http_answer *answer,
			    const struct err *e)
{
	struct forward *forward = arg;

	forward->call = NULL;
	if (!forward->rq) {
		forward_free(forward);
		return;
	}
	forward->broken = status < 0;
	forward->response_waits = false;
	http_resume(forward->rq);
	if (status < 0 && !forward->rq->sent && !forward->rq->response)
		http_fail(forward->rq, 502, "%s", e->msg);
	else if (!forward->added || forward->code != 200)
		forward_end(forward);
	else
		forward_pin(forward);
}

/* ---- start ---- */

/* Returns the length for struct http_forward. */
static int64_t body_length(const struct http_request *rq)
{
	const char *length = http_request_header(rq, "Content-Length");

	if (http_request_header(rq, "Transfer-Encoding"))
		return -1;
	return length ? strtoll(length, NULL, 10) : 0;
}

/* Writes the path and the query, without the option "silent" if it is set. */
static int write_target(const struct http_request *rq, bool is_silent, struct buf *out)
{
	int r = buf_append(out, rq->text, strcspn(rq->text, is_silent ? "?" : ""));
	const char *mark = "?";

	for (size_t i = 0; is_silent && r == 0 && i < rq->query.n; i++) {
		const struct http_param *param = &rq->query.v[i];

		if (strcmp(param->name, "silent") == 0)
			continue;
		r = buf_str(out, mark);
		if (r == 0)
			r = percent_encode(out, param->name, strlen(param->name), "");
		if (r == 0)
			r = buf_byte(out, '=');
		if (r == 0)
			r = percent_encode(out, param->value, strlen(param->value), "");
		mark = "&";
	}
	return r < 0 ? r : buf_terminate(out);
}

static int forward_start(struct http_request *rq, struct forward *forward)
{
	static const struct http_ops ops = { .body = on_body, .done = forward_on_done };
	static const struct http_limits none;
	struct http_forward request = { .method = rq->method,
					.length = body_length(rq),
					.read = on_read,
					.header = on_header };
	struct buf target = BUF_INIT(0), lines;
	const char **headers = NULL;
	/* This peer reads the response if it pins the content. */
	int r = site_headers(rq, true, forward->added, &lines, &headers);

	request.headers = headers;
	if (r == 0)
		r = write_target(rq, added_is_silent(forward->added), &target);
	if (r == 0)
		r = kubo_forward(rq->server->state, (const char *)target.data, &request, &none,
				 &ops, forward, &forward->call);
	buf_deinit(&target);
	free(headers);
	buf_deinit(&lines);
	return r;
}

static void on_admitted(struct http_request *rq)
{
	struct forward *forward = http_arg_new(rq, sizeof(*forward), forward_detach);
	int r;

	if (!forward)
		return;
	forward->rq = rq;
	forward->uploaded = rq->handled;
	if (!forward->uploaded)
		http_resume(rq);
	buf_init(&forward->headers, HEADERS_BYTES_MAX);
	buf_init(&rq->trailer, HEADERS_BYTES_MAX);
	forward->added = added_new(rq, &r);
	if (forward->added && !http_may_add(rq))
		return;
	if (r == 0)
		r = forward_start(rq, forward);
	if (r < 0)
		http_fail(rq, r == -EINVAL ? 400 : 500, "%s", strerror(-r));
}

void forward_begin(struct http_request *rq)
{
	if (rq->server->state)
		site_admit_forward(rq, on_admitted);
	else
		http_fail(rq, 502,
			  "invalid address of Kubo: correct api.ipfsproxy.node_multiaddress");
}

void forward_handle(struct http_request *rq)
{
	struct forward *forward = forward_of(rq);

	if (!forward)
		return;
	forward->uploaded = true;
	if (forward->call)
		http_continue(forward->call);
	forward_reply(forward);
}
