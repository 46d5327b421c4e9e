/*
 * Implements yamux, which multiplexes many streams over one connection (a session). Each stream has
 * flow control: a side may only send as many bytes as the receiver has granted as credit. The
 * module does no I/O: received bytes go into yamux_feed, and yamux_drain returns the bytes to send.
 *
 * Threads: one thread at a time for each session.
 * Ownership: the caller frees the session, and releases each stream, also one that has ended.
 *
 * Source: the yamux specification, as go-yamux 5 implements it; "Connections and streams" in
 * docs/dev/network.md, tests/vectors/yamux.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

#define YAMUX_HEADER 12 /* The size of a frame header in bytes. */
/* The credit in bytes with which a stream starts in each direction (the flow-control window). The
 * local side lets the peer's credit exceed this value only after yamux_widen. */
#define YAMUX_WINDOW (256u * 1024)
/* The caller reports to yamux_consumed how many received bytes it has processed. When this many
 * have accumulated on a stream, they are granted to the peer as new credit (a window update). */
#define YAMUX_CREDIT_AT (YAMUX_WINDOW / 2)
#define YAMUX_FRAME_MAX 65524 /* Maximum payload of an outgoing frame, in bytes. */
#define YAMUX_INBOUND_MAX 256 /* Maximum number of concurrent streams opened by the peer. */
/* Maximum number of received bytes that the caller has not processed yet, summed over all streams
 * of a session. The stream whose data would exceed the limit is reset. */
#define YAMUX_BUFFERED_MAX (16u << 20)
/* Maximum number of unsent ping replies. Further pings are ignored. */
#define YAMUX_PINGS_MAX 100
/* Outgoing frames wait in the session's send queue until yamux_drain takes them. yamux_write fills
 * that queue only up to this many bytes. */
#define YAMUX_QUEUE_MAX (256u * 1024)
/* Frames without payload, such as window updates, may fill the send queue by this many bytes beyond
 * YAMUX_QUEUE_MAX. */
#define YAMUX_CONTROL_MAX (256u * 1024)
#define YAMUX_KEEPALIVE_MS 30000 /* The interval between keepalive pings. */
/* The session fails if the peer sends nothing for this time while a ping is unanswered. */
#define YAMUX_PONG_MS 10000

/* The error codes in RST frames, which tell the peer why a stream was reset. */
enum yamux_reset {
	YAMUX_RESET_NONE = 0,
	YAMUX_RESET_NEGOTIATION = 0x1001,
	YAMUX_RESET_LIMIT = 0x1002,
	YAMUX_RESET_RATE = 0x1003,
	YAMUX_RESET_PROTOCOL = 0x1004,
	YAMUX_RESET_SHUTDOWN = 0x1007,
};

struct yamux;

/* One stream of a session. It stays allocated until yamux_stream_release or yamux_free. */
struct yamux_stream;

/* The callbacks of a session. They may open, write, close, reset and release streams. */
struct yamux_events {
	/* Called when the peer has opened a stream. */
	void (*opened)(void *arg, struct yamux_stream *stream);
	/* Receives data. The peer gets new credit for it only after yamux_consumed. */
	void (*data)(void *arg, struct yamux_stream *stream, const uint8_t *bytes, size_t n);
	/* Called when the peer has finished sending on the stream (FIN). */
	void (*eof)(void *arg, struct yamux_stream *stream);
	/* Called when the peer has reset the stream, or the session has reset it because the peer
	 * violated the protocol or a limit. @code is the reason (enum yamux_reset). */
	void (*reset)(void *arg, struct yamux_stream *stream, uint32_t code);
	/* Called when the stream can accept data again, after a yamux_write has queued only some of
	 * the bytes, or none. */
	void (*writable)(void *arg, struct yamux_stream *stream);
	void *arg;
};

/* Creates a session with a copy of @events. @dialer is true on the side that has dialled the
 * connection. Returns 0 or -ENOMEM. */
int yamux_new(bool dialer, const struct yamux_events *events, uint64_t now_ms, struct yamux **ret);

/* Frees the session and all its streams, without callbacks. @yamux may be NULL. */
void yamux_free(struct yamux *yamux);

/* Processes received bytes, and calls the callbacks. Returns 0, -EPROTO if the peer has violated
 * the protocol, -ECONNRESET if the peer has ended the session, or another -errno. After an error,
 * call yamux_drain once more, send its output, and close the connection. That output may be a
 * go-away frame, which tells the peer that the session has ended. */
int yamux_feed(struct yamux *yamux, const uint8_t *data, size_t n, uint64_t now_ms, struct err *e);

/* Moves all queued frames to @out, pings first. It then calls `writable` for the streams that
 * waited for room in the send queue. These callbacks may queue more frames, so call yamux_drain
 * again after sending @out. Do not call it from a callback. Returns 0, or -errno if @out cannot
 * grow; nothing is moved then. */
int yamux_drain(struct yamux *yamux, struct buf *out);

/* Returns the time in ms at which to call yamux_tick, or UINT64_MAX if the session has ended. */
uint64_t yamux_deadline(const struct yamux *yamux);

/* Queues a keepalive ping if one is due. Returns 0, -ETIMEDOUT if a ping is unanswered and the peer
 * has sent nothing for YAMUX_PONG_MS, or another error that has ended the session. */
int yamux_tick(struct yamux *yamux, uint64_t now_ms);

/* Makes the next yamux_tick send a keepalive ping, unless an earlier ping is still unanswered. Use
 * it to check whether the connection still works. */
void yamux_hurry(struct yamux *yamux);

/* Ends the session, and queues a go-away frame as its last frame. @code tells the peer the reason:
 * 0 is a normal close, and 1 a protocol error. */
void yamux_end(struct yamux *yamux, uint32_t code);

/* Returns the round-trip time of the last answered keepalive ping, or 0 if there was none. */
uint64_t yamux_rtt_ms(const struct yamux *yamux);

/* Opens a stream. Returns 0, -EMFILE if the stream IDs are used up, -ENOMEM, or the error that has
 * ended the session. */
int yamux_open(struct yamux *yamux, struct yamux_stream **ret);

/* Stores a pointer of the caller in the stream. */
void yamux_stream_set_arg(struct yamux_stream *stream, void *arg);

/* Returns the pointer that yamux_stream_set_arg has stored, or NULL. */
void *yamux_stream_arg(const struct yamux_stream *stream);

/* Queues as many of the @n bytes as flow control and the send queue allow, and returns their
 * number, which may be 0. After a short write, the `writable` callback tells when to continue. If
 * the stream was closed for sending (yamux_shut) or reset, yamux_write returns 0 and that callback
 * does not follow. */
size_t yamux_write(struct yamux_stream *stream, const void *data, size_t n);

/* Reports that the caller has processed @n received bytes, so that the peer may send more. */
void yamux_consumed(struct yamux_stream *stream, size_t n);

/* Enlarges the window for received data to @window bytes, which must not exceed YAMUX_BUFFERED_MAX,
 * and grants the difference to the peer at once. A window never shrinks. */
void yamux_widen(struct yamux_stream *stream, uint32_t window);

/* Exempts the stream from YAMUX_BUFFERED_MAX, so that the caller must limit the number of such
 * streams. @credit_at replaces YAMUX_CREDIT_AT, and `writable` reports every new credit. */
void yamux_make_bulk(struct yamux_stream *stream, uint32_t credit_at);

/* Returns the number of bytes that flow control still allows the stream to send. */
uint32_t yamux_credit(const struct yamux_stream *stream);

/* Half-closes the stream by queueing a FIN. The stream still receives data. */
void yamux_shut(struct yamux_stream *stream);

/* Aborts the stream, and sends the peer @code (enum yamux_reset). The caller must still release the
 * stream. */
void yamux_reset(struct yamux_stream *stream, uint32_t code);

/* Frees the stream, and resets it first unless both directions are closed. No callback follows. */
void yamux_stream_release(struct yamux_stream *stream);

/* Returns the number of streams that have not been released. */
size_t yamux_streams(const struct yamux *yamux);
