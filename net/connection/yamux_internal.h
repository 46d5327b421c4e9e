/*
 * Shared by the two files of yamux, and private to them: yamux.c handles the connection (received
 * frames, pings, the send queue), yamux_stream.c the streams.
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
	struct yamux *y;
	void *arg;
	uint32_t id;
	uint32_t send_credit; /* bytes we may still send */
	uint32_t recv_credit; /* bytes the peer may still send */
	uint32_t unconsumed;  /* received bytes the owner has not consumed */
	uint32_t consumed;    /* bytes consumed since credit was last returned */
	bool got_fin, sent_fin;
	/* ended in both directions: frames with its id are ignored from now on */
	bool gone;
	bool short_credit; /* the last write was cut short for lack of credit */
	struct list all;
	struct hash_link by_id; /* in y->by_id until the stream is @gone */
	struct list waiting;    /* in y->waiting while a write was cut short for lack of room */
};

struct yamux {
	struct yamux_events ev;
	bool dialer;
	uint32_t next_id; /* id of the next stream we open; 0: ids are used up */
	struct list streams, waiting;
	struct hash_table by_id;     /* the streams that have not ended; the ID is the hash */
	size_t n_streams, n_inbound; /* not yet released */
	size_t buffered;             /* unconsumed bytes of all streams */

	/* The frame being received; @current is NULL if its payload is to be dropped. */
	uint8_t head[YAMUX_HEADER];
	size_t n_head;
	uint32_t payload_left;
	bool payload_fin;
	struct yamux_stream *current;

	struct buf urgent, out;
	unsigned pongs; /* in @urgent */

	bool awaiting_pong;
	uint32_t ping_value;
	uint64_t pinged;   /* when the ping was sent */
	uint64_t deadline; /* for the pong, or of the next ping */
	uint64_t rtt;

	int failed; /* -errno of the first failure: only what is queued is still sent */
	const char *why;
	uint32_t detail;
};

struct yamux_frame {
	uint8_t version, type;
	uint16_t flags;
	uint32_t id, length;
};

void yamux_frame_put(const struct yamux_frame *f, uint8_t out[YAMUX_HEADER]);
void yamux_frame_get(const uint8_t in[YAMUX_HEADER], struct yamux_frame *ret);

/* Records the first failure only; @why must be a static string. */
int yamux_fail(struct yamux *y, int code, const char *why, uint32_t detail);
/* Queues a frame without payload. If that is not possible, the connection fails. */
void yamux_queue(struct yamux *y, enum yamux_type type, unsigned flags, uint32_t id,
		 uint32_t length);
/* Bytes of payload that yamux_write can still queue. */
size_t yamux_room(const struct yamux *y);

struct yamux_stream *yamux_stream_find(struct yamux *y, uint32_t id);
struct yamux_stream *yamux_stream_new(struct yamux *y, uint32_t id); /* NULL: out of memory */
/* The peer closed its direction. */
void yamux_stream_got_fin(struct yamux_stream *s);
void yamux_stream_got_reset(struct yamux_stream *s, uint32_t code);
/* The peer violated the protocol or exceeded a limit on this stream: resets it and notifies its
 * owner. */
void yamux_stream_refuse(struct yamux_stream *s, uint32_t code);
