#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/yamux_internal.h"

static bool is_inbound(const struct yamux_stream *stream)
{
	return (stream->id % 2 == 1) != stream->yamux->dialer;
}

struct yamux_stream *yamux_stream_find(struct yamux *yamux, uint32_t id)
{
	hash_table_each_match (struct yamux_stream, stream, &yamux->by_id, id, by_id)
		if (stream->id == id)
			return stream;
	return NULL;
}

struct yamux_stream *yamux_stream_new(struct yamux *yamux, uint32_t id)
{
	struct yamux_stream *stream = calloc(1, sizeof(*stream));

	if (!stream)
		return NULL;
	stream->yamux = yamux;
	stream->id = id;
	stream->window = YAMUX_WINDOW;
	stream->send_credit = YAMUX_WINDOW;
	stream->recv_credit = YAMUX_WINDOW;
	stream->credit_at = YAMUX_CREDIT_AT;
	list_init(&stream->waiting);
	list_add_tail(&yamux->streams, &stream->all);
	/* A peer can choose IDs that collide, but only YAMUX_INBOUND_MAX of them. */
	hash_table_add(&yamux->by_id, &stream->by_id, id);
	yamux->n_streams++;
	yamux->n_inbound += is_inbound(stream);
	return stream;
}

/* Marks the stream as ended in both directions. Its unconsumed bytes still count for
 * YAMUX_BUFFERED_MAX until the owner consumes them or releases the stream. */
static void yamux_stream_forget(struct yamux_stream *stream)
{
	stream->gone = true;
	hash_table_remove(&stream->yamux->by_id, &stream->by_id);
	list_del(&stream->waiting);
	if (stream->yamux->current == stream)
		stream->yamux->current = NULL;
}

static void drop_unconsumed(struct yamux_stream *stream)
{
	stream->yamux->buffered -= stream->is_bulk ? 0 : stream->unconsumed;
	stream->unconsumed = 0;
}

int yamux_open(struct yamux *yamux, struct yamux_stream **ret)
{
	struct yamux_stream *stream;

	if (yamux->failed)
		return yamux->failed;
	if (yamux->next_id == 0)
		return -EMFILE;
	stream = yamux_stream_new(yamux, yamux->next_id);
	if (!stream)
		return -ENOMEM;
	yamux->next_id = yamux->next_id > UINT32_MAX - 2 ? 0 : yamux->next_id + 2;
	yamux_queue(yamux, YAMUX_WINDOW_UPDATE, YAMUX_SYN, stream->id, 0);
	if (yamux->failed) {
		yamux_stream_release(stream);
		return yamux->failed;
	}
	*ret = stream;
	return 0;
}

void yamux_stream_set_arg(struct yamux_stream *stream, void *arg)
{
	stream->arg = arg;
}

void *yamux_stream_arg(const struct yamux_stream *stream)
{
	return stream->arg;
}

static size_t min_size(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* Queues one data frame with as much of @data as credit and room allow; returns the bytes taken. */
static size_t write_frame(struct yamux_stream *stream, const uint8_t *data, size_t n)
{
	struct yamux *yamux = stream->yamux;
	struct yamux_frame frame = { .type = YAMUX_DATA, .id = stream->id };
	uint8_t head[YAMUX_HEADER];

	n = min_size(min_size(n, stream->send_credit),
		     min_size(yamux_room(yamux), YAMUX_FRAME_MAX));
	if (n == 0)
		return 0;
	frame.length = (uint32_t)n;
	yamux_frame_put(&frame, head);
	/* More frames usually follow a large one, and growing in steps would copy them all. */
	if (buf_reserve(&yamux->out,
			YAMUX_HEADER + (n > YAMUX_FRAME_MAX / 2 ? yamux_room(yamux) : n)) < 0) {
		yamux_fail(yamux, -ENOMEM, "out of memory for data to send", frame.length);
		return 0;
	}
	buf_append(&yamux->out, head, YAMUX_HEADER);
	buf_append(&yamux->out, data, n);
	stream->send_credit -= frame.length;
	return n;
}

size_t yamux_write(struct yamux_stream *stream, const void *data, size_t n)
{
	struct yamux *yamux = stream->yamux;
	size_t done = 0, took = 1;

	if (stream->gone || stream->sent_fin)
		return 0;
	while (done < n && took > 0 && !yamux->failed) {
		took = write_frame(stream, (const uint8_t *)data + done, n - done);
		done += took;
	}
	if (done < n && stream->send_credit == 0)
		stream->short_credit = true;
	else if (done < n && list_empty(&stream->waiting))
		list_add_tail(&yamux->waiting, &stream->waiting);
	return done;
}

void yamux_consumed(struct yamux_stream *stream, size_t n)
{
	if (n > stream->unconsumed) {
		/* A reset has already cleared the count. */
		assert(stream->gone);
		n = stream->unconsumed;
	}
	stream->unconsumed -= (uint32_t)n;
	stream->yamux->buffered -= stream->is_bulk ? 0 : n;
	stream->consumed += (uint32_t)n;
	if (stream->consumed < stream->credit_at || stream->got_fin || stream->gone)
		return;
	yamux_queue(stream->yamux, YAMUX_WINDOW_UPDATE, 0, stream->id, stream->consumed);
	stream->recv_credit += stream->consumed;
	stream->consumed = 0;
}

void yamux_widen(struct yamux_stream *stream, uint32_t window)
{
	assert(window <= YAMUX_BUFFERED_MAX);
	if (window <= stream->window || stream->got_fin || stream->gone)
		return;
	yamux_queue(stream->yamux, YAMUX_WINDOW_UPDATE, 0, stream->id, window - stream->window);
	stream->recv_credit += window - stream->window;
	stream->window = window;
}

void yamux_make_bulk(struct yamux_stream *stream, uint32_t credit_at)
{
	if (!stream->is_bulk)
		stream->yamux->buffered -= stream->unconsumed;
	stream->is_bulk = true;
	stream->credit_at = credit_at;
}

uint32_t yamux_credit(const struct yamux_stream *stream)
{
	return stream->send_credit;
}

void yamux_shut(struct yamux_stream *stream)
{
	if (stream->gone || stream->sent_fin)
		return;
	stream->sent_fin = true;
	list_del(&stream->waiting);
	yamux_queue(stream->yamux, YAMUX_WINDOW_UPDATE, YAMUX_FIN, stream->id, 0);
	if (stream->got_fin)
		yamux_stream_forget(stream);
}

void yamux_reset(struct yamux_stream *stream, uint32_t code)
{
	if (stream->gone)
		return;
	yamux_queue(stream->yamux, YAMUX_WINDOW_UPDATE, YAMUX_RST, stream->id, code);
	yamux_stream_forget(stream);
	drop_unconsumed(stream);
}

void yamux_stream_release(struct yamux_stream *stream)
{
	yamux_reset(stream, YAMUX_RESET_NONE);
	drop_unconsumed(stream);
	stream->yamux->n_streams--;
	stream->yamux->n_inbound -= is_inbound(stream);
	list_del(&stream->all);
	free(stream);
}

size_t yamux_streams(const struct yamux *yamux)
{
	return yamux->n_streams;
}

void yamux_stream_got_fin(struct yamux_stream *stream)
{
	struct yamux *yamux = stream->yamux;

	if (stream->got_fin)
		return;
	stream->got_fin = true;
	if (stream->sent_fin)
		yamux_stream_forget(stream);
	yamux->ev.eof(yamux->ev.arg, stream);
}

void yamux_stream_got_reset(struct yamux_stream *stream, uint32_t code)
{
	struct yamux *yamux = stream->yamux;

	yamux_stream_forget(stream);
	drop_unconsumed(stream);
	yamux->ev.reset(yamux->ev.arg, stream, code);
}

void yamux_stream_refuse(struct yamux_stream *stream, uint32_t code)
{
	yamux_queue(stream->yamux, YAMUX_WINDOW_UPDATE, YAMUX_RST, stream->id, code);
	yamux_stream_got_reset(stream, code);
}
