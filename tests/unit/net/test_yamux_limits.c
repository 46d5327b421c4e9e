#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>

#include "tests/unit/net/counting_malloc.h"
#include "tests/unit/net/yamux_fixture.h"

#define CODE_LIMIT "00001002"

static uint8_t zeros[YAMUX_WINDOW];

static int feed_data(struct machine *m, uint32_t id, uint32_t n)
{
	int r = feed_frame(m, YAMUX_DATA, 0, id, n);

	return r < 0 || n == 0 ? r : yamux_feed(m->y, zeros, n, 1, NULL);
}

static struct yamux_stream *peer_opens(struct machine *m, uint32_t id)
{
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_SYN, id, 0));
	return m->last;
}

static size_t sends(struct machine *m)
{
	struct buf out = BUF_INIT(0);
	size_t n;

	assert_int_equal(0, yamux_drain(m->y, &out));
	n = out.len;
	buf_deinit(&out);
	return n;
}

static void start(struct machine *m, bool dialer)
{
	machine_start(m, dialer);
	m->quiet = true;
	live = peak = 0;
}

#define COUNTED_TEST(name, dialer)                                                                 \
	TEST_ON(name, struct machine, m, start(m, dialer), machine_stop(m))

COUNTED_TEST(credit_goes_back_when_half_a_window_is_consumed, true)
{
	struct yamux_stream *s;

	s = peer_opens(m, 2);
	sends(m);
	assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	yamux_consumed(s, YAMUX_CREDIT_AT - 1);
	assert_sends(m, "");
	yamux_consumed(s, 1);
	assert_sends(m, "000100000000000200020000");
	assert_int_equal(0, feed_data(m, 2, YAMUX_CREDIT_AT));
	yamux_consumed(s, YAMUX_WINDOW);
	assert_sends(m, "000100000000000200040000");
	assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	assert_int_equal(-EPROTO, feed_data(m, 2, 1));
}

COUNTED_TEST(a_wider_window_grants_the_difference_once, true)
{
	struct yamux_stream *stream = peer_opens(m, 2);

	sends(m);
	m->window = 3 * YAMUX_WINDOW;
	yamux_widen(stream, 3 * YAMUX_WINDOW);
	assert_sends(m, "000100000000000200080000");
	yamux_widen(stream, 3 * YAMUX_WINDOW);
	yamux_widen(stream, YAMUX_WINDOW);
	assert_sends(m, "");
	for (int i = 0; i < 3; i++)
		assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	assert_int_equal(-EPROTO, feed_data(m, 2, 1));
}

COUNTED_TEST(no_credit_goes_to_a_peer_that_sends_no_more, true)
{
	struct yamux_stream *s;

	s = peer_opens(m, 2);
	assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_FIN, 2, 0));
	sends(m);
	yamux_consumed(s, YAMUX_WINDOW);
	yamux_widen(s, 2 * YAMUX_WINDOW);
	assert_sends(m, "");
	assert_int_equal(0, m->y->buffered);
}

COUNTED_TEST(data_of_a_stream_over_in_both_directions_is_consumed_late, true)
{
	struct yamux_stream *s;

	s = peer_opens(m, 2);
	yamux_shut(s);
	assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_FIN, 2, 0));
	assert_int_equal(YAMUX_WINDOW, m->y->buffered);
	yamux_consumed(s, 1);
	assert_int_equal(YAMUX_WINDOW - 1, m->y->buffered);
	sends(m);
	yamux_stream_release(s);
	assert_int_equal(0, m->y->buffered);
	assert_sends(m, "");
}

MACHINE_TEST(writing_stops_at_the_credit_and_goes_on_when_it_comes, true)
{
	struct yamux_stream *s;

	assert_int_equal(0, yamux_open(m->y, &s));
	for (size_t left = YAMUX_WINDOW, n; left > 0; left -= n) {
		n = yamux_write(s, zeros, left);
		assert_true(n > 0);
		sends(m);
	}
	machine_log(m);
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, 0, 1, 0));
	assert_int_equal(0, yamux_write(s, zeros, 1));
	assert_sends(m, "");
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, 0, 1, 0));
	assert_string_equal("", machine_log(m));
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, 0, 1, 2));
	assert_string_equal("writable 1;", machine_log(m));
	assert_int_equal(2, yamux_write(s, zeros, 3));
	assert_sends(m, "0000000000000001000000020000");
}

COUNTED_TEST(frames_that_we_send_have_at_most_the_usual_payload, true)
{
	struct buf out = BUF_INIT(0);
	struct yamux_stream *s;
	struct yamux_frame f;
	size_t at, sum = 0;

	assert_int_equal(0, yamux_open(m->y, &s));
	assert_int_equal(200000, yamux_write(s, zeros, 200000));
	assert_int_equal(0, yamux_drain(m->y, &out));
	for (at = YAMUX_HEADER; at < out.len; at += YAMUX_HEADER + f.length) {
		yamux_frame_get(out.data + at, &f);
		assert_true(f.type == YAMUX_DATA && f.length > 0 && f.length <= YAMUX_FRAME_MAX);
		sum += f.length;
	}
	assert_true(at == out.len && sum == 200000);
	buf_deinit(&out);
}

static void write_all(struct machine *m, const char *event, struct yamux_stream *s)
{
	if (strcmp(event, "writable") == 0)
		yamux_write(s, zeros, YAMUX_WINDOW);
}

MACHINE_TEST(streams_that_wait_for_room_take_turns, true)
{
	struct yamux_stream *s[3];
	size_t n;

	m->act = write_all;
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(0, yamux_open(m->y, &s[i]));
		assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, 0, s[i]->id, 1u << 30));
	}
	for (size_t i = 0; i < 3; i++) {
		n = yamux_write(s[i], zeros, YAMUX_WINDOW);
		assert_true(i == 0 ? n > YAMUX_WINDOW / 2 && n < YAMUX_WINDOW : n == 0);
	}
	for (int round = 0; round < 2; round++) {
		assert_true(sends(m) <= YAMUX_QUEUE_MAX);
		assert_string_equal("writable 1;", machine_log(m));
		assert_true(sends(m) <= YAMUX_QUEUE_MAX);
		assert_string_equal("writable 3;", machine_log(m));
		assert_true(sends(m) <= YAMUX_QUEUE_MAX);
		assert_string_equal("writable 5;", machine_log(m));
	}
	yamux_stream_release(s[0]);
	yamux_shut(s[1]);
	sends(m);
	assert_string_equal("writable 5;", machine_log(m));
}

COUNTED_TEST(pongs_pass_queued_data, true)
{
	struct buf out = BUF_INIT(0);
	struct yamux_stream *s;

	assert_int_equal(0, yamux_open(m->y, &s));
	yamux_write(s, zeros, YAMUX_WINDOW);
	assert_int_equal(0, feed_frame(m, YAMUX_PING, YAMUX_SYN, 0, 5));
	assert_int_equal(0, yamux_drain(m->y, &out));
	assert_memory_equal("\0\2\0\2\0\0\0\0\0\0\0\5\0\1\0\1", out.data, 16);
	buf_deinit(&out);
}

COUNTED_TEST(a_buffer_too_small_for_the_queue_takes_nothing, true)
{
	struct buf out = BUF_INIT(20);
	struct yamux_stream *s;

	assert_int_equal(0, yamux_open(m->y, &s));
	assert_int_equal(0, feed_frame(m, YAMUX_PING, YAMUX_SYN, 0, 5));
	assert_int_equal(-EFBIG, yamux_drain(m->y, &out));
	assert_int_equal(0, out.len);
	assert_sends(m, "000200020000000000000005"
			"000100010000000100000000");
	buf_deinit(&out);
}

COUNTED_TEST(streams_over_the_limit_are_refused_until_others_are_released, false)
{
	struct yamux_stream *first;

	first = peer_opens(m, 1);
	for (uint32_t i = 1; i < YAMUX_INBOUND_MAX; i++)
		peer_opens(m, 2 * i + 1);
	assert_int_equal(YAMUX_INBOUND_MAX * YAMUX_HEADER, sends(m));
	for (uint32_t i = 0; i < 3; i++)
		assert_int_equal(0, feed_frame(m, YAMUX_DATA, YAMUX_SYN, 1001 + 2 * i, 0));
	assert_sends(m, "00010008000003e9" CODE_LIMIT "00010008000003eb" CODE_LIMIT
			"00010008000003ed" CODE_LIMIT);
	assert_int_equal(YAMUX_INBOUND_MAX, yamux_streams(m->y));
	/* Data after a rejected opening is dropped; our own streams do not count. */
	assert_int_equal(0, feed_data(m, 1001, YAMUX_WINDOW));
	assert_int_equal(0, yamux_open(m->y, &m->last));
	yamux_stream_release(first);
	sends(m);
	peer_opens(m, 2001);
	assert_sends(m, "00010002000007d100000000");
	assert_true(peak < 128u * 1024);
}

COUNTED_TEST(unconsumed_bytes_over_the_limit_reset_the_stream_that_brings_them, true)
{
	uint32_t full = YAMUX_BUFFERED_MAX / YAMUX_WINDOW;
	struct yamux_stream *first;

	first = peer_opens(m, 2);
	assert_int_equal(0, feed_data(m, 2, YAMUX_WINDOW));
	for (uint32_t i = 1; i < full; i++) {
		peer_opens(m, 2 + 2 * i);
		assert_int_equal(0, feed_data(m, 2 + 2 * i, YAMUX_WINDOW));
	}
	assert_int_equal(YAMUX_BUFFERED_MAX, m->y->buffered);
	peer_opens(m, 1000);
	peer_opens(m, 1002);
	sends(m);
	assert_int_equal(0, feed_data(m, 1000, 1));
	assert_sends(m, "00010008000003e8" CODE_LIMIT);
	assert_int_equal(YAMUX_BUFFERED_MAX, m->y->buffered);
	yamux_consumed(first, 1);
	assert_int_equal(0, feed_data(m, 1002, 1));
	assert_int_equal(YAMUX_BUFFERED_MAX, m->y->buffered);
	yamux_stream_release(first);
	assert_int_equal(YAMUX_BUFFERED_MAX - YAMUX_WINDOW + 1, m->y->buffered);
	assert_true(peak < 64u * 1024);
}

COUNTED_TEST(pings_over_the_limit_are_dropped, true)
{
	for (int round = 0; round < 2; round++) {
		for (uint32_t i = 0; i < 5 * YAMUX_PINGS_MAX; i++)
			assert_int_equal(0, feed_frame(m, YAMUX_PING, YAMUX_SYN, 0, i));
		/* the limit for streams of the peer does not affect ours */
		assert_int_equal(0, yamux_tick(m->y, m->y->deadline));
		m->y->awaiting_pong = false;
		assert_int_equal((YAMUX_PINGS_MAX + 1) * YAMUX_HEADER, sends(m));
	}
	assert_true(peak < 16u * 1024);
}

COUNTED_TEST(four_gigabytes_for_nobody_cost_no_memory, true)
{
	assert_int_equal(0, feed_frame(m, YAMUX_DATA, YAMUX_FIN, 77, UINT32_MAX));
	for (int i = 0; i < 64; i++)
		assert_int_equal(0, yamux_feed(m->y, zeros, sizeof(zeros), 1, NULL));
	assert_int_equal(UINT32_MAX - 64 * sizeof(zeros), m->y->payload_left);
	assert_int_equal(0, peak);
	m->y->payload_left = 3; /* the rest in short pieces */
	assert_int_equal(0, yamux_feed(m->y, zeros, 3, 1, NULL));
	assert_int_equal(0, feed_frame(m, YAMUX_PING, YAMUX_SYN, 0, 1));
	assert_sends(m, "000200020000000000000001");
}

COUNTED_TEST(a_peer_that_takes_no_answers_is_left, true)
{
	int r = 0;

	for (uint32_t i = 1; r == 0 && i < 1000000; i++) {
		r = feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_SYN, 2 * i, 0);
		if (r == 0)
			r = feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_RST, 2 * i, 0);
	}
	assert_int_equal(-EPROTO, r);
	assert_true(peak < YAMUX_QUEUE_MAX + YAMUX_CONTROL_MAX + 64u * 1024);
}

COUNTED_TEST(a_lost_stream_is_only_refused_without_memory, true)
{
	peer_opens(m, 2); /* the queue is allocated by now */
	sends(m);
	peer_opens(m, 4);
	fail_at = allocations + 1;
	assert_int_equal(0, feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_SYN, 6, 0));
	fail_at = 0;
	assert_sends(m, "000100020000000400000000"
			"0001000800000006" CODE_LIMIT);
}

/* Uses all functions; returns the first error. */
static int live_a_little(struct machine *m)
{
	struct yamux_stream *s;
	int r = yamux_open(m->y, &s);

	if (r < 0)
		return r;
	yamux_write(s, zeros, 1000);
	r = feed_frame(m, YAMUX_WINDOW_UPDATE, YAMUX_SYN, 2, 0);
	if (r == 0)
		r = feed_data(m, 2, 10);
	if (r == 0)
		r = feed_frame(m, YAMUX_PING, YAMUX_SYN, 0, 1);
	yamux_shut(s);
	return r < 0 ? r : yamux_tick(m->y, YAMUX_KEEPALIVE_MS);
}

TEST(any_allocation_may_fail)
{
	unsigned failures = 0, n = 1;
	struct yamux_events ev = { 0 };
	struct yamux *none;
	struct machine m;
	bool reached = true;

	fail_at = allocations + 1;
	assert_int_equal(-ENOMEM, yamux_new(true, &ev, 0, &none));
	for (; reached; n++) {
		int r;

		fail_at = 0;
		start(&m, true);
		fail_at = allocations + n;
		r = live_a_little(&m);
		reached = allocations >= fail_at;
		fail_at = 0;
		assert_true(r == 0 || (reached && r == -ENOMEM));
		failures += r < 0;
		machine_stop(&m);
	}
	assert_true(failures >= 4);
}
