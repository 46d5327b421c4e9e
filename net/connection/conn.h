/*
 * One connection to a peer. It begins as a TCP socket, or as a stream to a relay (conn_adopt), and
 * is then "upgraded" in three steps:
 *  1. All further bytes are encrypted with the cluster secret (libp2p's "private network").
 *  2. The peers agree on the security protocol Noise, using libp2p's multistream-select.
 *  3. The Noise handshake authenticates both peers.
 *
 * After the upgrade the connection is open, and carries streams (stream.h) through the multiplexer
 * yamux. If the upgrade fails, nothing more is sent to the peer.
 *
 * The socket is always read, even if the owner of a stream consumes its data slowly. In that case,
 * yamux's flow control makes the peer pause that stream.
 *
 * Threads: only the event loop's thread. The process must ignore SIGPIPE.
 * Ownership: a connection frees itself after its `closed` callback has returned.
 *
 * Source: libp2p's connection upgrade as go-libp2p 0.48 does it; "Connections and streams" in
 * docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

#include "types/identity.h"
#include "types/peerid.h"
#include "util/err.h"

#define CONN_UPGRADE_IN_MS 15000 /* Timeout for the upgrade of an accepted connection. */
/* The connection fails if a write to its socket makes no progress for this time. */
#define CONN_WRITE_STALL_MS 10000
/* Maximum bytes of yamux frames in one write to the socket. Only one write runs at a time. */
#define CONN_SEND_MAX (1u << 20)

struct conn;
struct stream;

/* The settings and callbacks that all connections of a host share. The context must outlive the
 * connections. */
struct conn_context {
	uv_loop_t *loop;
	const struct identity *self; /* The local peer's ID and keys. */
	/* The pre-shared key of the private network (the 32 bytes of the cluster secret), or NULL
	 * to use no private network. */
	const uint8_t *psk;
	/* Called when the upgrade is complete. The remote peer's ID is then known, and streams can
	 * be opened. */
	void (*open)(void *arg, struct conn *conn);
	/* Called when the peer has opened a stream. The callback calls stream_accept to negotiate
	 * the stream's protocol. */
	void (*inbound)(void *arg, struct conn *conn, struct stream *stream);
	/*
	 * Called when the connection has ended, after the owners of its streams were notified. It
	 * is also called for a connection that never became open; conn_opened_ms then returns 0.
	 * @why is never NULL, and its code is an error of the socket or one of these:
	 *   -ENONET      the peer's first bytes are invalid: it uses another secret, or none
	 *   -EPROTO      the other side is no peer, or has violated a protocol
	 *   -EACCES      the remote peer does not have the expected ID
	 *   -ETIMEDOUT   the upgrade, a keepalive ping or a write has timed out
	 *   -ECANCELED   conn_close was called
	 *   -ECONNRESET  the peer has closed the connection
	 */
	void (*closed)(void *arg, struct conn *conn, const struct err *why);
	void *arg;
};

/* Starts connecting to the address @to, where the peer must have the ID @expected. @timeout_ms
 * covers the TCP connect and the upgrade together. Returns 0, and the loop later calls `open` or
 * `closed`; or returns -errno, and no callback follows. */
int conn_dial(const struct conn_context *ctx, const struct sockaddr *to,
	      const struct peerid *expected, uint64_t timeout_ms, struct conn **ret, struct err *e);

/*
 * Accepts a connection from @listener, after libuv has called the listener's uv_connection_cb.
 * Returns:
 *  - 0 on success. The loop later calls the callback `open` or `closed`.
 *  - -EAGAIN if no connection is pending.
 *  - Another -errno. Call this function again later. The connection may still be pending, and libuv
 *    reports no new connections until the pending one is accepted.
 */
int conn_accept(const struct conn_context *ctx, uv_stream_t *listener, struct conn **ret,
		struct err *e);

/* Starts a "relayed" connection, which uses the stream @carrier in place of a socket, and has no
 * addresses. The peer must have the ID @expected, and the upgrade may take CONN_UPGRADE_IN_MS.
 * @early has the first @n_early received bytes. Returns 0, and the loop later calls `open` or
 * `closed`; or resets @carrier and returns -ENOMEM. */
int conn_adopt(const struct conn_context *ctx, struct stream *carrier, bool dialer,
	       const struct peerid *expected, const uint8_t *early, size_t n_early,
	       struct conn **ret);

/* Closes the connection. An open connection first announces this to the peer, with a yamux go-away
 * frame. The streams end with -ECANCELED before this function returns, and their queued data is
 * lost. The loop calls `closed` later. Does nothing if the connection is already closing. */
void conn_close(struct conn *conn);

/* Sends a keepalive ping on an open connection at once. The connection ends if the peer then stays
 * silent for 10 s. */
void conn_check(struct conn *conn);

/* Stores a pointer of the caller in the connection. conn_arg can read it until the `closed`
 * callback returns. */
void conn_set_arg(struct conn *conn, void *arg);

/* Returns the pointer that conn_set_arg has stored, or NULL. */
void *conn_arg(const struct conn *conn);

/* Returns true if the local peer has dialled the connection, and false if it has accepted it. */
bool conn_is_dialer(const struct conn *conn);

/* Returns true if conn_adopt has started the connection. */
bool conn_is_relayed(const struct conn *conn);

/* Returns true if the upgrade is complete and the connection is not closing. */
bool conn_is_open(const struct conn *conn);

/* Returns the authenticated ID of the remote peer, or NULL before the upgrade is complete. */
const struct peerid *conn_peer(const struct conn *conn);

/* Returns the remote address of the socket. */
const struct sockaddr *conn_remote(const struct conn *conn);

/* Returns the local address of the socket. It is all zeros until the socket is connected. */
const struct sockaddr *conn_local(const struct conn *conn);

/* Returns the current number of streams, whichever side has opened them. */
size_t conn_streams(const struct conn *conn);

/* Returns the loop's time (uv_now) at which the upgrade was completed, or 0 if it was not. */
uint64_t conn_opened_ms(const struct conn *conn);

/* Returns the total number of bytes read from the socket. */
uint64_t conn_bytes_in(const struct conn *conn);

/* Returns the total number of bytes written to the socket. */
uint64_t conn_bytes_out(const struct conn *conn);

/* Returns the round-trip time of the last answered keepalive ping, or 0 if there was none. */
uint64_t conn_rtt_ms(const struct conn *conn);
