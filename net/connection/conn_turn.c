/*
 * The turns of a connection: each callback of libuv ends with conn_end_turn, which checks
 * deadlines, sends data and sets the timer.
 *
 * Normal path: on_read passes received bytes to the layers; send_pending collects everything that
 * is to be sent into one write, and on_written continues with the next one. Failure cases:
 * - Socket error or EOF: conn_lost gives the connection its reason.
 * - The upgrade, a keepalive or a stream takes too long: check_deadlines.
 * - The peer does not read: STALL_CHECKS checks of a write find no progress.
 * In each case conn_fail notifies the owners of streams, and the turn ends by sending what the
 * socket takes at once (a go-away where one is due) and closing the handles.
 *
 * A relayed connection has no check for stalled writes, because its carrier shows progress only in
 * large steps. The keepalive detects a dead circuit.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/conn_internal.h"

#define READ_MAX (64u * 1024)
#define SEND_KEEP (16u * 1024) /* an idle connection keeps no send buffer larger than this */
#define STALL_CHECKS 4         /* checks of a write within CONN_WRITE_STALL_MS */

static const char *const phases[] = {
	[CONN_CONNECTING] = "TCP connect",    [CONN_SECURITY] = "security negotiation",
	[CONN_HANDSHAKE] = "Noise handshake", [CONN_OPEN] = "connection",
	[CONN_CLOSING] = "closing",
};

static uint64_t conn_turn_now_ms(const struct conn *conn)
{
	return uv_now(conn->ctx->loop);
}

static uint64_t min_u64(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

void conn_lost(struct conn *conn, int r)
{
	struct err why = { 0 };

	if (r == UV_EOF)
		err_set(&why, -ECONNRESET, "the peer closed the connection");
	else
		err_sys(&why, r, "%s", conn->is_relayed ? "the circuit has ended" : "socket error");
	if (conn->phase != CONN_OPEN)
		err_wrap(&why, why.code, "%s", phases[conn->phase]);
	conn_fail(conn, &why);
}

static void on_timer(uv_timer_t *timer);

void conn_wake(struct conn *conn)
{
	if (conn->awake)
		return;
	conn->awake = true;
	uv_timer_start(&conn->timer, on_timer, 0, 0);
}

static void on_written(uv_write_t *request, int status);

static void send_to_carrier(struct conn *conn)
{
	struct buf out = BUF_INIT(0);
	int r;

	if (!conn->carrier || stream_queued(conn->carrier) > 0)
		return;
	r = layers_out(conn, &out, NULL);
	if (r == 0 && out.len > 0) {
		r = stream_write(conn->carrier, out.data, out.len);
		conn->bytes_out += out.len;
		conn_wake(conn); /* Streams may have refilled the queue of yamux. */
	}
	buf_deinit(&out);
	if (r < 0)
		conn_lost(conn, r);
}

static void send_pending(struct conn *conn)
{
	struct err e = { 0 };
	uv_buf_t buffer;
	int r;

	if (conn->is_relayed) {
		send_to_carrier(conn);
		return;
	}
	if (conn->writing || conn->phase == CONN_CONNECTING)
		return;
	assert(conn->sending.len == 0);
	if (layers_out(conn, &conn->sending, &e) < 0) {
		conn_fail(conn, &e);
		return;
	}
	if (conn->sending.len == 0 || conn->phase == CONN_CLOSING)
		return;
	buffer = uv_buf_init((char *)conn->sending.data, (unsigned)conn->sending.len);
	r = uv_write(&conn->write, (uv_stream_t *)&conn->tcp, &buffer, 1, on_written);
	if (r < 0) {
		conn_lost(conn, r);
		return;
	}
	conn->writing = true;
	conn->unsent = uv_stream_get_write_queue_size((uv_stream_t *)&conn->tcp);
	conn->stalled_checks = 0;
	conn->check_ms = conn_turn_now_ms(conn) + CONN_WRITE_STALL_MS / STALL_CHECKS;
}

/* Counts checks, not the time between them: if the loop was blocked, that is not the peer's
 * fault. */
static void check_stall(struct conn *conn, uint64_t now, struct err *e)
{
	size_t unsent;

	if (!conn->writing || now < conn->check_ms)
		return;
	unsent = uv_stream_get_write_queue_size((uv_stream_t *)&conn->tcp);
	conn->stalled_checks = unsent < conn->unsent || unsent == 0 ? 0 : conn->stalled_checks + 1;
	conn->unsent = unsent;
	conn->check_ms = now + CONN_WRITE_STALL_MS / STALL_CHECKS;
	if (conn->stalled_checks == STALL_CHECKS)
		err_set(e, -ETIMEDOUT, "write stalled: the peer is not reading");
}

/* Handles all deadlines that have passed. */
static void check_deadlines(struct conn *conn)
{
	uint64_t now = conn_turn_now_ms(conn);
	struct err e = { 0 };
	int r;

	if (conn->phase < CONN_OPEN && now >= conn->upgrade_deadline)
		err_set(&e, -ETIMEDOUT, "%s timed out", phases[conn->phase]);
	check_stall(conn, now, &e);
	if (conn->phase == CONN_OPEN && e.code == 0) {
		streams_expire(conn, now);
		r = yamux_tick(conn->yamux, now);
		if (r < 0)
			err_sys(&e, r, "yamux");
	}
	if (e.code < 0)
		conn_fail(conn, &e);
}

void conn_set_timer(struct conn *conn)
{
	uint64_t now = conn_turn_now_ms(conn), due = UINT64_MAX;

	if (conn->phase < CONN_OPEN)
		due = conn->upgrade_deadline;
	else
		due = min_u64(yamux_deadline(conn->yamux), streams_deadline(conn));
	if (conn->writing)
		due = min_u64(due, conn->check_ms);
	if (conn->awake)
		due = now;
	uv_timer_start(&conn->timer, on_timer, due > now ? due - now : 0, 0);
}

/* Sends the last frames of a closing connection, as far as the socket takes them at once. */
static void send_last_frames(struct conn *conn)
{
	uv_buf_t buffer;

	if (conn->yamux && conn->is_relayed) {
		send_to_carrier(conn);
		return;
	}
	if (!conn->yamux || conn->writing || layers_out(conn, &conn->sending, NULL) < 0)
		return;
	buffer = uv_buf_init((char *)conn->sending.data, (unsigned)conn->sending.len);
	if (buffer.len > 0)
		uv_try_write((uv_stream_t *)&conn->tcp, &buffer, 1);
}

void conn_end_turn(struct conn *conn)
{
	conn->awake = false;
	check_deadlines(conn);
	streams_call_drained(conn);
	if (conn->phase != CONN_CLOSING)
		send_pending(conn);
	if (conn->phase != CONN_CLOSING) {
		conn_set_timer(conn);
	} else if (conn->is_relayed || !uv_is_closing((uv_handle_t *)&conn->tcp)) {
		send_last_frames(conn);
		conn_close_handles(conn);
	}
}

static void on_timer(uv_timer_t *timer)
{
	conn_end_turn(timer->data);
}

static void on_written(uv_write_t *request, int status)
{
	struct conn *conn = request->data;

	conn->writing = false;
	conn->bytes_out += conn->sending.len;
	buf_reset(&conn->sending);
	if (conn->sending.cap > SEND_KEEP)
		buf_deinit(&conn->sending);
	if (uv_is_closing((uv_handle_t *)&conn->tcp))
		return;
	if (status < 0)
		conn_lost(conn, status);
	conn_end_turn(conn);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
	ret->base = malloc(READ_MAX);
	ret->len = ret->base ? READ_MAX : 0;
}

static void on_read(uv_stream_t *tcp, ssize_t n, const uv_buf_t *buffer)
{
	struct conn *conn = tcp->data;
	struct err e = { 0 };

	if (conn->phase == CONN_CLOSING) {
		free(buffer->base);
		return;
	}
	if (n < 0) {
		conn_lost(conn, (int)n);
	} else if (n > 0) {
		conn->bytes_in += (size_t)n;
		if (layers_in(conn, (uint8_t *)buffer->base, (size_t)n, &e) < 0)
			conn_fail(conn, &e);
	}
	free(buffer->base);
	conn_end_turn(conn);
}

int conn_read(struct conn *conn)
{
	return uv_read_start((uv_stream_t *)&conn->tcp, on_alloc, on_read);
}

/* ---- events of a carrier, which occur in a turn of another connection ---- */

static void on_carrier_data(void *arg, struct stream *carrier, const uint8_t *data, size_t n)
{
	struct conn *conn = arg;
	struct buf copy = BUF_INIT(0); /* The layers decrypt in place. */
	struct err e = { 0 };

	if (conn->phase == CONN_CLOSING)
		return;
	conn->bytes_in += n;
	if (buf_append(&copy, data, n) < 0)
		conn_lost(conn, -ENOMEM);
	else if (layers_in(conn, copy.data, n, &e) < 0)
		conn_fail(conn, &e);
	buf_deinit(&copy);
	conn_wake(conn);
}

static void on_carrier_eof(void *arg, struct stream *carrier)
{
	conn_lost(arg, UV_EOF);
}

static void on_carrier_drained(void *arg, struct stream *carrier)
{
	conn_wake(arg);
}

static void on_carrier_ended(void *arg, struct stream *carrier, int why)
{
	struct conn *conn = arg;

	conn->carrier = NULL;
	conn_lost(conn, why);
}

void conn_read_carrier(struct conn *conn, const uint8_t *early, size_t n_early)
{
	static const struct stream_ops ops = { .data = on_carrier_data,
					       .eof = on_carrier_eof,
					       .drained = on_carrier_drained,
					       .ended = on_carrier_ended };

	conn->carrier->is_carrier = true;
	stream_make_bulk(conn->carrier, &ops, conn);
	if (n_early > 0)
		on_carrier_data(conn, conn->carrier, early, n_early);
}
