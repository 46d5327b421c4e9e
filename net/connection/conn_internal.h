/*
 * The private state of connections and their streams. conn.c creates and closes connections,
 * conn_turn.c handles socket and timer events, and conn_layers.c passes bytes through the protocol
 * layers. stream.c, stream_send.c and stream_dialogue.c implement streams on top of the multiplexer
 * yamux.
 *
 * The layers are, from the socket upwards: the private network (encryption with the cluster
 * secret), Noise and yamux. Setting them up is the "upgrade" of a connection. The "owner" of a
 * stream is the module that has opened or accepted it, and gets its callbacks (struct stream_ops).
 *
 * A turn is the handling of one libuv callback for a connection. Sending data and closing the
 * socket are postponed to the end of a turn. Functions such as stream_write only change state, and
 * request a turn by making the connection's timer fire at once. So these functions never run a
 * callback of a stream's owner before they return. The exception is conn_close.
 *
 * conn.h and stream.h describe threads and ownership. Times are in ms of the loop's clock (uv_now).
 */
#pragma once

#include "net/connection/conn.h"
#include "net/connection/fifo.h"
#include "net/connection/flight.h"
#include "net/connection/mss.h"
#include "net/connection/noise.h"
#include "net/connection/pnet.h"
#include "net/connection/stream.h"
#include "net/connection/yamux.h"
#include "util/buf.h"
#include "util/list.h"

/* The states of a connection in their order. A failure leads directly to CONN_CLOSING. */
enum conn_phase {
	CONN_CONNECTING, /* The TCP connect is in progress. */
	CONN_SECURITY,   /* The peers agree on Noise, using multistream-select. */
	CONN_HANDSHAKE,  /* The Noise handshake is in progress. */
	CONN_OPEN,       /* The connection can carry streams. */
	CONN_CLOSING     /* The streams have ended, and the socket is being closed. */
};

struct conn {
	const struct conn_context *ctx;
	void *arg;   /* The pointer that conn_set_arg has stored. */
	bool dialer; /* True if the local peer has dialled the connection. */
	enum conn_phase phase;
	struct err why; /* In CONN_CLOSING, the reason why the connection has ended. */
	/* True if conn_dial or conn_accept has returned an error, so the `closed` callback is
	 * skipped. */
	bool setup_failed;
	struct sockaddr_storage remote, local;
	uint64_t opened_ms, bytes_in, bytes_out;

	/* ---- conn_turn.c ---- */

	/* A relayed connection uses @carrier in place of @tcp. It is NULL after its end. */
	bool is_relayed;
	struct stream *carrier;
	uv_tcp_t tcp;
	uv_timer_t timer;
	uv_connect_t connect;
	uv_write_t write;
	bool awake;                /* True if the timer is set to fire at once. */
	uint64_t upgrade_deadline; /* The connection fails unless it is open by this time. */
	struct buf sending;        /* The bytes of the socket write that is in progress. */
	bool writing;              /* True while a socket write is in progress. */
	/* A socket write is checked periodically, to detect that it has stalled. This is the number
	 * of bytes of @sending that were still unsent at the last check. */
	size_t unsent;
	/* The number of consecutive checks at which the write had made no progress. */
	unsigned stalled_checks;
	uint64_t check_ms; /* The time of the next check for a stalled write. */

	/* ---- conn_layers.c ---- */

	/* The ID that the remote peer must have. A length of 0 accepts any peer. */
	struct peerid expected;
	struct pnet pnet;
	struct mss *mss; /* The negotiation of Noise. It is freed when the handshake begins. */
	struct noise *noise;
	struct yamux *yamux; /* The stream multiplexer, or NULL before CONN_OPEN. */
	/* Outgoing bytes that are not yet encrypted for the private network. */
	struct buf wire;
	/* The number of bytes at the start of @wire that must stay unencrypted. They are the nonce
	 * with which a connection of a private network begins. The peer needs it to decrypt the
	 * rest. */
	size_t wire_clear;

	/* ---- stream.c ---- */

	struct list streams;
	/* The streams whose `drained` callback is due. That callback tells the owner that there is
	 * room again, after stream_write has returned -EAGAIN. */
	struct list relieved;
	size_t n_opened; /* The number of current streams that the local peer has opened. */
};

/* ---- conn.c ---- */

/* Moves the connection to CONN_CLOSING, records @why, and notifies the owners of its streams.
 * conn_close uses this function too. Does nothing if the connection is already closing. */
void conn_fail(struct conn *conn, const struct err *why);

/* Starts closing the socket and the timer. The loop then calls `closed` and frees @conn. */
void conn_close_handles(struct conn *conn);

/* ---- conn_turn.c ---- */

/* Makes the connection's timer fire as soon as possible, so that conn_end_turn runs. */
void conn_wake(struct conn *conn);

/* Finishes the handling of a libuv callback: checks the deadlines, calls pending `drained`
 * callbacks, sends data and sets the timer. In CONN_CLOSING it closes the socket instead. */
void conn_end_turn(struct conn *conn);

/* Sets the timer to the earliest deadline of the connection and its streams. */
void conn_set_timer(struct conn *conn);

/* Ends the connection because its socket has reported the libuv error @r, which may be UV_EOF. */
void conn_lost(struct conn *conn, int r);

/* Starts reading from the socket. Returns 0 or a libuv error. */
int conn_read(struct conn *conn);

/* Takes over conn->carrier and starts reading from it, beginning with the @n_early bytes @early. */
void conn_read_carrier(struct conn *conn, const uint8_t *early, size_t n_early);

/* ---- conn_layers.c ---- */

/* Starts the upgrade of a connected socket by queueing the first bytes. Returns 0 or -ENOMEM. */
int layers_start(struct conn *conn, struct err *e);

/* Passes @n bytes from the socket through the protocol layers. @data may be decrypted in place.
 * Returns 0, or -errno if the connection must be closed. */
int layers_in(struct conn *conn, uint8_t *data, size_t n, struct err *e);

/* Encrypts all data that is ready to be sent, and moves it to the empty buffer @out. Returns 0 or
 * -errno. */
int layers_out(struct conn *conn, struct buf *out, struct err *e);

/* Frees the state of all protocol layers, and wipes their keys. */
void layers_clear(struct conn *conn);

/* ---- stream.c ---- */

/* The negotiation of a stream's protocol by multistream-select (stream_dialogue.c). */
struct dialogue;

struct stream {
	struct conn *conn;
	/* The underlying yamux stream. It is NULL if the stream has ended while one of its
	 * callbacks is still running. */
	struct yamux_stream *muxed;
	/* The owner's callbacks, or NULL while the stream has no owner. An incoming stream has no
	 * owner at first, and no stream has one after stream_close. */
	const struct stream_ops *ops;
	void *arg;
	const char *protocol;      /* The name of the protocol, or NULL until it is negotiated. */
	struct dialogue *dialogue; /* The running protocol negotiation, or NULL. */
	/* @opener is true if the local peer has opened the stream. @lazy allows sending the owner's
	 * data before the protocol is negotiated. */
	bool opener, lazy;
	/* Unsent bytes of the protocol negotiation. They are sent before those in @queue. */
	struct fifo tokens;
	struct fifo queue; /* Unsent bytes that the owner has passed to stream_write. */
	/* True once any byte of @queue was sent. With @lazy, this can happen before the peer has
	 * answered the first proposal of a protocol. If the peer rejects that proposal, it misreads
	 * the bytes from @queue as a second proposal, so the stream fails. */
	bool spoke;
	/* @shut is set when the owner has finished writing, @sent_fin when the FIN was passed to
	 * yamux, and @got_eof when the peer's FIN has arrived. */
	bool shut, sent_fin, got_eof;
	bool let_go; /* True after the owner has released the stream with stream_close. */
	/* True while the owner applies backpressure: between stream_hold and stream_unhold. */
	bool held;
	/* The number of bytes received while @held. stream_unhold reports them to yamux as
	 * consumed, which lets the peer send more. */
	size_t n_held;
	/* The number of running callbacks. The stream is not freed while this number is above 0. */
	unsigned busy;
	/*
	 * The stream is reset at the earlier of these times; UINT64_MAX means never. The owner sets
	 * @owner_deadline with stream_end_within. @deadline is one of three timeouts:
	 *  - STREAM_NEGOTIATE_MS, during the protocol negotiation.
	 *  - STREAM_STUCK_MS, for a peer that does not read while the send queues of the process
	 *    are at their shared limit, STREAM_QUEUE_TOTAL_MAX.
	 *  - STREAM_LINGER_MS, for a peer that does not read or close after stream_close.
	 */
	uint64_t deadline, owner_deadline;
	struct list all; /* Links the stream into conn.streams. */
	/* A stream is "blocked" after stream_write has returned -EAGAIN for lack of room in the
	 * send queues. This field then links the stream into the global list of blocked streams.
	 * When there is room again, the stream moves from that list to conn.relieved. */
	struct list refused;
	/* Links the stream into the global list of streams that have more than STREAM_QUEUE_SMALL
	 * bytes queued. These streams get the timeout STREAM_STUCK_MS when a write to any stream is
	 * refused because of STREAM_QUEUE_TOTAL_MAX. Bulk streams have a list of their own. */
	struct list loaded;
	bool is_bulk, is_paced; /* True after stream_make_bulk, and after stream_pace. */
	bool is_carrier;        /* True if a relayed connection of this host runs inside. */
	struct flight flight;   /* The limit of a paced stream. */
};

/* Fills @ret with the callbacks that pass yamux's events to the streams of @conn. */
void stream_events(struct conn *conn, struct yamux_events *ret);

/* Returns the earliest deadline of the connection's streams, or UINT64_MAX if there is none. */
uint64_t streams_deadline(const struct conn *conn);

/* Resets the streams whose deadline has passed, and reports -ETIMEDOUT to their owners. */
void streams_expire(struct conn *conn, uint64_t now_ms);

/* Ends all streams of the connection, and reports the error @why to their owners. */
void streams_end(struct conn *conn, int why);

/* Keeps @stream allocated until the matching stream_leave. Call it before a callback, which may end
 * the stream. */
void stream_enter(struct stream *stream);

/* Undoes stream_enter. Returns false if the stream has ended; @stream may then have been freed. */
bool stream_leave(struct stream *stream);

/* Ends a stream without a callback, and frees it as soon as no stream_enter protects it. */
void stream_drop(struct stream *stream);

/* Sets stream.deadline: the stream is reset after @ms_from_now, for example because its protocol
 * negotiation takes too long. The timeout of stream_end_within is not affected. */
void stream_set_deadline(struct stream *stream, uint64_t ms_from_now);

/* Cancels the timeout that stream_set_deadline has set. */
void stream_no_deadline(struct stream *stream);

/* Ends the stream. The peer is sent a reset with the reason @code, a YAMUX_RESET_* value. The
 * owner's `ended` callback gets @why, a -errno. */
void stream_fail(struct stream *stream, uint32_t code, int why);

/* ---- stream_send.c ---- */

/* Passes as much queued data to yamux as flow control allows. After stream_close, it frees the
 * stream once both directions are closed. */
void stream_pump(struct stream *stream);

/* Counts bytes for the protocol of @stream (traffic.h). A carrier is left out, because the streams
 * inside it count the same bytes. */
void stream_count_traffic(const struct stream *stream, size_t in, size_t out);

/* Call it when @n bytes have left the queue of @stream. It subtracts them from the total of all
 * send queues, and schedules the `drained` callback of blocked streams that have room again. */
void stream_count_dequeued(const struct stream *stream, size_t n);

/*
 * Call it when stream.deadline has passed. Returns true if the caller must ignore that deadline,
 * which is the case if both of these conditions hold:
 *  - The deadline is the timeout STREAM_STUCK_MS. (It is another timeout during the protocol
 *    negotiation and after stream_close.)
 *  - The send queues of the process are no longer near their shared limit, STREAM_QUEUE_TOTAL_MAX.
 */
bool stream_deadline_is_obsolete(const struct stream *stream);

/* Calls the `drained` callback of each stream in conn->relieved, and empties that list. */
void streams_call_drained(struct conn *conn);

/* ---- stream_dialogue.c ---- */

/* Passes received bytes to the running protocol negotiation of @stream, and returns how many it has
 * consumed. This can end the stream or call its owner, so protect @stream with stream_enter. */
size_t dialogue_feed(struct stream *stream, const uint8_t *data, size_t n);

/* Starts negotiating by proposing @protocols to the peer, in order. Returns 0 or -errno. */
int dialogue_open(struct stream *stream, const char *const *protocols, size_t n);

/* Starts negotiating by waiting for the peer to propose one of @offers. Returns 0 or -ENOMEM. */
int dialogue_accept(struct stream *stream, const struct stream_protocol *offers, size_t n);

/* Frees the stream's negotiation state, if it has any. */
void dialogue_free(struct stream *stream);
