/*
 * A stream is a two-way byte channel to a peer for one protocol. The multiplexer yamux carries many
 * streams over one connection. This module adds protocol negotiation (multistream-select) and a
 * bounded send queue to each. To "reset" a stream is to abort it.
 *
 * Threads: only the event loop's thread.
 * Ownership: the module that opens or accepts a stream is its owner, until it gets the `ended`
 * callback or calls stream_close or stream_reset. After that, no callback follows and the pointer
 * is invalid.
 *
 * Source: multistream-select 1.0; "Connections and streams" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/err.h"

#define STREAM_NEGOTIATE_MS 10000 /* Timeout for negotiating a stream's protocol. */
/* Timeout for a stream after stream_close. The stream is reset if none of its queued data can be
 * sent for this time, because the peer does not read. Once all data is sent, the peer has this time
 * again to close its side, or the stream is reset. */
#define STREAM_LINGER_MS 10000
/* Maximum number of concurrent streams that the local peer opens on one connection. A pinfs peer at
 * the other end would reject further streams. */
#define STREAM_OPENED_MAX 256
#define STREAM_QUEUE_MAX (4u << 20) /* Maximum bytes in the send queue of one stream. */
/* Maximum bytes in the send queues of all streams of the process together. */
#define STREAM_QUEUE_TOTAL_MAX (64u << 20)
/* Extra bytes beyond STREAM_QUEUE_TOTAL_MAX. A write may use this reserve only if the stream's own
 * queue holds at most STREAM_QUEUE_SMALL bytes, including the new ones. Without the reserve, peers
 * that do not read could use up the total, and block all other streams. */
#define STREAM_QUEUE_RESERVE (32u << 20)
#define STREAM_QUEUE_SMALL (64u << 10) /* A send queue counts as small up to this many bytes. */
/*
 * Timeout that frees the memory of streams whose peer does not read. When stream_write refuses a
 * write on any stream because of STREAM_QUEUE_TOTAL_MAX, the timeout starts for every stream that
 * has more than STREAM_QUEUE_SMALL bytes queued.
 *
 * If such a stream then sends nothing for this time, the module resets it, unless memory is no
 * longer short. Memory is short while less than 2 MiB of STREAM_QUEUE_TOTAL_MAX are free.
 */
#define STREAM_STUCK_MS 30000
/* Maximum bytes in the send queues of all bulk streams (stream_make_bulk) of the process. To make
 * room, the bulk streams that have sent nothing for the longest time end with -ETIMEDOUT. */
#define STREAM_BULK_TOTAL_MAX (32u << 20)

struct conn;
struct stream;

/* The callbacks of a stream's owner. */
struct stream_ops {
	/* Called when the peer has accepted @protocol, one of the protocols passed to stream_open.
	 * May be NULL. */
	void (*agreed)(void *arg, struct stream *stream, const char *protocol);
	/* Receives data from the peer, and may close or reset @stream. When the callback returns,
	 * flow control lets the peer send more data, unless the owner has paused the stream with
	 * stream_hold. */
	void (*data)(void *arg, struct stream *stream, const uint8_t *bytes, size_t n);
	/* Called when the peer has finished sending. May be NULL. */
	void (*eof)(void *arg, struct stream *stream);
	/* Called after stream_write has returned -EAGAIN, as soon as both of these are true:
	 * - At least half of this stream's send queue is free.
	 * - The send queues of all streams together are at least 2 MiB below
	 *   STREAM_QUEUE_TOTAL_MAX.
	 * For a bulk stream, it is called when bytes had to wait and the send queue is empty again.
	 * `drained` is never called from within stream_write. It may be NULL. */
	void (*drained)(void *arg, struct stream *stream);
	/*
	 * Called when the stream has ended, unless its owner has closed or reset it. @stream is
	 * freed afterwards. @why is -ENOMEM or one of these:
	 *   -ECONNRESET       the peer has reset the stream, or the connection has ended
	 *   -EPROTONOSUPPORT  the peer supports none of the proposed protocols
	 *   -EPROTO           the peer has violated multistream-select
	 *   -ETIMEDOUT        STREAM_NEGOTIATE_MS, STREAM_STUCK_MS or stream_end_within expired
	 *   -ECANCELED        conn_close was called
	 */
	void (*ended)(void *arg, struct stream *stream, int why);
};

/* A protocol for which the local peer accepts streams, with its handler. */
struct stream_protocol {
	const char *name; /* The protocol ID, for example "/ipfs/ping/1.0.0". */
	/* Called when a peer has opened a stream for this protocol. The stream is reset unless the
	 * callback takes it with stream_own. */
	void (*accepted)(void *arg, struct stream *stream);
	void *arg;
};

/*
 * Opens a stream and proposes @protocols (1 to MSS_PROPOSALS_MAX) in order. The array must outlive
 * the negotiation, and its strings must outlive the stream. No callback runs during the call.
 *
 * Written data normally waits for the end of the negotiation. With @lazy it is sent at once, and
 * the stream ends with -EPROTONOSUPPORT if the peer rejects the first protocol. So set @lazy only
 * if the peer is known to support that protocol.
 *
 * Returns 0, -ENOTCONN if @conn is not open, -EMFILE if it has too many streams, or -ENOMEM.
 */
int stream_open(struct conn *conn, const char *const *protocols, size_t n, bool lazy,
		const struct stream_ops *ops, void *arg, struct stream **ret);

/* Accepts a stream that the peer has opened, and lets the peer negotiate one of the @n protocols
 * @offers. @offers must outlive the connection. Returns 0 or -ENOMEM.
 *
 * A connection passes each such stream to its `inbound` callback (conn.h). That callback must call
 * stream_accept before it returns, or the connection resets the stream. */
int stream_accept(struct stream *stream, const struct stream_protocol *offers, size_t n);

/* Takes ownership of @stream and sets its callbacks. Call it from the protocol's `accepted`
 * callback. */
void stream_own(struct stream *stream, const struct stream_ops *ops, void *arg);

/*
 * Gives @stream to a new owner, and makes it a "bulk" stream: one that carries another connection.
 * The timeout of stream_end_within and the pause of stream_hold end, and `drained` follows.
 *
 * A bulk stream counts towards neither STREAM_QUEUE_TOTAL_MAX nor YAMUX_BUFFERED_MAX, so it cannot
 * starve other streams. stream_write never returns -EAGAIN for it. Instead, the owner pauses its
 * source while stream_queued is above 0, and continues in the `drained` callback. A failed write
 * may have sent some bytes, so the owner must then give up the stream.
 */
void stream_make_bulk(struct stream *stream, const struct stream_ops *ops, void *arg);

/* Adapts the bytes in flight on the bulk stream @stream to the speed of the line (flight.h). This
 * takes effect once both sides have called it. */
void stream_pace(struct stream *stream);

/* Returns true if the peer has finished sending. */
bool stream_has_eof(const struct stream *stream);

/* Copies all @n bytes to the send queue, or none of them. Returns 0, -EAGAIN if the queue is full
 * (the `drained` callback follows), -EFBIG if @n exceeds STREAM_QUEUE_MAX, -EPIPE after
 * stream_shut, or -ENOMEM. */
int stream_write(struct stream *stream, const void *data, size_t n);

/* Returns the number of bytes in the stream's send queue. */
size_t stream_queued(const struct stream *stream);

/* Half-closes the stream: sends a FIN after the queued data. The stream still receives data. */
void stream_shut(struct stream *stream);

/* Closes the stream and ends the caller's ownership. Queued data is still sent, and received data
 * is dropped. The stream is reset if sending stalls for STREAM_LINGER_MS, or if the peer does not
 * close its side within STREAM_LINGER_MS after all data was sent. */
void stream_close(struct stream *stream);

/* Aborts the stream at once and ends the caller's ownership. @code tells the peer the reason; it is
 * a YAMUX_RESET_* value of yamux.h. */
void stream_reset(struct stream *stream, uint32_t code);

/* Sets a timeout: @ms from now, the stream is reset and ends with -ETIMEDOUT. Each call replaces
 * the previous timeout, and 0 cancels it. */
void stream_end_within(struct stream *stream, uint64_t ms);

/* Applies backpressure: makes the peer pause sending on @stream until stream_unhold.
 *
 * The peer may only send as many bytes as it has "credit" for. Normally it gets new credit for the
 * bytes that the `data` callback has received. After stream_hold it gets no new credit, so data
 * continues to arrive only until the remaining credit is used up. If the `data` callback calls
 * stream_hold, the credit for the bytes passed to that callback is withheld too. */
void stream_hold(struct stream *stream);

/* Ends the backpressure of stream_hold, so that the peer can continue to send. */
void stream_unhold(struct stream *stream);

/* Lets the peer send up to @window bytes without waiting for credit, so that a long answer takes
 * one round trip. The default is YAMUX_WINDOW, and the maximum is YAMUX_BUFFERED_MAX (yamux.h). */
void stream_widen(struct stream *stream, uint32_t window);

/* Returns the connection that carries the stream. */
struct conn *stream_conn(const struct stream *stream);

/* Returns the ID of the remote peer. */
const struct peerid *stream_peer(const struct stream *stream);
