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
	struct gorpc *g;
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
	void (*writable)(void *arg, struct gorpc_call *c);
};

/* ---- callers ---- */

static struct caller *caller_make(struct gorpc *g, const struct peerid *peer)
{
	struct caller *k;

	list_each_entry (struct caller, known, &g->callers, item)
		if (peerid_equal(&known->peer, peer))
			return known;
	k = calloc(1, sizeof(*k));
	if (!k)
		return NULL;
	k->peer = *peer;
	list_init(&k->calls);
	list_add_tail(&g->callers, &k->item);
	return k;
}

static void caller_free_if_unused(struct caller *k)
{
	if (k->n_calls > 0)
		return;
	list_del(&k->item);
	free(k);
}

/* ---- ending a call ---- */

static void gorpc_serve_leave(struct gorpc_call *c)
{
	if (--c->busy > 0 || c->stream)
		return;
	gorpc_frames_clear(&c->frames);
	free(c);
}

/* Removes an ended call from its caller; the stream must have been closed or reset before. */
static void gorpc_serve_detach(struct gorpc_call *c)
{
	struct caller *k = c->caller;

	c->busy++;
	c->stream = NULL;
	k->waiting -= c->waiting;
	c->g->waiting -= c->waiting;
	list_del(&c->item);
	k->n_calls--;
	caller_free_if_unused(k);
	c->caller = NULL;
	gorpc_serve_leave(c);
}

/* Ends the call and calls `cancelled` if the method has begun. */
static void cancel(struct gorpc_call *c)
{
	const struct gorpc_method *m = c->begun ? c->method : NULL;

	c->busy++;
	gorpc_serve_detach(c);
	if (m && m->cancelled)
		m->cancelled(c->g->cfg->arg, c);
	gorpc_serve_leave(c);
}

/* Resets the stream and cancels the call. */
static void gorpc_serve_drop(struct gorpc_call *c, uint32_t code)
{
	stream_reset(c->stream, code);
	cancel(c);
}

/* Sends a response with an error. */
static int send_error(struct stream *s, const struct gorpc_id *id, enum gorpc_error type,
		      const char *text)
{
	struct buf out = BUF_INIT(0);
	int r = gorpc_header_write(id, type, text, &out);

	if (r == 0)
		r = buf_byte(&out, MSGPACK_NIL);
	if (r == 0)
		r = stream_write(s, out.data, out.len);
	buf_deinit(&out);
	return r;
}

static void end_with_error(struct gorpc_call *c, enum gorpc_error type, const char *text)
{
	if (send_error(c->stream, &c->id, type, text) == 0)
		stream_close(c->stream);
	else
		stream_reset(c->stream, YAMUX_RESET_LIMIT);
}

/* Ends the call with an error of this module, not of the method. */
static void gorpc_serve_reject(struct gorpc_call *c, enum gorpc_error type, const char *text)
{
	end_with_error(c, type, text);
	cancel(c);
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
		const struct gorpc_method *m = &cfg->methods[i];

		if (strcmp(m->service, id->service) == 0 && strcmp(m->name, id->method) == 0)
			return m;
	}
	return NULL;
}

/* The error texts are those of the reference. */
static void gorpc_serve_choose(struct gorpc_call *c)
{
	const struct gorpc_config *cfg = c->g->cfg;
	const struct gorpc_method *m = method_find(cfg, &c->id);
	const struct gorpc_id *id = &c->id;
	char why[2 * GORPC_NAME_MAX + 64];

	if (m && cfg->allowed(cfg->arg, &c->peer, m)) {
		c->method = m;
		if (m->streaming)
			stream_end_within(c->stream, 0);
		return;
	}
	if (m) {
		snprintf(why, sizeof(why), "client does not have permissions to call %s.%s",
			 id->service, id->method);
		gorpc_serve_reject(c, GORPC_FORBIDDEN, why);
		return;
	}
	if (has_service(cfg, id->service))
		snprintf(why, sizeof(why), "rpc: can't find method %s", id->method);
	else
		snprintf(why, sizeof(why), "rpc: can't find service %s", id->service);
	gorpc_serve_reject(c, GORPC_SERVER, why);
}

/* ---- receiving ---- */

static void take_id(struct gorpc_call *c, const uint8_t *p, size_t n)
{
	struct err e = { 0 };

	if (gorpc_id_read(p, n, &c->id, &e) < 0) {
		c->id = (struct gorpc_id){ 0 };
		gorpc_serve_reject(c, GORPC_SERVER, e.msg);
	} else {
		gorpc_serve_choose(c);
	}
}

/* @p: NULL after the last argument. */
static void take_argument(struct gorpc_call *c, const uint8_t *p, size_t n)
{
	c->begun = true;
	c->complete = !c->method->streaming || !p;
	stream_end_within(c->stream, 0);
	c->method->argument(c->g->cfg->arg, c, p, n);
}

/* The caller has closed its direction. A unary caller that does so before its answer has
 * cancelled. */
static void take_eof(struct gorpc_call *c)
{
	if (!c->method || !c->method->streaming)
		gorpc_serve_drop(c, YAMUX_RESET_NONE);
	else if (gorpc_frames_waiting(&c->frames) > 0)
		gorpc_serve_reject(c, GORPC_SERVER, "truncated argument");
	else if (!c->complete)
		take_argument(c, NULL, 0);
}

/* Returns the largest call of the peer that has the most buffered data, or NULL. It skips busy
 * calls other than @mine. */
static struct gorpc_call *find_largest_call(const struct gorpc *g, const struct gorpc_call *mine)
{
	struct gorpc_call *call = NULL;
	struct caller *most = NULL;

	list_each_entry (struct caller, k, &g->callers, item)
		if (!most || k->waiting > most->waiting)
			most = k;
	assert(most);
	list_each_entry (struct gorpc_call, c, &most->calls, item)
		if ((c->busy == 0 || c == mine) && (!call || c->waiting > call->waiting))
			call = c;
	return call;
}

/* Updates the counts of buffered data and enforces their limits. */
static void update_buffered(struct gorpc_call *c)
{
	struct gorpc *g = c->g;
	struct caller *k = c->caller;
	size_t waiting = gorpc_frames_waiting(&c->frames);
	struct gorpc_call *large;

	k->waiting = k->waiting - c->waiting + waiting;
	g->waiting = g->waiting - c->waiting + waiting;
	c->waiting = waiting;
	if (k->waiting > GORPC_CALLER_BYTES_MAX)
		gorpc_serve_reject(c, GORPC_SERVER, "too much buffered data in your calls");
	while (g->waiting > GORPC_BYTES_MAX && (large = find_largest_call(g, c)))
		gorpc_serve_reject(large, GORPC_SERVER, "too much buffered data in all calls");
}

static void gorpc_serve_process(struct gorpc_call *c)
{
	enum gorpc_frame kind;
	const uint8_t *p;
	size_t n;
	int r = 1;

	c->busy++;
	while (r > 0 && c->stream && !c->held && !c->complete) {
		r = gorpc_frames_next(&c->frames, &kind, &p, &n);
		if (r > 0 && kind == GORPC_FRAME_ID)
			take_id(c, p, n);
		else if (r > 0)
			take_argument(c, p, n);
	}
	if (c->stream && r < 0)
		gorpc_serve_reject(c, GORPC_SERVER,
				   r == -EFBIG ? "request is too large"
					       : "request is not valid msgpack");
	if (c->complete) /* not needed while the method works */
		gorpc_frames_clear(&c->frames);
	if (c->stream && c->eof && !c->held)
		take_eof(c);
	if (c->stream && !c->held) /* no complete argument is left in the buffer */
		stream_unhold(c->stream);
	if (c->stream)
		update_buffered(c);
	gorpc_serve_leave(c);
}

static void on_data(void *arg, struct stream *s, const uint8_t *p, size_t n)
{
	struct gorpc_call *c = arg;
	int r;

	if (c->complete) /* ignored */
		return;
	r = gorpc_frames_feed(&c->frames, p, n);
	if (r < 0)
		gorpc_serve_reject(c, GORPC_SERVER,
				   r == -EFBIG ? "request is too large" : "out of memory");
	else
		gorpc_serve_process(c);
}

static void on_eof(void *arg, struct stream *s)
{
	struct gorpc_call *c = arg;

	c->eof = true;
	gorpc_serve_process(c);
}

static void on_drained(void *arg, struct stream *s)
{
	struct gorpc_call *c = arg;

	if (c->writable)
		c->writable(c->g->cfg->arg, c);
}

static void on_ended(void *arg, struct stream *s, int why)
{
	cancel(arg);
}

static const struct stream_ops ops = {
	.data = on_data, .eof = on_eof, .drained = on_drained, .ended = on_ended
};

/* ---- accepting a call ---- */

static struct gorpc_call *call_new(struct gorpc *g, struct caller *k, struct stream *s)
{
	struct gorpc_call *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->g = g;
	c->caller = k;
	c->peer = k->peer;
	c->stream = s;
	stream_end_within(s, GORPC_ARGUMENT_MS);
	gorpc_frames_init(&c->frames, true);
	list_add_tail(&k->calls, &c->item);
	k->n_calls++;
	return c;
}

void serve_accepted(void *arg, struct stream *s)
{
	static const struct gorpc_id nothing;
	struct gorpc *g = arg;
	struct caller *k = g->closing ? NULL : caller_make(g, stream_peer(s));
	struct gorpc_call *c = NULL;

	if (k && k->n_calls == GORPC_CALLS_MAX) {
		send_error(s, &nothing, GORPC_SERVER, "too many concurrent calls from your peer");
		stream_close(s);
		return;
	}
	if (k)
		c = call_new(g, k, s);
	if (c) {
		stream_own(s, &ops, c);
		return;
	}
	if (k)
		caller_free_if_unused(k);
	stream_reset(s, g->closing ? YAMUX_RESET_SHUTDOWN : YAMUX_RESET_LIMIT);
}

/* ---- functions for methods ---- */

const struct peerid *gorpc_call_peer(const struct gorpc_call *c)
{
	return &c->peer;
}

void gorpc_call_set_arg(struct gorpc_call *c, void *arg)
{
	c->arg = arg;
}

void *gorpc_call_arg(const struct gorpc_call *c)
{
	return c->arg;
}

int gorpc_reply(struct gorpc_call *c, const void *value, size_t n)
{
	struct buf out = BUF_INIT(0);
	int r;

	assert(c->stream && c->begun);
	assert(c->method->streaming || !c->replied);
	r = gorpc_header_write(&c->id, GORPC_METHOD, NULL, &out);
	if (r == 0)
		r = buf_append(&out, value, n);
	if (r == 0)
		r = stream_write(c->stream, out.data, out.len);
	buf_deinit(&out);
	c->replied = true;
	c->failed = r < 0;
	return r;
}

void gorpc_on_writable(struct gorpc_call *c, void (*fn)(void *arg, struct gorpc_call *c))
{
	c->writable = fn;
}

void gorpc_hold(struct gorpc_call *c)
{
	assert(c->stream);
	c->held = true;
	stream_hold(c->stream);
}

void gorpc_unhold(struct gorpc_call *c)
{
	assert(c->stream);
	if (!c->held)
		return;
	c->held = false;
	if (c->busy == 0)
		gorpc_serve_process(c);
}

void gorpc_finish(struct gorpc_call *c)
{
	assert(c->stream && c->begun);
	assert(c->method->streaming || c->replied);
	if (!c->method->streaming && c->failed)
		stream_reset(c->stream, YAMUX_RESET_LIMIT);
	else
		stream_close(c->stream);
	gorpc_serve_detach(c);
}

void gorpc_fail(struct gorpc_call *c, enum gorpc_error type, const char *text)
{
	char cut[GORPC_ERROR_TEXT_MAX + 1];

	assert(c->stream && c->begun);
	assert(c->method->streaming || !c->replied);
	if (*text == '\0')
		text = "unknown error";
	cut[utf8_clean(text, strlen(text), cut, GORPC_ERROR_TEXT_MAX)] = '\0';
	end_with_error(c, type, cut);
	gorpc_serve_detach(c);
}

/* ---- shutdown ---- */

void serve_end_all(struct gorpc *g)
{
	while (!list_empty(&g->callers)) {
		struct caller *k = container_of(g->callers.next, struct caller, item);

		gorpc_serve_drop(container_of(k->calls.next, struct gorpc_call, item),
				 YAMUX_RESET_SHUTDOWN);
	}
}
