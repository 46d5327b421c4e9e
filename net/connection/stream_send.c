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
 */
#include <errno.h>

#include "net/connection/conn_internal.h"
#include "net/connection/traffic.h"

/* The totals of all send queues of the process; only the loop's thread uses them. @refused lists
 * the streams that wait for room after a rejected write, and @loaded the streams with more than
 * STREAM_QUEUE_SMALL bytes queued. */
static struct {
	size_t bytes;
	struct list refused, loaded;
} queues = { .refused = { &queues.refused, &queues.refused },
	     .loaded = { &queues.loaded, &queues.loaded } };

static bool queues_are_full(void)
{
	return queues.bytes > STREAM_QUEUE_TOTAL_MAX - STREAM_QUEUE_MAX / 2;
}

/* If a rejected write can be tried again, its owner is notified in the connection's next turn. */
static void schedule_drained(struct stream *s)
{
	if (fifo_len(&s->queue) > STREAM_QUEUE_MAX / 2 || queues_are_full())
		return;
	list_del(&s->refused);
	list_add_tail(&s->conn->relieved, &s->refused);
	conn_wake(s->conn);
}

void streams_call_drained(struct conn *c)
{
	while (!list_empty(&c->relieved)) {
		struct stream *s = container_of(c->relieved.next, struct stream, refused);

		list_del(&s->refused);
		stream_enter(s);
		if (s->ops && s->ops->drained)
			s->ops->drained(s->arg, s);
		stream_leave(s);
	}
}

void stream_count_dequeued(size_t n)
{
	queues.bytes -= n;
	if (n == 0)
		return;
	list_each_entry_safe (struct stream, s, &queues.refused, refused)
		schedule_drained(s);
}

/* Moves as much of @q to yamux as that takes; returns the number of bytes. */
static size_t send_some(struct stream *s, struct fifo *q)
{
	size_t took = 0;

	if (fifo_len(q) > 0) {
		took = yamux_write(s->y, fifo_front(q), fifo_len(q));
		fifo_take(q, took);
	}
	return took;
}

/* @n bytes of the queue were sent. */
static void after_send(struct stream *s, size_t n)
{
	bool small = fifo_len(&s->queue) <= STREAM_QUEUE_SMALL;

	stream_count_dequeued(n);
	if (small)
		list_del(&s->loaded);
	if (s->deadline == UINT64_MAX || s->dialogue || s->let_go)
		return;
	if (small || !queues_are_full())
		stream_no_deadline(s);
	else
		stream_set_deadline(s, STREAM_STUCK_MS);
}

void stream_pump(struct stream *s)
{
	size_t n = send_some(s, &s->tokens);

	if (n > 0)
		traffic_count("", 0, n);
	n = 0;
	if (fifo_len(&s->tokens) == 0 && (!s->dialogue || s->lazy))
		n = send_some(s, &s->queue);
	s->spoke = s->spoke || n > 0;
	if (n > 0 && s->protocol)
		traffic_count(s->protocol, 0, n);
	if (n > 0)
		after_send(s, n);
	if (s->shut && !s->sent_fin && fifo_len(&s->tokens) + fifo_len(&s->queue) == 0 &&
	    (!s->dialogue || s->lazy)) {
		s->sent_fin = true;
		yamux_shut(s->y);
		n++;
	}
	if (!s->let_go || s->dialogue)
		return;
	if (s->sent_fin && s->got_eof)
		stream_drop(s);
	else if (n > 0 || s->deadline == UINT64_MAX)
		stream_set_deadline(s, STREAM_LINGER_MS);
}

bool stream_deadline_is_obsolete(const struct stream *s)
{
	return !s->dialogue && !s->let_go && !queues_are_full();
}

/* All queues together are full: streams with long queues get a deadline for making progress. */
static void set_stuck_deadlines(void)
{
	list_each_entry (struct stream, s, &queues.loaded, loaded) {
		if (s->deadline < UINT64_MAX)
			continue;
		stream_set_deadline(s, STREAM_STUCK_MS);
		conn_wake(s->conn);
	}
}

static bool has_room(const struct stream *s, size_t n)
{
	size_t len = fifo_len(&s->queue) + n, total = STREAM_QUEUE_TOTAL_MAX;

	if (len <= STREAM_QUEUE_SMALL)
		total += STREAM_QUEUE_RESERVE;
	return len <= STREAM_QUEUE_MAX && queues.bytes + n <= total;
}

int stream_write(struct stream *s, const void *p, size_t n)
{
	int r;

	if (!s->y || s->shut)
		return -EPIPE;
	if (n > STREAM_QUEUE_MAX)
		return -EFBIG;
	if (!has_room(s, n)) {
		list_del(&s->refused);
		list_add_tail(&queues.refused, &s->refused);
		if (queues.bytes + n > STREAM_QUEUE_TOTAL_MAX)
			set_stuck_deadlines();
		return -EAGAIN;
	}
	r = fifo_append(&s->queue, p, n);
	if (r < 0)
		return r;
	queues.bytes += n;
	if (fifo_len(&s->queue) > STREAM_QUEUE_SMALL && list_empty(&s->loaded))
		list_add_tail(&queues.loaded, &s->loaded);
	stream_pump(s);
	conn_wake(s->conn);
	return 0;
}

size_t stream_queued(const struct stream *s)
{
	return fifo_len(&s->queue);
}

void stream_shut(struct stream *s)
{
	if (!s->y || s->shut)
		return;
	s->shut = true;
	stream_pump(s);
	conn_wake(s->conn);
}
