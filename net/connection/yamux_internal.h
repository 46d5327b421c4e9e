/*
 * The private state of yamux. yamux.c handles the session (received frames, pings, the send queue),
 * and yamux_stream.c its streams. yamux.h describes threads and ownership.
 */
#pragma once

#include "net/connection/yamux.h"
#include "util/hash_table.h"
#include "util/list.h"

enum yamux_type {
	YAMUX_DATA = 0,
	YAMUX_WINDOW_UPDATE = 1,
	YAMUX_PING = 2,
	YAMUX_GO_AWAY = 3
};

enum yamux_flag {
	YAMUX_SYN = 1,
	YAMUX_ACK = 2,
	YAMUX_FIN = 4,
	YAMUX_RST = 8
};

struct yamux_stream {
	struct yamux *yamux;
	void *arg;
	uint32_t id;
	uint32_t window;      /* The most that the peer may send beyond what was consumed. */
	uint32_t send_credit; /* The number of bytes that the local side may still send. */
	uint32_t recv_credit; /* The number of bytes that the peer may still send. */
	uint32_t unconsumed;  /* Received bytes not yet reported to yamux_consumed. */
	/* Bytes that were reported to yamux_consumed, but not yet granted to the peer as new
	 * credit. */
	uint32_t consumed;
	uint32_t credit_at; /* The value of @consumed at which the credit is granted. */
	bool is_bulk;       /* True after yamux_make_bulk. */
	bool got_fin, sent_fin;
	/* True if the stream has ended: it was reset, or both sides have sent FIN. Frames with its
	 * ID are then ignored. */
	bool gone;
	bool short_credit;      /* True if a write waits for a window update from the peer. */
	struct list all;        /* Links the stream into yamux.streams. */
	struct hash_link by_id; /* Links the stream into yamux.by_id until it has ended. */
	/* Links the stream into yamux.waiting while a write waits for room in the send queue. */
	struct list waiting;
};

struct yamux {
	struct yamux_events ev;
	bool dialer;
	uint32_t next_id; /* The ID for the next yamux_open, or 0 if the IDs are used up. */
	struct list streams, waiting;
	struct hash_table by_id; /* The streams that have not ended, by their ID. */
	/* The number of unreleased streams, and how many of them the peer has opened. */
	size_t n_streams, n_inbound;
	size_t buffered; /* The received but unconsumed bytes of all streams except bulk ones. */

	uint8_t head[YAMUX_HEADER]; /* The header of the frame that is being received. */
	size_t n_head;              /* The number of bytes in @head. */
	uint32_t payload_left;      /* The bytes of the frame's payload that have yet to arrive. */
	bool payload_fin; /* True if the frame has a FIN, which applies after its payload. */
	/* The stream that receives the frame's payload. It is NULL if that stream is unknown or has
	 * ended, and the payload is then dropped. */
	struct yamux_stream *current;

	/* The send queues. @urgent has pings and their replies, and is sent before @out. */
	struct buf urgent, out;
	unsigned pongs; /* The number of ping replies in @urgent. */

	bool awaiting_pong;
	uint32_t ping_value; /* The value in the last ping, which the reply must repeat. */
	uint64_t pinged;     /* The time in ms at which the last ping was queued. */
	/* The time in ms at which the next ping is due. While @awaiting_pong is true, it is instead
	 * the time at which the last ping times out. */
	uint64_t deadline;
	uint64_t rtt; /* The last round-trip time in ms, or 0 if none was measured. */

	/* The -errno that has ended the session, or 0. Once it is set, no frame is queued. */
	int failed;
	const char *why; /* A static text that explains @failed. */
	/* A number that follows @why in the error message. After "unknown frame type", for example,
	 * it is the type that was received. */
	uint32_t detail;
};

/* A decoded frame header. */
struct yamux_frame {
	uint8_t version, type;
	uint16_t flags;
	uint32_t id, length;
};

/* Encodes a frame header in network byte order. */
void yamux_frame_put(const struct yamux_frame *frame, uint8_t out[YAMUX_HEADER]);

/* Decodes a frame header without validating it. */
void yamux_frame_get(const uint8_t in[YAMUX_HEADER], struct yamux_frame *ret);

/* Ends the session with the -errno @code, unless it has already ended. @why and @detail form the
 * error message. @why must be a static string. Returns the session's first error. */
int yamux_fail(struct yamux *yamux, int code, const char *why, uint32_t detail);

/* Queues a frame without payload for the stream @id. The header field @length is not a size in such
 * a frame. It carries the new credit of a window update, or the error code of an RST or go-away. If
 * the queue is full or memory is short, the session fails. */
void yamux_queue(struct yamux *yamux, enum yamux_type type, unsigned flags, uint32_t id,
		 uint32_t length);

/* Returns how many bytes of payload still fit into the send queue. */
size_t yamux_room(const struct yamux *yamux);

/* Returns the stream with this ID, or NULL if it is unknown or has ended. */
struct yamux_stream *yamux_stream_find(struct yamux *yamux, uint32_t id);

/* Adds a stream with this ID to the session. Returns it, or NULL if memory is short. */
struct yamux_stream *yamux_stream_new(struct yamux *yamux, uint32_t id);

/* Handles a FIN from the peer by calling the `eof` callback. A repeated FIN is ignored. */
void yamux_stream_got_fin(struct yamux_stream *stream);

/* Handles an RST from the peer: ends the stream and calls the `reset` callback with the peer's
 * error @code. */
void yamux_stream_got_reset(struct yamux_stream *stream, uint32_t code);

/* Resets a stream on which the peer has violated the protocol or a limit. Sends the reason @code
 * (enum yamux_reset) to the peer, and passes it to the `reset` callback. */
void yamux_stream_refuse(struct yamux_stream *stream, uint32_t code);
