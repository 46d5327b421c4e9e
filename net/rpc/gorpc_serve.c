/*
 * Incoming calls: one stream per call.
 *
 * Normal path: the ServiceID selects the method (gorpc_serve_choose), each argument is passed to
 * it, and the method answers with gorpc_reply and gorpc_finish.
 * Failure cases:
 * - No such method, no permission, malformed or too much data: the caller gets an error.
 * - The caller resets the stream, or a unary caller closes it before its answer: the call is
 *   cancelled.
 * - No complete ServiceID and argument within GORPC_ARGUMENT_MS: the stream is reset.
 * Once the method has been called (`begun`), the call ends either by gorpc_finish or gorpc_fail, or
 * by `cancelled`, never by both.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/connection/yamux.h"
#include "net/rpc/gorpc_internal.h"
#include "util/utf8.h"

/* A peer with incoming calls. */
struct caller {
	struct list item;
	struct peerid peer;
	struct list calls;
	size_t n_calls;
	size_t waiting; /* bytes buffered in all its calls */
};

struct gorpc_call {
	struct list item; /* in caller->calls */
	struct gorpc *rpc;
	struct caller *caller; /* NULL: ended */
	struct peerid peer;
	struct stream *stream; /* NULL: ended */
	struct gorpc_frames frames;
	size_t waiting; /* its share of caller->waiting */
	struct gorpc_id id;
	const struct gorpc_method *method; /* NULL: not known yet */
	bool begun;                        /* `argument` was called */
	bool complete;                     /* the method has all arguments */
	bool eof, held;
	bool replied; /* unary: the value was sent, or sending it failed: */
	bool failed;
	unsigned busy; /* functions that are using the call: do not free it */
	void *arg;     /* for the method's own use */
	void (*writable)(void *arg, struct gorpc_call *call);
};

/* ---- callers ---- */

static struct caller *caller_make(struct gorpc *gorpc, const struct peerid *peer)
{
	struct caller *caller;

	list_each_entry (struct caller, known, &gorpc->callers, item)
		if (peerid_equal(&known->peer, peer))
			return known;
	caller = calloc(1, sizeof(*caller));
	if (!caller)
		return NULL;
	caller->peer = *peer;
	list_init(&caller->calls);
	list_add_tail(&gorpc->callers, &caller->item);
	return caller;
}

static void caller_free_if_unused(struct caller *caller)
{
	if (caller->n_calls > 0)
		return;
	list_del(&caller->item);
	free(caller);
}

/* ---- ending a call ---- */

static void gorpc_serve_leave(struct gorpc_call *call)
{
	if (--call->busy > 0 || call->stream)
		return;
	gorpc_frames_clear(&call->frames);
	free(call);
}

/* Removes an ended call from its caller; the stream must have been closed or reset before. */
static void gorpc_serve_detach(struct gorpc_call *call)
{
	struct caller *caller = call->caller;

	call->busy++;
	call->stream = NULL;
	caller->waiting -= call->waiting;
	call->rpc->waiting -= call->waiting;
	list_del(&call->item);
	caller->n_calls--;
	caller_free_if_unused(caller);
	call->caller = NULL;
	gorpc_serve_leave(call);
}

/* Ends the call and calls `cancelled` if the method has begun. */
static void cancel(struct gorpc_call *call)
{
	const struct gorpc_method *method = call->begun ? call->method : NULL;

	call->busy++;
	gorpc_serve_detach(call);
	if (method && method->cancelled)
		method->cancelled(call->rpc->cfg->arg, call);
	gorpc_serve_leave(call);
}

/* Resets the stream and cancels the call. */
static void gorpc_serve_drop(struct gorpc_call *call, uint32_t code)
{
	stream_reset(call->stream, code);
	cancel(call);
}

/* Sends a response with an error. */
static int send_error(struct stream *stream, const struct gorpc_id *id, enum gorpc_error type,
		      const char *text)
{
	struct buf out = BUF_INIT(0);
	int r = gorpc_header_write(id, type, text, &out);

	if (r == 0)
		r = buf_byte(&out, MSGPACK_NIL);
	if (r == 0)
		r = stream_write(stream, out.data, out.len);
	buf_deinit(&out);
	return r;
}

static void end_with_error(struct gorpc_call *call, enum gorpc_error type, const char *text)
{
	if (send_error(call->stream, &call->id, type, text) == 0)
		stream_close(call->stream);
	else
		stream_reset(call->stream, YAMUX_RESET_LIMIT);
}

/* Ends the call with an error of this module, not of the method. */
static void gorpc_serve_reject(struct gorpc_call *call, enum gorpc_error type, const char *text)
{
	end_with_error(call, type, text);
	cancel(call);
}

/* ---- selecting the method ---- */

static bool has_service(const struct gorpc_config *cfg, const char *service)
{
	for (size_t i = 0; i < cfg->n_methods; i++)
		if (strcmp(cfg->methods[i].service, service) == 0)
			return true;
	return false;
}

static const struct gorpc_method *method_find(const struct gorpc_config *cfg,
					      const struct gorpc_id *id)
{
	for (size_t i = 0; i < cfg->n_methods; i++) {
		const struct gorpc_method *method = &cfg->methods[i];

		if (strcmp(method->service, id->service) == 0 &&
		    strcmp(method->name, id->method) == 0)
			return method;
	}
	return NULL;
}

/* The error texts are those of the reference. */
static void gorpc_serve_choose(struct gorpc_call *call)
{
	const struct gorpc_config *cfg = call->rpc->cfg;
	const struct gorpc_method *method = method_find(cfg, &call->id);
	const struct gorpc_id *id = &call->id;
	char why[2 * GORPC_NAME_MAX + 64];

	if (method && cfg->allowed(cfg->arg, &call->peer, method)) {
		call->method = method;
		if (method->streaming)
			stream_end_within(call->stream, 0);
		return;
	}
	if (method) {
		snprintf(why, sizeof(why), "client does not have permissions to call %s.%s",
			 id->service, id->method);
		gorpc_serve_reject(call, GORPC_FORBIDDEN, why);
		return;
	}
	if (has_service(cfg, id->service))
		snprintf(why, sizeof(why), GORPC_NO_METHOD "%s", id->method);
	else
		snprintf(why, sizeof(why), "rpc: can't find service %s", id->service);
	gorpc_serve_reject(call, GORPC_SERVER, why);
}

/* ---- receiving ---- */

static void take_id(struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct err e = { 0 };

	if (gorpc_id_read(data, n, &call->id, &e) < 0) {
		call->id = (struct gorpc_id){ 0 };
		gorpc_serve_reject(call, GORPC_SERVER, e.msg);
	} else {
		gorpc_serve_choose(call);
	}
}

/* @data: NULL after the last argument. */
static void take_argument(struct gorpc_call *call, const uint8_t *data, size_t n)
{
	call->begun = true;
	call->complete = !call->method->streaming || !data;
	stream_end_within(call->stream, 0);
	call->method->argument(call->rpc->cfg->arg, call, data, n);
}

/* The caller has closed its direction. A unary caller that does so before its answer has
 * cancelled. */
static void take_eof(struct gorpc_call *call)
{
	if (!call->method || !call->method->streaming)
		gorpc_serve_drop(call, YAMUX_RESET_NONE);
	else if (gorpc_frames_waiting(&call->frames) > 0)
		gorpc_serve_reject(call, GORPC_SERVER, "truncated argument");
	else if (!call->complete)
		take_argument(call, NULL, 0);
}

/* Returns the largest call of the peer that has the most buffered data, or NULL. It skips busy
 * calls other than @mine. */
static struct gorpc_call *find_largest_call(const struct gorpc *gorpc,
					    const struct gorpc_call *mine)
{
	struct gorpc_call *call = NULL;
	struct caller *most = NULL;

	list_each_entry (struct caller, caller, &gorpc->callers, item)
		if (!most || caller->waiting > most->waiting)
			most = caller;
	assert(most);
	list_each_entry (struct gorpc_call, candidate, &most->calls, item)
		if ((candidate->busy == 0 || candidate == mine) &&
		    (!call || candidate->waiting > call->waiting))
			call = candidate;
	return call;
}

/* Updates the counts of buffered data and enforces their limits. */
static void update_buffered(struct gorpc_call *call)
{
	struct gorpc *gorpc = call->rpc;
	struct caller *caller = call->caller;
	size_t waiting = gorpc_frames_waiting(&call->frames);
	struct gorpc_call *large;

	caller->waiting = caller->waiting - call->waiting + waiting;
	gorpc->waiting = gorpc->waiting - call->waiting + waiting;
	call->waiting = waiting;
	if (caller->waiting > GORPC_CALLER_BYTES_MAX)
		gorpc_serve_reject(call, GORPC_SERVER, "too much buffered data in your calls");
	while (gorpc->waiting > GORPC_BYTES_MAX && (large = find_largest_call(gorpc, call)))
		gorpc_serve_reject(large, GORPC_SERVER, "too much buffered data in all calls");
}

static void gorpc_serve_process(struct gorpc_call *call)
{
	enum gorpc_frame kind;
	const uint8_t *data;
	size_t n;
	int r = 1;

	call->busy++;
	while (r > 0 && call->stream && !call->held && !call->complete) {
		r = gorpc_frames_next(&call->frames, &kind, &data, &n);
		if (r > 0 && kind == GORPC_FRAME_ID)
			take_id(call, data, n);
		else if (r > 0)
			take_argument(call, data, n);
	}
	if (call->stream && r < 0)
		gorpc_serve_reject(call, GORPC_SERVER,
				   r == -EFBIG ? "request is too large"
					       : "request is not valid msgpack");
	if (call->complete) /* not needed while the method works */
		gorpc_frames_clear(&call->frames);
	if (call->stream && call->eof && !call->held)
		take_eof(call);
	if (call->stream && !call->held) /* no complete argument is left in the buffer */
		stream_unhold(call->stream);
	if (call->stream)
		update_buffered(call);
	gorpc_serve_leave(call);
}

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct gorpc_call *call = arg;
	int r;

	if (call->complete) /* ignored */
		return;
	r = gorpc_frames_feed(&call->frames, data, n);
	if (r < 0)
		gorpc_serve_reject(call, GORPC_SERVER,
				   r == -EFBIG ? "request is too large" : "out of memory");
	else
		gorpc_serve_process(call);
}

static void on_eof(void *arg, struct stream *stream)
{
	struct gorpc_call *call = arg;

	call->eof = true;
	gorpc_serve_process(call);
}

static void on_drained(void *arg, struct stream *stream)
{
	struct gorpc_call *call = arg;

	if (call->writable)
		call->writable(call->rpc->cfg->arg, call);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	cancel(arg);
}

static const struct stream_ops ops = {
	.data = on_data, .eof = on_eof, .drained = on_drained, .ended = on_ended
};

/* ---- accepting a call ---- */

static struct gorpc_call *call_new(struct gorpc *gorpc, struct caller *caller,
				   struct stream *stream)
{
	struct gorpc_call *call = calloc(1, sizeof(*call));

	if (!call)
		return NULL;
	call->rpc = gorpc;
	call->caller = caller;
	call->peer = caller->peer;
	call->stream = stream;
	stream_end_within(stream, GORPC_ARGUMENT_MS);
	gorpc_frames_init(&call->frames, true);
	list_add_tail(&caller->calls, &call->item);
	caller->n_calls++;
	return call;
}

void serve_accepted(void *arg, struct stream *stream)
{
	static const struct gorpc_id nothing;
	struct gorpc *gorpc = arg;
	struct caller *caller = gorpc->closing ? NULL : caller_make(gorpc, stream_peer(stream));
	struct gorpc_call *call = NULL;

	if (caller && caller->n_calls == GORPC_CALLS_MAX) {
		send_error(stream, &nothing, GORPC_SERVER,
			   "too many concurrent calls from your peer");
		stream_close(stream);
		return;
	}
	if (caller)
		call = call_new(gorpc, caller, stream);
	if (call) {
		stream_own(stream, &ops, call);
		return;
	}
	if (caller)
		caller_free_if_unused(caller);
	stream_reset(stream, gorpc->closing ? YAMUX_RESET_SHUTDOWN : YAMUX_RESET_LIMIT);
}

/* ---- functions for methods ---- */

const struct peerid *gorpc_call_peer(const struct gorpc_call *call)
{
	return &call->peer;
}

void gorpc_call_set_arg(struct gorpc_call *call, void *arg)
{
	call->arg = arg;
}

void *gorpc_call_arg(const struct gorpc_call *call)
{
	return call->arg;
}

int gorpc_reply(struct gorpc_call *call, const void *value, size_t n)
{
	struct buf out = BUF_INIT(0);
	int r;

	assert(call->stream && call->begun);
	assert(call->method->streaming || !call->replied);
	r = gorpc_header_write(&call->id, GORPC_METHOD, NULL, &out);
	if (r == 0)
		r = buf_append(&out, value, n);
	if (r == 0)
		r = stream_write(call->stream, out.data, out.len);
	buf_deinit(&out);
	call->replied = true;
	call->failed = r < 0;
	return r;
}

void gorpc_on_writable(struct gorpc_call *call, void (*fn)(void *arg, struct gorpc_call *call))
{
	call->writable = fn;
}

void gorpc_hold(struct gorpc_call *call)
{
	assert(call->stream);
	call->held = true;
	stream_hold(call->stream);
}

void gorpc_unhold(struct gorpc_call *call)
{
	assert(call->stream);
	if (!call->held)
		return;
	call->held = false;
	if (call->busy == 0)
		gorpc_serve_process(call);
}

void gorpc_finish(struct gorpc_call *call)
{
	assert(call->stream && call->begun);
	assert(call->method->streaming || call->replied);
	if (!call->method->streaming && call->failed)
		stream_reset(call->stream, YAMUX_RESET_LIMIT);
	else
		stream_close(call->stream);
	gorpc_serve_detach(call);
}

void gorpc_fail(struct gorpc_call *call, enum gorpc_error type, const char *text)
{
	char cut[GORPC_ERROR_TEXT_MAX + 1];

	assert(call->stream && call->begun);
	assert(call->method->streaming || !call->replied);
	if (*text == '\0')
		text = "unknown error";
	cut[utf8_clean(text, strlen(text), cut, GORPC_ERROR_TEXT_MAX)] = '\0';
	end_with_error(call, type, cut);
	gorpc_serve_detach(call);
}

/* ---- shutdown ---- */

void serve_end_all(struct gorpc *gorpc)
{
	while (!list_empty(&gorpc->callers)) {
		struct caller *caller = container_of(gorpc->callers.next, struct caller, item);

		gorpc_serve_drop(container_of(caller->calls.next, struct gorpc_call, item),
				 YAMUX_RESET_SHUTDOWN);
	}
}
