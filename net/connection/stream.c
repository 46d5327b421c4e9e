#include "net/connection/stream.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/conn_internal.h"

/* ---- life cycle ---- */

static struct stream *stream_new(struct conn *conn, struct yamux_stream *muxed)
{
	struct stream *stream = calloc(1, sizeof(*stream));

	if (!stream)
		return NULL;
	stream->conn = conn;
	stream->muxed = muxed;
	yamux_stream_set_arg(muxed, stream);
	list_add_tail(&conn->streams, &stream->all);
	stream->deadline = stream->owner_deadline = UINT64_MAX;
	list_init(&stream->refused);
	list_init(&stream->loaded);
	return stream;
}

/* From now on no event arrives, and calls of the owner have no effect. */
static void connection_stream_detach(struct stream *stream)
{
	yamux_stream_release(stream->muxed);
	stream->muxed = NULL;
	stream->conn->n_opened -= stream->opener;
	list_del(&stream->all);
	list_del(&stream->refused);
	list_del(&stream->loaded);
	dialogue_free(stream);
	stream_count_dequeued(stream, fifo_len(&stream->queue));
	fifo_clear(&stream->tokens);
	fifo_clear(&stream->queue);
}

void stream_enter(struct stream *stream)
{
	stream->busy++;
}

bool stream_leave(struct stream *stream)
{
	bool alive = stream->muxed != NULL;

	if (--stream->busy == 0 && !alive)
		free(stream);
	return alive;
}

void stream_drop(struct stream *stream)
{
	stream_enter(stream);
	connection_stream_detach(stream);
	stream_leave(stream);
}

/* The stream ended without its owner: notifies it. */
static void end_and_notify(struct stream *stream, int why)
{
	const struct stream_ops *ops = stream->ops;

	stream_enter(stream);
	connection_stream_detach(stream);
	if (ops)
		ops->ended(stream->arg, stream, why);
	stream_leave(stream);
}

void stream_fail(struct stream *stream, uint32_t code, int why)
{
	yamux_reset(stream->muxed, code);
	end_and_notify(stream, why);
}

void streams_end(struct conn *conn, int why)
{
	while (!list_empty(&conn->streams))
		end_and_notify(container_of(conn->streams.next, struct stream, all), why);
}

/* ---- deadlines ---- */

void stream_set_deadline(struct stream *stream, uint64_t ms_from_now)
{
	stream->deadline = uv_now(stream->conn->ctx->loop) + ms_from_now;
}

void stream_no_deadline(struct stream *stream)
{
	stream->deadline = UINT64_MAX;
}

void stream_end_within(struct stream *stream, uint64_t ms)
{
	stream->owner_deadline = ms > 0 ? uv_now(stream->conn->ctx->loop) + ms : UINT64_MAX;
	conn_wake(stream->conn);
}

static uint64_t due_of(const struct stream *stream)
{
	return stream->deadline < stream->owner_deadline ? stream->deadline
							 : stream->owner_deadline;
}

/* The stream with the earliest deadline; NULL: no stream. */
static struct stream *next_due(const struct conn *conn)
{
	struct stream *next = NULL;

	list_each_entry (struct stream, stream, &conn->streams, all)
		if (!next || due_of(stream) < due_of(next))
			next = stream;
	return next;
}

uint64_t streams_deadline(const struct conn *conn)
{
	const struct stream *stream = next_due(conn);

	return stream ? due_of(stream) : UINT64_MAX;
}

void streams_expire(struct conn *conn, uint64_t now_ms)
{
	struct stream *stream;

	while ((stream = next_due(conn)) && due_of(stream) <= now_ms) {
		if (stream->owner_deadline > now_ms && stream_deadline_is_obsolete(stream))
			stream_no_deadline(stream);
		else
			stream_fail(stream,
				    stream->dialogue ? YAMUX_RESET_NEGOTIATION : YAMUX_RESET_NONE,
				    -ETIMEDOUT);
	}
}

void stream_close(struct stream *stream)
{
	if (!stream->muxed)
		return;
	stream_unhold(stream);
	list_del(&stream->refused);
	stream->ops = NULL;
	stream->owner_deadline = UINT64_MAX;
	stream->let_go = true;
	stream->shut = true;
	conn_wake(stream->conn);
	stream_pump(stream);
}

void stream_reset(struct stream *stream, uint32_t code)
{
	if (!stream->muxed)
		return;
	conn_wake(stream->conn);
	yamux_reset(stream->muxed, code);
	stream_drop(stream);
}

/* ---- receiving ---- */

void stream_hold(struct stream *stream)
{
	stream->held = true;
}

void stream_unhold(struct stream *stream)
{
	if (!stream->muxed || !stream->held)
		return;
	stream->held = false;
	yamux_consumed(stream->muxed, stream->n_held);
	stream->n_held = 0;
	conn_wake(stream->conn);
}

bool stream_has_eof(const struct stream *stream)
{
	return stream->got_eof;
}

void stream_widen(struct stream *stream, uint32_t window)
{
	if (!stream->muxed)
		return;
	yamux_widen(stream->muxed, window);
	conn_wake(stream->conn);
}

static void on_opened(void *arg, struct yamux_stream *muxed)
{
	struct conn *conn = arg;
	struct stream *stream = stream_new(conn, muxed);

	if (!stream) {
		yamux_reset(muxed, YAMUX_RESET_LIMIT);
		yamux_stream_release(muxed);
		return;
	}
	stream_enter(stream);
	conn->ctx->inbound(conn->ctx->arg, conn, stream);
	if (stream->muxed && !stream->dialogue)
		stream_reset(stream, YAMUX_RESET_NEGOTIATION);
	stream_leave(stream);
}

static void connection_stream_on_data(void *arg, struct yamux_stream *muxed, const uint8_t *data,
				      size_t n)
{
	struct stream *stream = yamux_stream_arg(muxed);
	size_t used = 0;

	stream_count_traffic(stream, n, 0);
	stream_enter(stream);
	if (stream->dialogue)
		used = dialogue_feed(stream, data, n);
	if (stream->ops && stream->muxed && used < n)
		stream->ops->data(stream->arg, stream, data + used, n - used);
	if (stream->held)
		stream->n_held += n;
	else if (stream->muxed)
		yamux_consumed(stream->muxed, n);
	stream_leave(stream);
}

static void connection_stream_on_eof(void *arg, struct yamux_stream *muxed)
{
	struct stream *stream = yamux_stream_arg(muxed);

	stream->got_eof = true;
	if (stream->dialogue) {
		stream_fail(stream, YAMUX_RESET_NEGOTIATION, -EPROTO);
		return;
	}
	stream_enter(stream);
	if (stream->ops && stream->ops->eof)
		stream->ops->eof(stream->arg, stream);
	if (stream_leave(stream))
		stream_pump(stream);
}

static void on_reset(void *arg, struct yamux_stream *muxed, uint32_t code)
{
	end_and_notify(yamux_stream_arg(muxed), -ECONNRESET);
}

static void connection_stream_on_writable(void *arg, struct yamux_stream *muxed)
{
	stream_pump(yamux_stream_arg(muxed));
}

void stream_events(struct conn *conn, struct yamux_events *ret)
{
	*ret = (struct yamux_events){
		on_opened, connection_stream_on_data,     connection_stream_on_eof,
		on_reset,  connection_stream_on_writable, conn
	};
}

/* ---- opening ---- */

int stream_open(struct conn *conn, const char *const *protocols, size_t n, bool lazy,
		const struct stream_ops *ops, void *arg, struct stream **ret)
{
	struct yamux_stream *muxed;
	struct stream *stream;
	int r;

	if (conn->phase != CONN_OPEN)
		return -ENOTCONN;
	if (conn->n_opened == STREAM_OPENED_MAX)
		return -EMFILE;
	r = yamux_open(conn->yamux, &muxed);
	if (r < 0)
		return r;
	stream = stream_new(conn, muxed);
	if (!stream) {
		yamux_stream_release(muxed);
		return -ENOMEM;
	}
	stream->opener = true;
	conn->n_opened++;
	stream->lazy = lazy;
	stream->ops = ops;
	stream->arg = arg;
	conn_wake(conn);
	r = dialogue_open(stream, protocols, n);
	if (r < 0) {
		stream_drop(stream);
		return r;
	}
	*ret = stream;
	return 0;
}

int stream_accept(struct stream *stream, const struct stream_protocol *offers, size_t n)
{
	conn_wake(stream->conn);
	return dialogue_accept(stream, offers, n);
}

void stream_own(struct stream *stream, const struct stream_ops *ops, void *arg)
{
	assert(!stream->ops);
	stream->ops = ops;
	stream->arg = arg;
}

struct conn *stream_conn(const struct stream *stream)
{
	return stream->conn;
}

const struct peerid *stream_peer(const struct stream *stream)
{
	return conn_peer(stream->conn);
}
