/* Outgoing calls: one stream per call. A call ends with its last value, an error or a timeout. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/connection/yamux.h"
#include "net/rpc/gorpc_internal.h"

struct gorpc_request {
	struct list item; /* in gorpc->requests */
	struct gorpc *rpc;
	struct stream *stream; /* NULL: ended */
	struct gorpc_frames frames;
	struct gorpc_handler handler;
	bool streaming;
	bool may_not_idle;   /* received data restarts the timeout */
	bool agreed;         /* the peer supports the protocol */
	uint64_t timeout_ms; /* 0: none */
	unsigned busy;
};

/* ---- ending ---- */

static void gorpc_request_enter(struct gorpc_request *request)
{
	request->busy++;
}

/* Not inlined: otherwise gcc assumes that each call frees @request, and warns about uses after
 * it. */
static __attribute__((noinline)) void gorpc_request_leave(struct gorpc_request *request)
{
	if (--request->busy > 0 || request->stream)
		return;
	gorpc_frames_clear(&request->frames);
	free(request);
}

static void gorpc_request_detach(struct gorpc_request *request)
{
	request->stream = NULL;
	list_del(&request->item);
}

static void gorpc_request_drop(struct gorpc_request *request)
{
	gorpc_request_enter(request);
	gorpc_request_detach(request);
	gorpc_request_leave(request);
}

/* Calls `done`. The stream must have been closed or reset before. */
static void gorpc_request_finish(struct gorpc_request *request, int status, enum gorpc_error type,
				 const char *text)
{
	const struct gorpc_result result = { status, type, text };

	gorpc_request_enter(request);
	gorpc_request_detach(request);
	request->handler.done(request->handler.arg, &result);
	gorpc_request_leave(request);
}

static void succeed(struct gorpc_request *request)
{
	stream_close(request->stream);
	gorpc_request_finish(request, 0, GORPC_METHOD, "");
}

static void gorpc_request_fail(struct gorpc_request *request, int status, const char *text)
{
	stream_reset(request->stream, YAMUX_RESET_NONE);
	gorpc_request_finish(request, status, GORPC_METHOD, text);
}

/* ---- receiving ---- */

static void take_header(struct gorpc_request *request, const uint8_t *data, size_t n)
{
	struct gorpc_header header;
	struct err e = { 0 };

	if (gorpc_header_read(data, n, &header, &e) < 0) {
		gorpc_request_fail(request, -EBADMSG, e.msg);
	} else if (header.failed) {
		/* The value after an error has no meaning. */
		stream_reset(request->stream, YAMUX_RESET_NONE);
		gorpc_request_finish(request, -EREMOTEIO, header.type, header.error);
	}
}

static void gorpc_request_process(struct gorpc_request *request)
{
	enum gorpc_frame kind;
	const uint8_t *data;
	size_t n;
	int got = 1;

	gorpc_request_enter(request);
	while (request->stream && got > 0) {
		got = gorpc_frames_next(&request->frames, &kind, &data, &n);
		if (got > 0 && kind == GORPC_FRAME_HEADER) {
			take_header(request, data, n);
		} else if (got > 0) {
			request->handler.value(request->handler.arg, data, n);
			if (request->stream && !request->streaming)
				succeed(request);
		}
	}
	if (request->stream && got < 0)
		gorpc_request_fail(request, -EBADMSG,
				   got == -EFBIG ? "response is too large"
						 : "response is not valid msgpack");
	gorpc_request_leave(request);
}

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct gorpc_request *request = arg;
	int got;

	if (request->may_not_idle)
		stream_end_within(stream, request->timeout_ms);
	got = gorpc_frames_feed(&request->frames, data, n);
	if (got == 0)
		gorpc_request_process(request);
	else if (got == -EFBIG)
		gorpc_request_fail(request, -EBADMSG, "response is too large");
	else
		gorpc_request_fail(request, got, "out of memory");
}

static void on_agreed(void *arg, struct stream *stream, const char *protocol)
{
	((struct gorpc_request *)arg)->agreed = true;
}

/* A stream that ends in order ends after a value. */
static void on_eof(void *arg, struct stream *stream)
{
	struct gorpc_request *request = arg;

	if (gorpc_frames_waiting(&request->frames) > 0 || request->frames.n % 2 != 0)
		gorpc_request_fail(request, -EBADMSG, "response is truncated");
	else if (!request->streaming)
		gorpc_request_fail(request, -ECONNRESET,
				   "the peer ended the call without a response");
	else
		succeed(request);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	struct gorpc_request *request = arg;
	char text[64] = "protocol negotiation with the peer timed out";

	switch (why) {
	case -EPROTONOSUPPORT:
		gorpc_request_finish(request, why, GORPC_METHOD,
				     "the peer does not support the cluster's RPC protocol");
		break;
	case -EPROTO:
		gorpc_request_finish(request, -EBADMSG, GORPC_METHOD, "protocol error of the peer");
		break;
	case -ETIMEDOUT:
		if (request->agreed ||
		    (request->timeout_ms > 0 && request->timeout_ms <= STREAM_NEGOTIATE_MS))
			snprintf(text, sizeof(text), "no response within %llu ms",
				 (unsigned long long)request->timeout_ms);
		gorpc_request_finish(request, why, GORPC_METHOD, text);
		break;
	case -ENOMEM:
		gorpc_request_finish(request, why, GORPC_METHOD, "out of memory");
		break;
	default:
		gorpc_request_finish(request, -ECONNRESET, GORPC_METHOD,
				     "the peer reset the call, or the connection was lost");
	}
}

static const struct stream_ops ops = {
	.agreed = on_agreed, .data = on_data, .eof = on_eof, .ended = on_ended
};

/* ---- starting ---- */

static struct gorpc_request *request_new(struct gorpc *gorpc, bool streaming, uint64_t timeout_ms,
					 const struct gorpc_handler *handler)
{
	struct gorpc_request *request = calloc(1, sizeof(*request));

	if (!request)
		return NULL;
	request->rpc = gorpc;
	request->streaming = streaming;
	request->handler = *handler;
	request->may_not_idle = streaming && timeout_ms == 0;
	request->timeout_ms = request->may_not_idle ? GORPC_IDLE_MS : timeout_ms;
	gorpc_frames_init(&request->frames, false);
	list_init(&request->item);
	return request;
}

/* Sends ServiceID and argument. */
static int gorpc_request_send(struct gorpc_request *request, const struct gorpc_id *id,
			      const void *argument, size_t n)
{
	struct buf out = BUF_INIT(0);
	int err = gorpc_id_write(id, &out);

	if (err == 0 && argument)
		err = buf_append(&out, argument, n);
	if (err == 0)
		err = stream_write(request->stream, out.data, out.len);
	if (err == 0 && request->streaming)
		stream_shut(request->stream);
	buf_deinit(&out);
	return err;
}

int gorpc_call(struct gorpc *gorpc, const struct peerid *peer, const char *service,
	       const char *method, bool streaming, const void *argument, size_t n,
	       uint64_t timeout_ms, const struct gorpc_handler *handler, struct gorpc_request **ret)
{
	struct gorpc_request *request;
	struct gorpc_id id;
	int err;

	assert(streaming || argument);
	assert(strlen(service) <= GORPC_NAME_MAX && strlen(method) <= GORPC_NAME_MAX);
	if (gorpc->closing)
		return -ECANCELED;
	if (n > GORPC_VALUE_MAX)
		return -EFBIG;
	snprintf(id.service, sizeof(id.service), "%s", service);
	snprintf(id.method, sizeof(id.method), "%s", method);
	request = request_new(gorpc, streaming, timeout_ms, handler);
	if (!request)
		return -ENOMEM;
	err = host_open(gorpc->host, peer, gorpc_protocol, 1, &ops, request, &request->stream);
	if (err < 0) {
		gorpc_request_drop(request);
		return err;
	}
	err = gorpc_request_send(request, &id, argument, n);
	if (err < 0) {
		stream_reset(request->stream, YAMUX_RESET_NONE);
		gorpc_request_drop(request);
		return err;
	}
	stream_end_within(request->stream, request->timeout_ms);
	list_add_tail(&gorpc->requests, &request->item);
	*ret = request;
	return 0;
}

void gorpc_cancel(struct gorpc_request *request)
{
	stream_reset(request->stream, YAMUX_RESET_NONE);
	gorpc_request_drop(request);
}

/* ---- shutdown ---- */

void requests_end_all(struct gorpc *gorpc)
{
	while (!list_empty(&gorpc->requests)) {
		struct list *first = gorpc->requests.next;
		struct gorpc_request *request = container_of(first, struct gorpc_request, item);

		stream_reset(request->stream, YAMUX_RESET_SHUTDOWN);
		gorpc_request_finish(request, -ECANCELED, GORPC_METHOD, "shutting down");
	}
}
