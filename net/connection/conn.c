#include "net/connection/conn.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "net/connection/conn_internal.h"

#define KEEPALIVE_S 30

/* ---- closing ---- */

static void on_timer_closed(uv_handle_t *handle)
{
	struct conn *conn = handle->data;

	assert(list_empty(&conn->streams));
	if (conn->is_relayed)
		conn->ctx->closed(conn->ctx->arg, conn, &conn->why);
	layers_clear(conn);
	buf_deinit(&conn->sending);
	free(conn);
}

static void on_tcp_closed(uv_handle_t *handle)
{
	struct conn *conn = handle->data;

	if (!conn->setup_failed)
		conn->ctx->closed(conn->ctx->arg, conn, &conn->why);
	uv_close((uv_handle_t *)&conn->timer, on_timer_closed);
}

void conn_close_handles(struct conn *conn)
{
	uv_timer_stop(&conn->timer);
	if (conn->carrier)
		stream_close(conn->carrier);
	conn->carrier = NULL;
	if (conn->is_relayed)
		uv_close((uv_handle_t *)&conn->timer, on_timer_closed);
	else
		uv_close((uv_handle_t *)&conn->tcp, on_tcp_closed);
}

void conn_fail(struct conn *conn, const struct err *why)
{
	if (conn->phase == CONN_CLOSING)
		return;
	conn->phase = CONN_CLOSING;
	conn->why = *why;
	streams_end(conn, why->code == -ECANCELED ? -ECANCELED : -ECONNRESET);
	conn_wake(conn);
}

void conn_close(struct conn *conn)
{
	struct err why = { 0 };

	if (conn->phase == CONN_OPEN)
		yamux_end(conn->yamux, 0);
	err_set(&why, -ECANCELED, "closed by this peer");
	conn_fail(conn, &why);
}

/* ---- creating ---- */

/* The connection gets a socket if @carrier is NULL. */
static int conn_new(const struct conn_context *ctx, bool dialer, struct stream *carrier,
		    struct conn **ret, struct err *e)
{
	struct conn *conn = calloc(1, sizeof(*conn));
	int r;

	/* The compiler cannot see that err_sys returns its code, and would warn about *ret. */
	if (!conn) {
		err_sys(e, -ENOMEM, "creating a connection");
		return -ENOMEM;
	}
	r = carrier ? 0 : uv_tcp_init(ctx->loop, &conn->tcp);
	if (r < 0) {
		free(conn);
		err_sys(e, r, "creating a socket");
		return r;
	}
	uv_timer_init(ctx->loop, &conn->timer);
	conn->tcp.data = conn->timer.data = conn->connect.data = conn->write.data = conn;
	conn->ctx = ctx;
	conn->dialer = dialer;
	conn->carrier = carrier;
	conn->is_relayed = carrier != NULL;
	list_init(&conn->streams);
	list_init(&conn->relieved);
	*ret = conn;
	return 0;
}

/* Setup failed: closes the handles without calling `closed`. */
static void conn_abandon(struct conn *conn)
{
	conn->setup_failed = true;
	conn->phase = CONN_CLOSING;
	conn_close_handles(conn);
}

/* Starts the upgrade of a connected socket. */
static int start_upgrade(struct conn *conn, struct err *e)
{
	int len = sizeof(conn->local);
	int r = uv_tcp_getsockname(&conn->tcp, (struct sockaddr *)&conn->local, &len);

	if (r < 0)
		return err_sys(e, r, "reading the address of the socket");
	r = layers_start(conn, e);
	if (r < 0)
		return r;
	uv_tcp_nodelay(&conn->tcp, 1);
	uv_tcp_keepalive(&conn->tcp, 1, KEEPALIVE_S);
	r = conn_read(conn);
	return r < 0 ? err_sys(e, r, "starting to read from the socket") : 0;
}

static void on_connected(uv_connect_t *connect, int status)
{
	struct conn *conn = connect->data;
	struct err e = { 0 };

	if (conn->phase == CONN_CLOSING)
		return;
	if (status < 0)
		conn_lost(conn, status);
	else if (start_upgrade(conn, &e) < 0)
		conn_fail(conn, &e);
	conn_end_turn(conn);
}

static size_t address_size(const struct sockaddr *address)
{
	return address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
					      : sizeof(struct sockaddr_in);
}

int conn_dial(const struct conn_context *ctx, const struct sockaddr *to,
	      const struct peerid *expected, uint64_t timeout_ms, struct conn **ret, struct err *e)
{
	struct conn *conn;
	int r = conn_new(ctx, true, NULL, &conn, e);

	if (r < 0)
		return r;
	memcpy(&conn->remote, to, address_size(to));
	conn->expected = *expected;
	conn->upgrade_deadline = uv_now(ctx->loop) + timeout_ms;
	r = uv_tcp_connect(&conn->connect, &conn->tcp, to, on_connected);
	if (r < 0) {
		conn_abandon(conn);
		return err_sys(e, r, "TCP connect");
	}
	conn_set_timer(conn);
	*ret = conn;
	return 0;
}

int conn_accept(const struct conn_context *ctx, uv_stream_t *listener, struct conn **ret,
		struct err *e)
{
	struct conn *conn;
	int r = conn_new(ctx, false, NULL, &conn, e), len = sizeof(conn->remote);

	if (r < 0)
		return r;
	conn->upgrade_deadline = uv_now(ctx->loop) + CONN_UPGRADE_IN_MS;
	r = uv_accept(listener, (uv_stream_t *)&conn->tcp);
	if (r == 0)
		r = uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&conn->remote, &len);
	r = r < 0 ? err_sys(e, r, "accepting a connection") : start_upgrade(conn, e);
	if (r < 0) {
		conn_abandon(conn);
		return r;
	}
	conn_wake(conn);
	*ret = conn;
	return 0;
}

int conn_adopt(const struct conn_context *ctx, struct stream *carrier, bool dialer,
	       const struct peerid *expected, const uint8_t *early, size_t n_early,
	       struct conn **ret)
{
	struct err e = { 0 };
	struct conn *conn;
	int r = conn_new(ctx, dialer, carrier, &conn, &e);

	if (r < 0) {
		stream_reset(carrier, YAMUX_RESET_LIMIT);
		return r;
	}
	conn->expected = *expected;
	conn->upgrade_deadline = uv_now(ctx->loop) + CONN_UPGRADE_IN_MS;
	if (layers_start(conn, &e) < 0)
		conn_fail(conn, &e);
	/* The early bytes cannot complete the handshake, because nothing was sent yet. */
	conn_read_carrier(conn, early, n_early);
	conn_wake(conn);
	*ret = conn;
	return 0;
}

void conn_check(struct conn *conn)
{
	if (conn->phase != CONN_OPEN)
		return;
	yamux_hurry(conn->yamux);
	conn_wake(conn);
}

/* ---- properties ---- */

void conn_set_arg(struct conn *conn, void *arg)
{
	conn->arg = arg;
}

void *conn_arg(const struct conn *conn)
{
	return conn->arg;
}

bool conn_is_dialer(const struct conn *conn)
{
	return conn->dialer;
}

bool conn_is_relayed(const struct conn *conn)
{
	return conn->is_relayed;
}

bool conn_is_open(const struct conn *conn)
{
	return conn->phase == CONN_OPEN;
}

const struct peerid *conn_peer(const struct conn *conn)
{
	return conn->yamux ? noise_peer(conn->noise) : NULL;
}

const struct sockaddr *conn_local(const struct conn *conn)
{
	return (const struct sockaddr *)&conn->local;
}

const struct sockaddr *conn_remote(const struct conn *conn)
{
	return (const struct sockaddr *)&conn->remote;
}

size_t conn_streams(const struct conn *conn)
{
	return conn->yamux ? yamux_streams(conn->yamux) : 0;
}

uint64_t conn_opened_ms(const struct conn *conn)
{
	return conn->opened_ms;
}

uint64_t conn_bytes_in(const struct conn *conn)
{
	return conn->bytes_in;
}

uint64_t conn_bytes_out(const struct conn *conn)
{
	return conn->bytes_out;
}

uint64_t conn_rtt_ms(const struct conn *conn)
{
	return conn->yamux ? yamux_rtt_ms(conn->yamux) : 0;
}
