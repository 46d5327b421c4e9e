/*
 * The connection part of yamux.
 *
 * Normal path: yamux_feed collects a header in `head`; the payload that follows belongs to
 * `current` and is passed on as it arrives. Frames to be sent are queued in `urgent` (pings) and
 * `out`, which yamux_drain empties.
 *
 * Failure cases:
 * - The peer violates the protocol: a go-away replaces all queued frames (protocol_violation).
 * - The peer sends a go-away, does not answer a keepalive, or an allocation fails: yamux_fail ends
 *   the session.
 * - The peer exceeds a limit on one stream: only that stream is reset (yamux_stream_refuse).
 * After a failure `failed` is set, and no further callback is invoked.
 */
#include "net/connection/yamux.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/yamux_internal.h"

#define GO_AWAY_PROTOCOL 1
#define OUT_KEEP (64u * 1024) /* larger buffers are freed when the queue is empty */

void yamux_frame_put(const struct yamux_frame *frame, uint8_t out[YAMUX_HEADER])
{
	uint16_t flags = htobe16(frame->flags);
	uint32_t id = htobe32(frame->id), length = htobe32(frame->length);

	out[0] = frame->version;
	out[1] = frame->type;
	memcpy(out + 2, &flags, 2);
	memcpy(out + 4, &id, 4);
	memcpy(out + 8, &length, 4);
}

void yamux_frame_get(const uint8_t in[YAMUX_HEADER], struct yamux_frame *ret)
{
	ret->version = in[0];
	ret->type = in[1];
	memcpy(&ret->flags, in + 2, 2);
	memcpy(&ret->id, in + 4, 4);
	memcpy(&ret->length, in + 8, 4);
	ret->flags = be16toh(ret->flags);
	ret->id = be32toh(ret->id);
	ret->length = be32toh(ret->length);
}

int yamux_new(bool dialer, const struct yamux_events *events, uint64_t now_ms, struct yamux **ret)
{
	struct yamux *yamux = calloc(1, sizeof(*yamux));

	if (!yamux)
		return -ENOMEM;
	yamux->ev = *events;
	yamux->dialer = dialer;
	yamux->next_id = dialer ? 1 : 2;
	yamux->deadline = now_ms + YAMUX_KEEPALIVE_MS;
	list_init(&yamux->streams);
	list_init(&yamux->waiting);
	buf_init(&yamux->urgent, (YAMUX_PINGS_MAX + 2) * YAMUX_HEADER);
	buf_init(&yamux->out, YAMUX_QUEUE_MAX + YAMUX_CONTROL_MAX);
	*ret = yamux;
	return 0;
}

void yamux_free(struct yamux *yamux)
{
	if (!yamux)
		return;
	list_each_entry_safe (struct yamux_stream, stream, &yamux->streams, all)
		free(stream);
	hash_table_deinit(&yamux->by_id);
	buf_deinit(&yamux->urgent);
	buf_deinit(&yamux->out);
	free(yamux);
}

int yamux_fail(struct yamux *yamux, int code, const char *why, uint32_t detail)
{
	if (yamux->failed)
		return yamux->failed;
	yamux->failed = code;
	yamux->why = why;
	yamux->detail = detail;
	yamux->current = NULL;
	return code;
}

static int queue_in(struct buf *queue, enum yamux_type type, unsigned flags, uint32_t id,
		    uint32_t length)
{
	struct yamux_frame frame = { .type = (uint8_t)type, .flags = (uint16_t)flags, .id = id };
	uint8_t head[YAMUX_HEADER];

	frame.length = length;
	yamux_frame_put(&frame, head);
	return buf_append(queue, head, YAMUX_HEADER);
}

void yamux_queue(struct yamux *yamux, enum yamux_type type, unsigned flags, uint32_t id,
		 uint32_t length)
{
	int r;

	if (yamux->failed)
		return;
	r = queue_in(&yamux->out, type, flags, id, length);
	if (r == -EFBIG)
		yamux_fail(yamux, -EPROTO, "the peer requests replies without reading them", 0);
	else if (r < 0)
		yamux_fail(yamux, r, "out of memory for a frame", 0);
}

size_t yamux_room(const struct yamux *yamux)
{
	size_t used = yamux->out.len + YAMUX_HEADER;

	return used < YAMUX_QUEUE_MAX ? YAMUX_QUEUE_MAX - used : 0;
}

/* Fails the session, and replaces all queued frames by a go-away frame. */
static int protocol_violation(struct yamux *yamux, const char *why, uint32_t detail)
{
	if (yamux->failed)
		return yamux->failed;
	buf_reset(&yamux->urgent);
	buf_reset(&yamux->out);
	yamux_queue(yamux, YAMUX_GO_AWAY, 0, 0, GO_AWAY_PROTOCOL);
	return yamux_fail(yamux, -EPROTO, why, detail);
}

/* Accepts a stream that the peer opens. Returns it, or NULL if it was rejected. */
static struct yamux_stream *accept_stream(struct yamux *yamux, uint32_t id)
{
	struct yamux_stream *stream = NULL;

	if (yamux->n_inbound < YAMUX_INBOUND_MAX)
		stream = yamux_stream_new(yamux, id);
	if (!stream) {
		yamux_queue(yamux, YAMUX_WINDOW_UPDATE, YAMUX_RST, id, YAMUX_RESET_LIMIT);
		return NULL;
	}
	yamux_queue(yamux, YAMUX_WINDOW_UPDATE, YAMUX_ACK, id, 0);
	yamux->current = stream;
	yamux->ev.opened(yamux->ev.arg, stream);
	return yamux->current;
}

/* Sets yamux->current to the stream of @frame, or to NULL if the stream is unknown or its owner has
 * released it. */
static int find_stream(struct yamux *yamux, const struct yamux_frame *frame)
{
	yamux->current = yamux_stream_find(yamux, frame->id);
	if (!(frame->flags & YAMUX_SYN))
		return 0;
	if (frame->id == 0 || (frame->id % 2 == 1) == yamux->dialer)
		return protocol_violation(
		    yamux, "the peer opened a stream with an id reserved for this side", frame->id);
	if (yamux->current)
		return protocol_violation(yamux, "the peer opened a stream whose id is in use",
					  frame->id);
	yamux->current = accept_stream(yamux, frame->id);
	return yamux->failed;
}

/* FIN takes effect after the payload of its frame. */
static void end_frame(struct yamux *yamux, bool fin)
{
	struct yamux_stream *stream = yamux->current;

	yamux->current = NULL;
	if (stream && fin)
		yamux_stream_got_fin(stream);
}

static int handle_data(struct yamux *yamux, const struct yamux_frame *frame)
{
	struct yamux_stream *stream;
	int r = find_stream(yamux, frame);

	if (r < 0)
		return r;
	stream = yamux->current;
	yamux->payload_left = frame->length;
	yamux->payload_fin = frame->flags & YAMUX_FIN;
	if (!stream)
		return 0;
	if (frame->length > stream->recv_credit)
		return protocol_violation(yamux, "the peer sent more data than it has credit for",
					  frame->length);
	stream->recv_credit -= frame->length;
	if (frame->flags & YAMUX_RST)
		yamux_stream_got_reset(stream, YAMUX_RESET_NONE);
	else if (frame->length > 0 && stream->got_fin)
		yamux_stream_refuse(stream, YAMUX_RESET_PROTOCOL);
	else if (!stream->is_bulk && frame->length > YAMUX_BUFFERED_MAX - yamux->buffered)
		yamux_stream_refuse(stream, YAMUX_RESET_LIMIT);
	else if (frame->length == 0)
		end_frame(yamux, yamux->payload_fin);
	return yamux->failed;
}

static void add_send_credit(struct yamux_stream *stream, uint32_t n)
{
	struct yamux *yamux = stream->yamux;

	if (__builtin_add_overflow(stream->send_credit, n, &stream->send_credit)) {
		yamux_stream_refuse(stream, YAMUX_RESET_PROTOCOL);
	} else if (n > 0 && (stream->short_credit || stream->is_bulk) && !stream->sent_fin) {
		stream->short_credit = false;
		yamux->ev.writable(yamux->ev.arg, stream);
	}
}

static int handle_window_update(struct yamux *yamux, const struct yamux_frame *frame)
{
	int r = find_stream(yamux, frame);

	if (r < 0 || !yamux->current)
		return r;
	if (frame->flags & YAMUX_RST) {
		yamux_stream_got_reset(yamux->current, frame->length);
		return yamux->failed;
	}
	add_send_credit(yamux->current, frame->length);
	end_frame(yamux, frame->flags & YAMUX_FIN);
	return yamux->failed;
}

static int handle_ping(struct yamux *yamux, const struct yamux_frame *frame, uint64_t now_ms)
{
	int r;

	if (frame->flags & YAMUX_SYN) {
		if (yamux->pongs == YAMUX_PINGS_MAX)
			return 0;
		r = queue_in(&yamux->urgent, YAMUX_PING, YAMUX_ACK, 0, frame->length);
		if (r < 0)
			return yamux_fail(yamux, r, "out of memory for a frame", 0);
		yamux->pongs++;
	} else if (frame->flags & YAMUX_ACK && yamux->awaiting_pong &&
		   frame->length == yamux->ping_value) {
		yamux->awaiting_pong = false;
		yamux->rtt = now_ms - yamux->pinged;
		yamux->rtt = yamux->rtt > 0 ? yamux->rtt : 1; /* 0 means not measured */
		yamux->deadline = now_ms + YAMUX_KEEPALIVE_MS;
	}
	return 0;
}

static int handle_header(struct yamux *yamux, uint64_t now_ms)
{
	struct yamux_frame frame;

	yamux_frame_get(yamux->head, &frame);
	yamux->n_head = 0;
	if (frame.version != 0)
		return protocol_violation(yamux, "unknown protocol version", frame.version);
	switch (frame.type) {
	case YAMUX_DATA:
		return handle_data(yamux, &frame);
	case YAMUX_WINDOW_UPDATE:
		return handle_window_update(yamux, &frame);
	case YAMUX_PING:
		return handle_ping(yamux, &frame, now_ms);
	case YAMUX_GO_AWAY:
		return yamux_fail(yamux, -ECONNRESET, "the peer ended the connection",
				  frame.length);
	default:
		return protocol_violation(yamux, "unknown frame type", frame.type);
	}
}

/* Processes @n bytes of the current frame's payload. */
static int handle_payload(struct yamux *yamux, const uint8_t *data, uint32_t n)
{
	struct yamux_stream *stream = yamux->current;

	assert(n <= yamux->payload_left);
	yamux->payload_left -= n;
	if (stream) {
		stream->unconsumed += n;
		yamux->buffered += stream->is_bulk ? 0 : n;
		yamux->ev.data(yamux->ev.arg, stream, data, n);
	}
	if (yamux->payload_left == 0)
		end_frame(yamux, yamux->payload_fin);
	return yamux->failed;
}

/* Processes up to @n bytes of one header or payload, and sets *ret to the number consumed. */
static int process_piece(struct yamux *yamux, const uint8_t *data, size_t n, uint64_t now_ms,
			 size_t *ret)
{
	if (yamux->payload_left > 0) {
		*ret = n < yamux->payload_left ? n : yamux->payload_left;
		return handle_payload(yamux, data, (uint32_t)*ret);
	}
	*ret = YAMUX_HEADER - yamux->n_head;
	if (*ret > n)
		*ret = n;
	memcpy(yamux->head + yamux->n_head, data, *ret);
	yamux->n_head += *ret;
	return yamux->n_head == YAMUX_HEADER ? handle_header(yamux, now_ms) : 0;
}

int yamux_feed(struct yamux *yamux, const uint8_t *data, size_t n, uint64_t now_ms, struct err *e)
{
	int r = yamux->failed;

	/* The pong may be queued behind much data on a slow link. */
	if (n > 0 && yamux->awaiting_pong)
		yamux->deadline = now_ms + YAMUX_PONG_MS;
	for (size_t used; n > 0 && r == 0; data += used, n -= used)
		r = process_piece(yamux, data, n, now_ms, &used);
	return r < 0 ? err_set(e, r, "yamux: %s (%#x)", yamux->why, yamux->detail) : 0;
}

/* Calls `writable` for streams that waited for room, in order of arrival. */
static void notify_waiting(struct yamux *yamux)
{
	while (!list_empty(&yamux->waiting) && yamux_room(yamux) > 0 && !yamux->failed) {
		struct yamux_stream *stream =
		    container_of(yamux->waiting.next, struct yamux_stream, waiting);

		list_del(&stream->waiting);
		yamux->ev.writable(yamux->ev.arg, stream);
	}
}

int yamux_drain(struct yamux *yamux, struct buf *out)
{
	int r;

	/* A large buffer would be freed below, so it is handed over without a copy. */
	if (yamux->out.cap > OUT_KEEP && yamux->urgent.len == 0 && !out->data &&
	    out->max >= yamux->out.cap) {
		out->data = yamux->out.data;
		out->len = yamux->out.len;
		out->cap = yamux->out.cap;
		buf_init(&yamux->out, yamux->out.max);
	}
	r = buf_reserve(out, yamux->urgent.len + yamux->out.len);
	if (r < 0)
		return r;
	buf_append(out, yamux->urgent.data, yamux->urgent.len);
	buf_append(out, yamux->out.data, yamux->out.len);
	buf_reset(&yamux->urgent);
	buf_reset(&yamux->out);
	yamux->pongs = 0;
	if (yamux->out.cap > OUT_KEEP)
		buf_deinit(&yamux->out);
	notify_waiting(yamux);
	return 0;
}

uint64_t yamux_deadline(const struct yamux *yamux)
{
	return yamux->failed ? UINT64_MAX : yamux->deadline;
}

int yamux_tick(struct yamux *yamux, uint64_t now_ms)
{
	int r;

	if (yamux->failed || now_ms < yamux->deadline)
		return yamux->failed;
	if (yamux->awaiting_pong)
		return yamux_fail(yamux, -ETIMEDOUT, "the peer did not answer a keepalive ping",
				  yamux->ping_value);
	r = queue_in(&yamux->urgent, YAMUX_PING, YAMUX_SYN, 0, ++yamux->ping_value);
	if (r < 0)
		return yamux_fail(yamux, r, "out of memory for a frame", 0);
	yamux->awaiting_pong = true;
	yamux->pinged = now_ms;
	yamux->deadline = now_ms + YAMUX_PONG_MS;
	return 0;
}

void yamux_hurry(struct yamux *yamux)
{
	if (!yamux->awaiting_pong)
		yamux->deadline = 0;
}

void yamux_end(struct yamux *yamux, uint32_t code)
{
	yamux_queue(yamux, YAMUX_GO_AWAY, 0, 0, code);
	yamux_fail(yamux, -ECANCELED, "closed by this peer", code);
}

uint64_t yamux_rtt_ms(const struct yamux *yamux)
{
	return yamux->rtt;
}
