/*
 * Moves bytes through the layers of a connection. Inwards, each layer takes its part and leaves the
 * rest of the read to the next. Outwards, yamux frames are encrypted in one step, and the next ones
 * follow when the socket has taken them, so at most one such piece waits below yamux.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/connection/conn_internal.h"

static const char *const security[] = { "/noise" };

int layers_start(struct conn *conn, struct err *e)
{
	int r = 0;

	conn->phase = CONN_SECURITY;
	conn->mss = malloc(sizeof(*conn->mss));
	if (!conn->mss)
		return err_sys(e, -ENOMEM, "starting the connection upgrade");
	if (conn->ctx->psk) {
		pnet_init(&conn->pnet, conn->ctx->psk);
		r = buf_append(&conn->wire, conn->pnet.out.nonce, PNET_NONCE);
		conn->wire_clear = PNET_NONCE;
	}
	if (r == 0)
		r = conn->dialer ? mss_init_opener(conn->mss, security, 1, &conn->wire)
				 : mss_init_acceptor(conn->mss, security, 1, &conn->wire);
	return r < 0 ? err_sys(e, r, "starting the connection upgrade") : 0;
}

static int begin_handshake(struct conn *conn, struct err *e)
{
	const struct peerid *expected = conn->expected.len ? &conn->expected : NULL;
	int r = noise_new(conn->ctx->self, conn->dialer, expected, &conn->wire, &conn->noise);

	conn->phase = CONN_HANDSHAKE;
	free(conn->mss);
	conn->mss = NULL;
	return r < 0 ? err_sys(e, r, "starting the Noise handshake") : 0;
}

/* Explains why the connection does not begin with the header of multistream-select. @data is what
 * has just arrived. A peer sends its nonce in one piece, or that header if it has no secret. */
static int refuse_first_bytes(const struct conn *conn, const uint8_t *data, size_t n, struct err *e)
{
	static const char header[] = "\x13/multistream/";
	const uint8_t *first = conn->ctx->psk ? conn->pnet.in.nonce : data;
	const size_t n_first = conn->ctx->psk ? PNET_NONCE : n;

	if (pnet_is_nonce(first, n_first) ||
	    (conn->ctx->psk && memcmp(first, header, strlen(header)) == 0))
		return err_set(
		    e, -ENONET,
		    "invalid first bytes: the peer uses another cluster secret, or none");
	return err_set(e, -EPROTO,
		       "invalid first bytes: the other side is not a peer, but another program, "
		       "such as a web server");
}

/* Negotiates the security protocol. */
static int negotiate(struct conn *conn, const uint8_t *data, size_t n, size_t *ret_used,
		     struct err *e)
{
	int r = mss_feed(conn->mss, data, n, ret_used, &conn->wire, e);

	if (r < 0 && !conn->mss->header_seen)
		return refuse_first_bytes(conn, data, n, e);
	if (r < 0)
		return err_wrap(e, r, "cannot negotiate %s", *security);
	if (conn->mss->state == MSS_REFUSED)
		return err_set(e, -EPROTO, "the peer does not support %s", *security);
	return conn->mss->state == MSS_AGREED ? begin_handshake(conn, e) : 0;
}

static int open_muxer(struct conn *conn, struct err *e)
{
	struct yamux_events events;
	int r;

	stream_events(conn, &events);
	r = yamux_new(conn->dialer, &events, uv_now(conn->ctx->loop), &conn->yamux);
	if (r < 0)
		return err_sys(e, r, "creating the muxer");
	conn->phase = CONN_OPEN;
	conn->opened_ms = uv_now(conn->ctx->loop);
	conn->ctx->open(conn->ctx->arg, conn);
	return 0;
}

static int process_ciphertext(struct conn *conn, const uint8_t *data, size_t n, struct err *e)
{
	struct buf plain = BUF_INIT(0); /* never longer than the ciphertext */
	int r = noise_feed(conn->noise, data, n, &conn->wire, &plain, e);

	if (r < 0)
		err_wrap(e, r, "Noise");
	else if (conn->phase == CONN_HANDSHAKE && noise_state(conn->noise) == NOISE_OPEN)
		r = open_muxer(conn, e);
	if (r == 0 && plain.len > 0 && conn->phase == CONN_OPEN)
		r = yamux_feed(conn->yamux, plain.data, plain.len, uv_now(conn->ctx->loop), e);
	buf_deinit(&plain);
	return r;
}

int layers_in(struct conn *conn, uint8_t *data, size_t n, struct err *e)
{
	size_t used = conn->ctx->psk ? pnet_decrypt(&conn->pnet, data, n) : 0;
	int r;

	data += used;
	n -= used;
	if (conn->phase == CONN_SECURITY) {
		r = negotiate(conn, data, n, &used, e);
		if (r < 0 || conn->phase == CONN_SECURITY)
			return r;
		data += used;
		n -= used;
	}
	return n > 0 ? process_ciphertext(conn, data, n, e) : 0;
}

static int collect_frames(struct conn *conn, struct err *e)
{
	struct buf frames = BUF_INIT(CONN_SEND_MAX);
	int r = yamux_drain(conn->yamux, &frames);

	if (r == 0 && frames.len > 0)
		r = noise_seal(conn->noise, frames.data, frames.len, &conn->wire);
	buf_deinit(&frames);
	return r < 0 ? err_sys(e, r, "collecting frames to send") : 0;
}

int layers_out(struct conn *conn, struct buf *out, struct err *e)
{
	struct buf empty = *out;
	int r = conn->yamux ? collect_frames(conn, e) : 0;

	if (r < 0)
		return r;
	*out = conn->wire;
	conn->wire = empty;
	if (conn->ctx->psk && out->len > 0)
		pnet_encrypt(&conn->pnet, out->data + conn->wire_clear,
			     out->len - conn->wire_clear);
	conn->wire_clear = 0;
	return 0;
}

void layers_clear(struct conn *conn)
{
	pnet_clear(&conn->pnet);
	noise_free(conn->noise);
	yamux_free(conn->yamux);
	free(conn->mss);
	buf_deinit(&conn->wire);
}
