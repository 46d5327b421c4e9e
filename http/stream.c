/*
 * Replies with any number of values, or with any bytes. The source produces a page at a time, and
 * the next one when the client has read it, so that a slow client needs the memory of only one
 * page.
 *
 * libmicrohttpd sends nothing before it has received the whole request. So a reply that begins
 * during the body is written past it, and the connection is closed after the reply.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "http/headers.h"
#include "http/internal.h"
#include "util/container.h"

#define BLOCK_BYTES (16u << 10)

/* Produces a page that is not empty, or reaches the end. -EAGAIN: no values yet. */
static int stream_fill(struct http_request *rq)
{
	int r;

	buf_reset(&rq->page);
	rq->page_at = 0;
	if (rq->stream_end != 1)
		return 0;
	r = rq->next(rq, &rq->page, &rq->stream_error);
	if (r == 1 && rq->page.len == 0) /* none of the examined values is listed */
		http_next_turn(rq, http_stream_ready);
	if ((r == 1 || r == -EAGAIN) && rq->page.len == 0)
		return -EAGAIN;
	if (r != -EAGAIN)
		rq->stream_end = r;
	if (r < 0 && r != -EAGAIN && rq->stream_error.code == 0)
		err_sys(&rq->stream_error, r, "reading");
	return 0;
}

/* After the last value: adds the error to the trailer, as one line. -EIO: the client has to see
 * that bytes are missing. */
static int stream_finish(struct http_request *rq)
{
	const bool failed = rq->stream_end < 0;

	if (rq->stream_type)
		return failed ? -EIO : 0;
	for (char *c = rq->stream_error.msg; *c; c++)
		if ((unsigned char)*c < 0x20 || *c == 0x7f)
			*c = ' ';
	headers_add(&rq->trailer, "X-Stream-Error", failed ? rq->stream_error.msg : "");
	return 0;
}

/* Copies the next bytes. 0: the end, and the trailer is complete; -EAGAIN: none yet; -EIO. */
static ssize_t stream_take(struct http_request *rq, char *to, size_t max)
{
	size_t n = rq->page.len - rq->page_at;

	if (n == 0) {
		if (stream_fill(rq) == -EAGAIN)
			return -EAGAIN;
		n = rq->page.len;
	}
	if (n == 0)
		return stream_finish(rq);
	n = n < max ? n : max;
	memcpy(to, rq->page.data + rq->page_at, n);
	rq->page_at += n;
	rq->bytes += n;
	return (ssize_t)n;
}

/* ---- after the body of the request ---- */

static ssize_t stream_read(void *arg, uint64_t pos, char *to, size_t max)
{
	struct http_request *rq = arg;
	ssize_t n = stream_take(rq, to, max);
	const char *name, *value;
	size_t at = 0;

	if (n == -EAGAIN) {
		http_pause(rq);
		return 0;
	}
	if (n > 0)
		return n;
	if (n < 0 || rq->stream_length > 0) /* it is too short */
		return MHD_CONTENT_READER_END_WITH_ERROR;
	while (headers_next(&rq->trailer, &at, &name, &value))
		MHD_add_response_footer(rq->streaming, name, value);
	return MHD_CONTENT_READER_END_OF_STREAM;
}

/* ---- during the body ---- */

struct http_live {
	struct http_request *rq;
	uv_poll_t poll; /* waits until the socket is writable */
	int fd;
	struct buf out; /* bytes from @at on are not sent yet */
	size_t at;
	bool chunked, complete, over;
};

/* Sends the buffered bytes. -EAGAIN: the client has to read first. */
static int live_flush(struct http_live *live)
{
	while (live->at < live->out.len) {
		ssize_t n =
		    http_send(live->rq, live->out.data + live->at, live->out.len - live->at);

		if (n < 0 && n != -EINTR)
			return (int)n;
		live->at += n > 0 ? (size_t)n : 0;
	}
	buf_reset(&live->out);
	live->at = 0;
	return 0;
}

/* 1: call again; 0: no bytes yet, or the end; -errno. */
static int live_fill(struct http_live *live)
{
	char block[BLOCK_BYTES];
	ssize_t n = stream_take(live->rq, block, sizeof(block));
	const char *name, *value;
	size_t at = 0;
	int r = 0;

	if (n < 0)
		return n == -EAGAIN ? 0 : (int)n;
	live->complete = n == 0;
	if (live->chunked)
		r = buf_printf(&live->out, "%zx\r\n", (size_t)n);
	if (r == 0 && n > 0)
		r = buf_append(&live->out, block, (size_t)n);
	while (r == 0 && live->complete && live->chunked &&
	       headers_next(&live->rq->trailer, &at, &name, &value))
		r = buf_printf(&live->out, "%s: %s\r\n", name, value);
	if (r == 0 && live->chunked)
		r = buf_str(&live->out, "\r\n");
	return r < 0 ? r : 1;
}

static void live_continue(struct http_live *live);

static void on_writable(uv_poll_t *p, int status, int events)
{
	uv_poll_stop(p);
	live_continue(container_of(p, struct http_live, poll));
}

static void live_continue(struct http_live *live)
{
	int r = 1;

	while (r > 0 && !live->over) {
		r = live_flush(live);
		if (r == 0 && live->complete)
			break;
		if (r == 0)
			r = live_fill(live);
	}
	if (r == -EAGAIN) {
		uv_poll_start(&live->poll, UV_WRITABLE, on_writable);
	} else if (!live->over && (r < 0 || live->complete)) {
		live->over = true;
		http_end_early(live->rq);
	}
}

static void live_on_closed(uv_handle_t *handle)
{
	free(container_of((uv_poll_t *)(void *)handle, struct http_live, poll));
}

void http_live_free(struct http_live *live)
{
	if (!live)
		return;
	uv_close((uv_handle_t *)&live->poll, live_on_closed);
	close(live->fd);
	buf_deinit(&live->out);
}

/* Sends the head of rq->response, and then the stream. */
static int live_begin(struct http_request *rq, uint64_t length)
{
	struct http_live *live = calloc(1, sizeof(*live));
	int r = live ? http_write_head(rq, length, &live->out) : -ENOMEM;

	MHD_destroy_response(rq->response);
	rq->response = NULL;
	if (!live)
		return r;
	live->fd = r < 0 ? r : dup(http_socket(rq));
	if (r == 0)
		r = live->fd < 0 ? -errno : uv_poll_init(&rq->front->loop, &live->poll, live->fd);
	if (r < 0) {
		if (live->fd >= 0)
			close(live->fd);
		buf_deinit(&live->out);
		free(live);
		return r;
	}
	live->rq = rq;
	live->chunked = length == MHD_SIZE_UNKNOWN && !rq->is_http10;
	rq->live = live;
	rq->sent = true;
	live_continue(live);
	return 0;
}

/* ---- both ---- */

static int stream_send(struct http_request *rq, unsigned status, const char *type, uint64_t length)
{
	rq->streaming =
	    MHD_create_response_from_callback(length, BLOCK_BYTES, stream_read, rq, NULL);
	/* libmicrohttpd 0.9.75 sends a last chunk even in a reply that has no body, and the client
	 * takes it for the start of the next reply. With this flag, it closes the connection. */
	if (rq->streaming && length == MHD_SIZE_UNKNOWN &&
	    (status == 304 || strcmp(rq->method, "HEAD") == 0))
		MHD_set_response_options(rq->streaming, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT,
					 MHD_RO_END);
	http_reply_with(rq, status, type, rq->streaming);
	if (!rq->response)
		return -ENOMEM;
	return rq->taking ? live_begin(rq, length) : 0;
}

int http_reply_bytes(struct http_request *rq, http_next next, unsigned status, uint64_t length)
{
	rq->next = next;
	rq->stream_end = 1;
	rq->stream_type = "";
	return stream_send(rq, status, NULL, length);
}

void http_refuse_rest(struct http_request *rq, unsigned status, const char *type, struct buf *body)
{
	buf_deinit(&rq->page);
	rq->page = *body;
	*body = (struct buf){ 0 };
	rq->stream_type = "";
	if (stream_send(rq, status, type, rq->page.len) < 0)
		rq->must_close = true;
}

bool http_reply_live(struct http_request *rq, http_next next)
{
	if (!rq->taking || rq->is_http10 || rq->response || rq->sent)
		return false;
	rq->next = next;
	rq->stream_end = 1;
	headers_add(&rq->headers, "Trailer", "X-Stream-Error");
	return stream_send(rq, 200, "application/json", MHD_SIZE_UNKNOWN) == 0;
}

/* The first page determines the status of the reply. */
static void stream_begin(struct http_request *rq)
{
	const char *type = rq->stream_type ? rq->stream_type : "application/json";

	if (stream_fill(rq) == -EAGAIN)
		return; /* http_stream_ready calls this function again */
	if (rq->page.len > 0)
		stream_send(rq, rq->stream_status ? rq->stream_status : 200, *type ? type : NULL,
			    rq->stream_length ? rq->stream_length : MHD_SIZE_UNKNOWN);
	else if (rq->stream_end < 0)
		http_fail(rq, 500, "%s", rq->stream_error.msg);
	else if (rq->stream_status)
		http_reply_empty(rq, rq->stream_status);
	else
		http_reply_empty(rq, rq->stream_always ? 200 : 204);
	http_header(rq, "Trailer", "X-Stream-Error");
}

void http_reply_stream(struct http_request *rq, http_next next, bool always)
{
	rq->stream_always = always;
	rq->next = next;
	rq->stream_end = 1;
	stream_begin(rq);
}

void http_stream_ready(struct http_request *rq)
{
	if (rq->live)
		live_continue(rq->live);
	else if (rq->sent)
		http_resume(rq);
	else if (!rq->response)
		stream_begin(rq);
}

void http_stream_abort(struct http_request *rq, const char *why)
{
	rq->stream_end = err_set(&rq->stream_error, -ECANCELED, "%s", why);
	http_resume(rq);
}
