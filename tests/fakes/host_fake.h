/*
 * A host without a network, in place of host.c, stream.c and conn.c: the test plays the peers,
 * which connect, disconnect and use streams. Allocation failures abort.
 */
#pragma once

#include "net/host/host.h"

struct host *host_fake_new(void);
/* Like host_close: ends all streams, then notifies the watchers. Frees the host at once. */
void host_fake_close(struct host *h);

/* Connects a peer. @protocols: names separated by blanks. @dialer: we dialled the peer. */
void host_fake_up(struct host *h, const struct peerid *peer, const char *protocols, bool dialer);
void host_fake_changed(struct host *h, const struct peerid *peer, const char *protocols);
/* Disconnects a peer, after its streams ended with -ECONNRESET. */
void host_fake_down(struct host *h, const struct peerid *peer);
/* Makes opening streams fail. */
void host_fake_refuse(struct host *h, bool refuse);

/* Opens a stream as the peer. */
struct stream *host_fake_inbound(struct host *h, const struct peerid *peer, const char *protocol);
/* The latest open stream that the tested code opened to the peer; NULL: there is none. */
struct stream *host_fake_outbound(struct host *h, const struct peerid *peer);
/* Number of streams opened to the peer so far. */
size_t host_fake_opened(const struct host *h);
/* Number of calls of host_add_connection so far. */
size_t host_fake_added(const struct host *h);

/* The state of a stream. It can be read after the tested code has released the stream. */
enum stream_fake_state {
	STREAM_OPEN,
	STREAM_CLOSED,
	STREAM_RESET,
	STREAM_ENDED
};
const char *stream_fake_protocol(const struct stream *s);
enum stream_fake_state stream_fake_state(const struct stream *s);
uint32_t stream_fake_code(const struct stream *s); /* reset code */
/* The window that stream_widen has set, or 0. */
uint32_t stream_fake_window(const struct stream *s);
/* The bytes written since the last call; valid until the next write. */
const uint8_t *stream_fake_written(struct stream *s, size_t *ret_n);
/* Makes the next write find @n queued bytes. */
void stream_fake_queue(struct stream *s, size_t n);

/* Actions of the peer on a stream. */
void stream_fake_data(struct stream *s, const void *p, size_t n);
void stream_fake_eof(struct stream *s);
void stream_fake_drained(struct stream *s); /* the queue is empty again */
void stream_fake_end(struct stream *s, int why);
