/* Ends of streams that send a pattern of bytes, and check it when it arrives. */
#pragma once

#include <stdlib.h>

#include "tests/unit/net/host_fixture.h"

#define TRANSFER_PROTOCOL "/transfer/1"
#define PATTERN_PERIOD 251

struct transfer {
	struct stream *stream; /* NULL before the stream has begun, and after it has ended. */
	size_t sent, got;
	bool has_eof;
	int ended;
};

static void transfer_on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct transfer *transfer = arg;

	for (size_t i = 0; i < n; i++)
		if (data[i] != transfer->got++ % PATTERN_PERIOD)
			fail_msg("byte %zu is wrong", transfer->got);
}

static void transfer_on_eof(void *arg, struct stream *stream)
{
	((struct transfer *)arg)->has_eof = true;
}

static void transfer_on_ended(void *arg, struct stream *stream, int why)
{
	struct transfer *transfer = arg;

	transfer->stream = NULL;
	transfer->ended = why;
}

static const struct stream_ops transfer_ops = { .data = transfer_on_data,
						.eof = transfer_on_eof,
						.ended = transfer_on_ended };

static void transfer_on_accepted(void *arg, struct stream *stream)
{
	*(struct transfer *)arg = (struct transfer){ .stream = stream };
	stream_own(stream, &transfer_ops, arg);
}

/* Opens a stream with the end @near at @from, and the end @far at @to. */
static void transfer_open(struct node *from, struct transfer *near, struct node *to,
			  struct transfer *far)
{
	static const char *const protocol[] = { TRANSFER_PROTOCOL };
	const struct stream_protocol offer = { TRANSFER_PROTOCOL, transfer_on_accepted, far };

	*near = *far = (struct transfer){ 0 };
	assert_int_equal(0, host_serve(to->h, &offer));
	assert_int_equal(
	    0, host_open(from->h, node_id(to), protocol, 1, &transfer_ops, near, &near->stream));
	until(from->all, far->stream);
}

static void transfer_send(struct transfer *transfer, size_t n)
{
	uint8_t *data = malloc(n);

	assert_non_null(data);
	for (size_t i = 0; i < n; i++)
		data[i] = (uint8_t)(transfer->sent++ % PATTERN_PERIOD);
	assert_int_equal(0, stream_write(transfer->stream, data, n));
	free(data);
}

/* Makes a round trip on a new stream. */
static void assert_echo(struct node *from, const struct node *to)
{
	struct talk talk;

	talk_open(&talk, from, node_id(to));
	assert_int_equal(0, stream_write(talk.s, "hi", 2));
	until(from->all, talk.n == 2 || talk.ended);
	assert_string_equal("hi", talk.got);
	stream_reset(talk.s, YAMUX_RESET_NONE);
}
