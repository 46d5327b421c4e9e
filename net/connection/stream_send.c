/*
 * The send side of a stream: its queue, the limit on all queues together, and writing to yamux.
 *
 * Normal path: stream_write appends to the queue, stream_pump moves as much to yamux as credit
 * allows.
 * Failure cases:
 * - The queue of the stream or all queues together are full: stream_write returns -EAGAIN, and
 *   `drained` is called when there is room again.
 * - All queues are full because peers do not read: the streams with long queues get a deadline, and
 *   those without progress until then are reset.
 * - The queues of all bulk streams are full: those that have stalled for longest are reset.
 */
#include <assert.h>
#include <errno.h>
#include <sys/param.h>

#include "net/connection/conn_internal.h"
#include "net/connection/traffic.h"

/* A bulk stream returns credit early, so that most of its window stays available for the line. */
#define BULK_CREDIT_AT (YAMUX_WINDOW / 8)

/* The totals of all send queues of the process; only the loop's thread uses them. @refused lists
 * the streams that wait for room after a rejected write, and @loaded the streams with more than
 * STREAM_QUEUE_SMALL bytes queued. Bulk streams count only in @bulk_bytes. @bulk lists those with
 * queued bytes, in the order of their last progress. */
static struct {
	size_t bytes, bulk_bytes;
	struct list refused, loaded, bulk;
} queues = { .refused = { &queues.refused, &queues.refused },
	     .loaded = { &queues.loaded, &queues.loaded },
	     .bulk = { &queues.bulk, &queues.bulk } };

static bool queues_are_full(void)
{
	return queues.bytes > STREAM_QUEUE_TOTAL_MAX - STREAM_QUEUE_MAX / 2;
}

/* If a rejected write can be tried again, its owner is notified in the connection's next turn. */
static void schedule_drained(struct stream *stream)
{
	if (!stream->is_bulk &&
	    (fifo_len(&stream->queue) > STREAM_QUEUE_MAX / 2 || queues_are_full()))
		return;
	list_del(&stream->refused);
	list_add_tail(&stream->conn->relieved, &stream->refused);
	conn_wake(stream->conn);
}

void streams_call_drained(struct conn *conn)
{
	while (!list_empty(&conn->relieved)) {
		struct stream *stream = container_of(conn->relieved.next, struct stream, refused);

		list_del(&stream->refused);
		stream_enter(stream);
		if (stream->ops && stream->ops->drained)
			stream->ops->drained(stream->arg, stream);
		stream_leave(stream);
	}
}

void stream_count_dequeued(const struct stream *stream, size_t n)
{
	if (stream->is_bulk) {
		queues.bulk_bytes -= n;
		return;
	}
	queues.bytes -= n;
	if (n == 0)
		return;
	list_each_entry_safe (struct stream, blocked, &queues.refused, refused)
		schedule_drained(blocked);
}

void stream_count_traffic(const struct stream *stream, size_t in, size_t out)
{
	if (!stream->is_carrier)
		traffic_count(stream->protocol ? stream->protocol : "", in, out);
}

/* Passes as many of the @n bytes to yamux as it and the pace allow. Returns their number. */
static size_t send_bytes(struct stream *stream, const uint8_t *data, size_t n)
{
	const uint64_t now = uv_now(stream->conn->ctx->loop);
	size_t room = n;

	if (stream->is_paced)
		room = flight_room(&stream->flight, yamux_credit(stream->muxed), now);
	n = yamux_write(stream->muxed, data, MIN(n, room));
	if (stream->is_paced)
		flight_note_sent(&stream->flight, n, yamux_credit(stream->muxed), now);
	return n;
}

/* Moves as many bytes from @queue to yamux as yamux accepts, and returns their number. */
static size_t send_some(struct stream *stream, struct fifo *queue)
{
	size_t took = 0;

	if (fifo_len(queue) > 0) {
		took = send_bytes(stream, fifo_front(queue), fifo_len(queue));
		fifo_take(queue, took);
	}
	return took;
}

static void note_bulk_progress(struct stream *stream)
{
	list_del(&stream->loaded);
	if (fifo_len(&stream->queue) > 0)
		list_add_tail(&queues.bulk, &stream->loaded);
	else
		schedule_drained(stream);
}

/* @n bytes of the queue were sent. */
static void after_send(struct stream *stream, size_t n)
{
	bool small = fifo_len(&stream->queue) <= STREAM_QUEUE_SMALL;

	stream_count_dequeued(stream, n);
	if (stream->is_bulk)
		note_bulk_progress(stream);
	else if (small)
		list_del(&stream->loaded);
	if (stream->deadline == UINT64_MAX || stream->dialogue || stream->let_go)
		return;
	if (small || !queues_are_full())
		stream_no_deadline(stream);
	else
		stream_set_deadline(stream, STREAM_STUCK_MS);
}

void stream_pump(struct stream *stream)
{
	size_t n = send_some(stream, &stream->tokens);

	if (n > 0)
		traffic_count("", 0, n);
	if (stream->is_paced) /* New credit can end a measurement, even if nothing is queued. */
		send_bytes(stream, NULL, 0);
	n = 0;
	if (fifo_len(&stream->tokens) == 0 && (!stream->dialogue || stream->lazy))
		n = send_some(stream, &stream->queue);
	stream->spoke = stream->spoke || n > 0;
	if (n > 0 && stream->protocol)
		stream_count_traffic(stream, 0, n);
	if (n > 0)
		after_send(stream, n);
	if (stream->shut && !stream->sent_fin &&
	    fifo_len(&stream->tokens) + fifo_len(&stream->queue) == 0 &&
	    (!stream->dialogue || stream->lazy)) {
		stream->sent_fin = true;
		yamux_shut(stream->muxed);
		n++;
	}
	if (!stream->let_go || stream->dialogue)
		return;
	if (stream->sent_fin && stream->got_eof)
		stream_drop(stream);
	else if (n > 0 || stream->deadline == UINT64_MAX)
		stream_set_deadline(stream, STREAM_LINGER_MS);
}

bool stream_deadline_is_obsolete(const struct stream *stream)
{
	return !stream->dialogue && !stream->let_go && !queues_are_full();
}

/* All queues together are full: streams with long queues get a deadline for making progress. */
static void set_stuck_deadlines(void)
{
	list_each_entry (struct stream, stream, &queues.loaded, loaded) {
		if (stream->deadline < UINT64_MAX)
			continue;
		stream_set_deadline(stream, STREAM_STUCK_MS);
		conn_wake(stream->conn);
	}
}

static bool has_room(const struct stream *stream, size_t n)
{
	size_t len = fifo_len(&stream->queue) + n, total = STREAM_QUEUE_TOTAL_MAX;

	if (len <= STREAM_QUEUE_SMALL)
		total += STREAM_QUEUE_RESERVE;
	return len <= STREAM_QUEUE_MAX && queues.bytes + n <= total;
}

void stream_make_bulk(struct stream *stream, const struct stream_ops *ops, void *arg)
{
	assert(stream->muxed && !stream->is_bulk);
	stream->ops = ops;
	stream->arg = arg;
	stream_count_dequeued(stream, fifo_len(&stream->queue));
	stream->is_bulk = true;
	queues.bulk_bytes += fifo_len(&stream->queue);
	note_bulk_progress(stream);
	yamux_make_bulk(stream->muxed, BULK_CREDIT_AT);
	stream_end_within(stream, 0);
	stream_unhold(stream);
}

void stream_pace(struct stream *stream)
{
	assert(stream->is_bulk);
	stream->is_paced = true;
	yamux_make_bulk(stream->muxed, FLIGHT_STEP);
	yamux_consumed(stream->muxed, 0);
	stream_widen(stream, FLIGHT_WINDOW);
}

/* Frees the queue of a bulk stream at once. Its owner is notified in the connection's next turn. */
static void evict(struct stream *stream)
{
	stream_count_dequeued(stream, fifo_len(&stream->queue));
	fifo_clear(&stream->queue);
	list_del(&stream->loaded);
	yamux_reset(stream->muxed, YAMUX_RESET_LIMIT);
	stream->shut = true;
	stream->owner_deadline = 0;
	conn_wake(stream->conn);
}

/* Only the bytes that yamux does not take at once are copied to the queue. */
static int write_bulk(struct stream *stream, const uint8_t *data, size_t n)
{
	size_t sent = 0;
	int r;

	conn_wake(stream->conn);
	if (!stream->dialogue && fifo_len(&stream->tokens) + fifo_len(&stream->queue) == 0) {
		sent = send_bytes(stream, data, n);
		stream_count_traffic(stream, 0, sent);
	}
	if (sent == n)
		return 0;
	r = fifo_append(&stream->queue, data + sent, n - sent);
	if (r < 0)
		return r;
	queues.bulk_bytes += n - sent;
	if (list_empty(&stream->loaded))
		list_add_tail(&queues.bulk, &stream->loaded);
	while (queues.bulk_bytes > STREAM_BULK_TOTAL_MAX)
		evict(container_of(queues.bulk.next, struct stream, loaded));
	return 0;
}

int stream_write(struct stream *stream, const void *data, size_t n)
{
	int r;

	if (!stream->muxed || stream->shut)
		return -EPIPE;
	if (n > STREAM_QUEUE_MAX)
		return -EFBIG;
	if (stream->is_bulk)
		return write_bulk(stream, data, n);
	if (!has_room(stream, n)) {
		list_del(&stream->refused);
		list_add_tail(&queues.refused, &stream->refused);
		if (queues.bytes + n > STREAM_QUEUE_TOTAL_MAX)
			set_stuck_deadlines();
		return -EAGAIN;
	}
	r = fifo_append(&stream->queue, data, n);
	if (r < 0)
		return r;
	queues.bytes += n;
	if (fifo_len(&stream->queue) > STREAM_QUEUE_SMALL && list_empty(&stream->loaded))
		list_add_tail(&queues.loaded, &stream->loaded);
	stream_pump(stream);
	conn_wake(stream->conn);
	return 0;
}

size_t stream_queued(const struct stream *stream)
{
	return fifo_len(&stream->queue);
}

void stream_shut(struct stream *stream)
{
	if (!stream->muxed || stream->shut)
		return;
	stream->shut = true;
	stream_pump(stream);
	conn_wake(stream->conn);
}
