/*
 * Sends and receives frames (frames.h) between raft peers over libp2p streams. No other raft module
 * uses the network. Each peer writes only to streams that it has opened, and reads only streams
 * that others have opened.
 *
 * Frames to a peer arrive in order, except that frames with bulk data (a large attachment, such as
 * a snapshot) use a separate stream. Delivery is not acknowledged, and queued frames are lost when
 * a stream breaks. Each stream begins with a hello frame, which tells which cluster the sender
 * belongs to, and which server ID it has in libraft. The libp2p handshake has already proved the
 * sender's peer ID.
 *
 * All functions and callbacks run on the loop thread. The libp2p host (net/host/host.h), which
 * provides the streams, must outlive the transport.
 *
 * Source: "Raft between peers" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define TRANSPORT_PROTOCOL "/pinfs/raft/1.0.0"

/* Maximum size in bytes of a frame's message, not counting its bulk data. */
#define TRANSPORT_FRAME_MAX (9u << 20)

/* Maximum size in bytes of a frame's bulk data. Memory is allocated as the data arrive. */
#define TRANSPORT_DATA_MAX (4ull << 30)

/* Maximum size in bytes of a message from a peer that belongs to no cluster. */
#define TRANSPORT_UNAFFILIATED_MAX 1024

/* Maximum number of peers from which the transport reads frames. If the limit is reached and a
 * further peer that belongs to a cluster opens a stream, the transport tries to make room: it
 * resets the streams of a peer that belongs to no cluster. */
#define TRANSPORT_PEERS_MAX 64

#define TRANSPORT_KIND_HELLO 255 /* The frame kind that is reserved for the hello frame. */

struct host;
struct transport;

/* The raft identity that a peer sends at the start of each stream. */
struct transport_hello {
	/* The number that identifies the sender in libraft (its server ID). */
	uint64_t id;
	/* The epoch of the sender's cluster (storage/folder.h). All zeroes if the sender belongs to
	 * no cluster. */
	uint8_t cluster[16];
};

struct transport_events {
	/* Decides whether to read a stream that the peer @from has opened. It is called for each
	 * received hello. It is called again for each accepted stream when this peer changes its
	 * own hello. To refuse, write the reason to @e and return false. The transport then resets
	 * the stream, and logs the reason at a limited rate. */
	bool (*accept)(void *arg, const struct peerid *from, const struct transport_hello *hello,
		       struct err *e);
	/* Receives a frame. The message @body has @n bytes, and is valid during the call. @data is
	 * NULL or @len bytes of bulk data, and the callback must free it with raft_free. The
	 * callback may call any function except transport_close. Returns 0, or -errno with the
	 * reason in @e. After an error, the transport resets the stream and logs the reason. */
	int (*frame)(void *arg, const struct peerid *from, const struct transport_hello *hello,
		     uint8_t kind, const uint8_t *body, size_t n, void *data, size_t len,
		     struct err *e);
	/* Reports that the bulk data that were sent with @token can be freed. @status is 0 if all
	 * bytes were written to the stream. The callback is never called from within a transport
	 * function. */
	void (*sent)(void *arg, void *token, int status);
	/* Reports that a peer that supports TRANSPORT_PROTOCOL has connected (@up) or
	 * disconnected. */
	void (*connected)(void *arg, const struct peerid *peer, bool up);
	void *arg;
};

/* Returns whether the sender of @hello belongs to no cluster. */
bool transport_is_unaffiliated(const struct transport_hello *hello);

/* Creates a transport on @host that identifies this peer with @hello. Call it before the host
 * connects to any peer. Returns 0 or -errno. */
int transport_new(uv_loop_t *loop, struct host *host, const struct transport_hello *hello,
		  const struct transport_events *events, struct transport **ret, struct err *e);

/* Changes this peer's hello, and sends it on all open streams after the queued frames. Transfers of
 * bulk data are cancelled. */
void transport_set_hello(struct transport *transport, const struct transport_hello *hello);

/*
 * Queues a frame with a copy of the @n bytes at @body. @kind must not be TRANSPORT_KIND_HELLO. The
 * optional @len bytes of bulk data at @data are not copied: on success, they must stay valid until
 * the callback `sent` reports @token. Returns 0, -ENOMEM, or:
 *
 *   -ENOTCONN   if the peer is not connected;
 *   -EAGAIN     if the stream to the peer has a full send queue or was reset a moment ago, or if
 *               the frame has bulk data and other bulk data are still being sent to the peer;
 *   -EFBIG      if the frame exceeds the limits above or the capacity of a stream's send queue;
 *   -ECANCELED  if the transport is closing.
 */
int transport_send(struct transport *transport, const struct peerid *to, uint8_t kind,
		   const void *body, size_t n, const void *data, size_t len, void *token);

/* Returns whether a frame that was queued for @to at or before the time @ms (clock_mono_ms) may
 * still be unsent. Frames with bulk data are ignored. */
bool transport_has_backlog(const struct transport *transport, const struct peerid *to, int64_t ms);

/* Returns whether @peer is connected and supports TRANSPORT_PROTOCOL. */
bool transport_is_up(const struct transport *transport, const struct peerid *peer);

/* Returns the relay of the connection to @peer, or @peer itself if there is none. */
struct peerid transport_first_hop(const struct transport *transport, const struct peerid *peer);

/* Resets all streams to and from @peer, and drops the frames that are queued for it. */
void transport_reset_peer(struct transport *transport, const struct peerid *peer);

/* Keeps @peer connected: while it is disconnected, the host dials it with growing delays. */
void transport_keep(struct transport *transport, const struct peerid *peer);

/* Cancels all transfers of bulk data, and reports each through transport_events.sent. Then frees
 * the transport and calls @closed. Call it before the host is closed. */
void transport_close(struct transport *transport, void (*closed)(void *arg), void *arg);
