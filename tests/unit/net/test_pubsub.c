#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "net/connection/frame.h"
#include "net/connection/yamux.h"
#include "net/gossip/gossip_internal.h"
#include "net/gossip/pubsub.h"
#include "tests/fakes/host_fake.h"
#include "tests/lib/vectors.h"
#include "tests/unit/net/gossip_text.h"

#define LOG_AREA "test"
#include "util/log.h"

#define HEARTBEAT_MS 10000
#define OUR_SEQNO 1000
#define ALL "/ipfs/ping/1.0.0 /meshsub/1.3.0 /floodsub/1.0.0 " PUBSUB_PROTOCOL " /meshsub/1.2.0"
#define HELLO "+" METRICS " +" HEADS ";graft " METRICS " graft " HEADS ";"

/* Replaces the loop's clock, by means of the linker. */
uint64_t __wrap_uv_now(const uv_loop_t *loop);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);

static uint64_t now_ms;
static struct {
	uv_timer_t *timer;
	uv_timer_cb cb;
	uint64_t at;
} timer;

uint64_t __wrap_uv_now(const uv_loop_t *loop)
{
	return now_ms;
}

int __wrap_uv_timer_start(uv_timer_t *t, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
	timer.timer = t;
	timer.cb = cb;
	timer.at = now_ms + timeout;
	return 0;
}

/* Advances the clock and fires the timer at each time it is set to. */
static void pass(uint64_t ms)
{
	uint64_t until = now_ms + ms;

	while (timer.at <= until) {
		now_ms = timer.at;
		timer.at = UINT64_MAX;
		timer.cb(timer.timer);
		assert_int_not_equal(UINT64_MAX, timer.at);
	}
	now_ms = until;
}

struct bench {
	uv_loop_t loop;
	struct host *host;
	struct pubsub *p;
	bool closed;
	struct buf delivered;       /* "3 via 1:data;" */
	unsigned greeted;           /* number of calls of `greet` */
	const struct peerid *leave; /* disconnect this peer while its message is delivered */
};

static const struct peerid *id_of(unsigned peer)
{
	return &fixture_identity(peer)->id;
}

static void on_message(void *arg, const struct peerid *author, const struct peerid *from,
		       const uint8_t *p, size_t n)
{
	struct bench *b = arg;

	assert_int_equal(0, buf_printf(&b->delivered, "%u via %u:%.*s;", fixture_number(author),
				       fixture_number(from), (int)n, (const char *)p));
	if (b->leave)
		host_fake_down(b->host, b->leave);
}

static void on_greet(void *arg, const struct peerid *peer, struct buf *out)
{
	((struct bench *)arg)->greeted++;
}

static struct gossip_config config(void)
{
	return (struct gossip_config){
		.self = fixture_identity(0),
		.seqno = OUR_SEQNO,
		.heartbeat_ms = HEARTBEAT_MS,
		.d_factor = 4,
		.history_length = 6,
		.history_gossip = 2,
	};
}

static void start(struct bench *b)
{
	struct gossip_config cfg = config();
	struct gossip_topic metrics = { .name = METRICS, .message = on_message, .arg = b };
	struct gossip_topic heads = {
		.name = HEADS, .message = on_message, .greet = on_greet, .arg = b
	};

	*b = (struct bench){ .delivered = BUF_INIT(0) };
	now_ms = 1000;
	assert_int_equal(0, uv_loop_init(&b->loop));
	b->host = host_fake_new();
	assert_int_equal(0, pubsub_new(b->host, &b->loop, &cfg, &b->p, NULL));
	assert_int_equal(0, pubsub_subscribe(b->p, &metrics));
	assert_int_equal(0, pubsub_subscribe(b->p, &heads));
}

static void on_closed(void *arg)
{
	struct bench *b = arg;

	b->closed = true;
}

static void stop(struct bench *b)
{
	host_fake_close(b->host);
	pubsub_close(b->p, on_closed, b);
	assert_false(b->closed);
	uv_run(&b->loop, UV_RUN_DEFAULT);
	assert_true(b->closed);
	assert_int_equal(0, uv_loop_close(&b->loop));
	buf_deinit(&b->delivered);
}

static int read_frame(void *arg, const uint8_t *frame, size_t n)
{
	struct buf text = BUF_INIT(0);

	assert_int_equal(0, fixture_read(frame, n, &text));
	assert_int_equal(0, buf_printf(arg, "%s;", (char *)text.data));
	buf_deinit(&text);
	return 0;
}

/* Data written on our stream to the peer, without lengths. */
static const char *written(struct bench *b, unsigned peer)
{
	static struct buf text = BUF_INIT(0);
	struct frame_reader r;
	const uint8_t *p;
	size_t n;

	assert_non_null(host_fake_outbound(b->host, id_of(peer)));
	p = stream_fake_written(host_fake_outbound(b->host, id_of(peer)), &n);
	buf_reset(&text);
	frame_reader_init(&r, GOSSIP_RPC_MAX);
	assert_int_equal(0, frame_feed(&r, p, n, read_frame, &text, NULL));
	assert_int_equal(0, r.n_head); /* whole frames */
	frame_reader_clear(&r);
	assert_int_equal(0, buf_terminate(&text));
	return (char *)text.data;
}

static const char *delivered(struct bench *b)
{
	assert_int_equal(0, buf_terminate(&b->delivered));
	b->delivered.len = 0;
	return (char *)b->delivered.data;
}

/* Sends @text from the peer, in pieces of @step (0: all at once). */
static void say_steps(struct stream *s, const struct buf *frame, size_t step)
{
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, frame_write(frame->data, frame->len, &out));
	if (step == 0)
		step = out.len;
	for (size_t at = 0; at < out.len && stream_fake_state(s) == STREAM_OPEN; at += step)
		stream_fake_data(s, out.data + at, out.len - at < step ? out.len - at : step);
	buf_deinit(&out);
}

static void say(struct stream *s, const char *text)
{
	struct buf frame = BUF_INIT(0);

	fixture_write(text, &frame);
	say_steps(s, &frame, 0);
	buf_deinit(&frame);
}

static void say_message(struct stream *s, unsigned author, uint64_t seqno, const char *data)
{
	struct buf frame = BUF_INIT(0);

	fixture_message(author, seqno, METRICS, data, strlen(data), &frame);
	say_steps(s, &frame, 0);
	buf_deinit(&frame);
}

/* ---- our streams ---- */

#define BENCH_TEST(name) TEST_ON(name, struct bench, b, start(b), stop(b))

BENCH_TEST(a_peer_that_supports_gossip_is_opened_a_stream)
{
	host_fake_up(b->host, id_of(1), ALL, false);
	assert_string_equal(PUBSUB_PROTOCOL,
			    stream_fake_protocol(host_fake_outbound(b->host, id_of(1))));
	assert_string_equal(HELLO, written(b, 1));
	host_fake_up(b->host, id_of(2), "/ipfs/ping/1.0.0 " PUBSUB_PROTOCOL "-beta", false);
	host_fake_up(b->host, id_of(3), "", false);
	assert_int_equal(1, host_fake_opened(b->host));
}

BENCH_TEST(the_first_bytes_are_as_recorded)
{
	json_t *root = vectors_load("gossipsub.json"), *samples;
	uint8_t want[512];
	const uint8_t *p;
	size_t n, m;

	samples = vectors_array(root, "rpc_samples");
	host_fake_up(b->host, id_of(1), ALL, false);
	p = stream_fake_written(host_fake_outbound(b->host, id_of(1)), &n);
	m = vectors_hex(json_array_get(samples, 1), "framed_rpc", want, sizeof(want));
	m += vectors_hex(json_array_get(samples, 3), "framed_rpc", want + m, sizeof(want) - m);
	assert_int_equal(m, n);
	assert_memory_equal(want, p, n);
	json_decref(root);
}

BENCH_TEST(it_is_known_whom_we_dialled)
{
	host_fake_up(b->host, id_of(1), ALL, false);
	host_fake_up(b->host, id_of(2), ALL, true);
	assert_false(gossip_peer_find(pubsub_gossip(b->p), id_of(1))->outbound);
	assert_true(gossip_peer_find(pubsub_gossip(b->p), id_of(2))->outbound);
}

/* Checks that a stream with subscriptions and GRAFT is opened after a delay. */
static void assert_opens_again(struct bench *b, unsigned peer)
{
	assert_null(host_fake_outbound(b->host, id_of(peer)));
	pass(PUBSUB_REOPEN_MS);
	assert_string_equal(HELLO, written(b, peer));
}

BENCH_TEST(a_broken_stream_is_opened_again_after_a_while)
{
	pass(200); /* the first heartbeat is over */
	host_fake_up(b->host, id_of(1), ALL, false);
	stream_fake_end(host_fake_outbound(b->host, id_of(1)), -ECONNRESET);
	assert_int_equal(0, gossip_mesh(pubsub_gossip(b->p), METRICS));
	assert_opens_again(b, 1);
	stream_fake_end(host_fake_outbound(b->host, id_of(1)), -EPROTONOSUPPORT);
	assert_opens_again(b, 1);
	stream_fake_eof(host_fake_outbound(b->host, id_of(1)));
	assert_opens_again(b, 1);
}

BENCH_TEST(a_peer_is_greeted_whenever_our_stream_to_it_opens)
{
	pass(200);
	host_fake_up(b->host, id_of(1), "/ipfs/ping/1.0.0", false);
	host_fake_changed(b->host, id_of(1), ALL);
	assert_int_equal(0, b->greeted);
	say(host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL), "+" HEADS);
	assert_int_equal(1, b->greeted);
	/* The peer has reconnected before the old connection was known to be dead. */
	stream_fake_end(host_fake_outbound(b->host, id_of(1)), -ECONNRESET);
	assert_int_equal(1, b->greeted);
	pass(PUBSUB_REOPEN_MS);
	assert_int_equal(2, b->greeted);
	pubsub_leave(b->p, HEADS);
	host_fake_up(b->host, id_of(2), ALL, false);
	say(host_fake_inbound(b->host, id_of(2), PUBSUB_PROTOCOL), "+" HEADS);
	assert_int_equal(2, b->greeted);
}

BENCH_TEST(greetings_are_requested_with_a_new_stream)
{
	pass(200);
	host_fake_up(b->host, id_of(1), ALL, false);
	host_fake_up(b->host, id_of(2), "/ipfs/ping/1.0.0", false);
	assert_string_equal(HELLO, written(b, 1));
	assert_string_equal("", written(b, 1));
	pubsub_request_greetings(b->p);
	assert_string_equal(HELLO, written(b, 1));
	assert_null(host_fake_outbound(b->host, id_of(2)));
}

BENCH_TEST(what_cannot_be_opened_is_tried_again)
{
	host_fake_refuse(b->host, true);
	host_fake_up(b->host, id_of(1), ALL, false);
	pass(PUBSUB_REOPEN_MS);
	host_fake_refuse(b->host, false);
	assert_opens_again(b, 1);
}

BENCH_TEST(a_peer_that_says_what_it_speaks_now_is_opened_a_stream_at_once)
{
	struct stream *s;

	host_fake_up(b->host, id_of(1), "/ipfs/ping/1.0.0", false);
	assert_null(host_fake_outbound(b->host, id_of(1)));
	host_fake_changed(b->host, id_of(1), ALL);
	assert_string_equal(HELLO, written(b, 1));
	/* The existing stream stays. */
	s = host_fake_outbound(b->host, id_of(1));
	host_fake_changed(b->host, id_of(1), ALL);
	assert_ptr_equal(s, host_fake_outbound(b->host, id_of(1)));
	assert_int_equal(1, host_fake_opened(b->host));
	/* The stream is reopened without waiting for the retry. */
	for (int i = 0; i < 3; i++) {
		stream_fake_end(host_fake_outbound(b->host, id_of(1)), -ECONNRESET);
		host_fake_changed(b->host, id_of(1), ALL);
		assert_string_equal(HELLO, written(b, 1));
	}
	pass(20000);
	assert_int_equal(4, host_fake_opened(b->host));
}

BENCH_TEST(a_peer_that_is_gone_is_not_opened_a_stream)
{
	host_fake_up(b->host, id_of(1), ALL, false);
	host_fake_down(b->host, id_of(1));
	pass(60000);
	assert_int_equal(1, host_fake_opened(b->host));
	assert_int_equal(0, gossip_mesh(pubsub_gossip(b->p), METRICS));
	host_fake_up(b->host, id_of(1), ALL, false);
	assert_string_equal(HELLO, written(b, 1));
}

BENCH_TEST(a_full_queue_drops)
{
	static const char data[1000];
	struct stream *s;
	size_t reached;

	host_fake_up(b->host, id_of(1), ALL, false);
	s = host_fake_outbound(b->host, id_of(1));
	written(b, 1);
	stream_fake_queue(s, PUBSUB_QUEUE_MAX - 500);
	assert_int_equal(0, pubsub_publish(b->p, METRICS, data, sizeof(data), &reached));
	assert_int_equal(0, reached);
	assert_string_equal("", written(b, 1));
	assert_int_equal(0, pubsub_publish(b->p, METRICS, "b", 1, &reached));
	assert_int_equal(1, reached);
	assert_string_equal("msg 0.1001=b;", written(b, 1));
}

BENCH_TEST(a_frame_of_any_size_fits_into_an_empty_queue)
{
	static uint8_t data[GOSSIP_RPC_MAX];
	size_t most = sizeof(data), reached;

	host_fake_up(b->host, id_of(1), ALL, false);
	while (pubsub_publish(b->p, METRICS, data, most, &reached) == -EFBIG)
		most--;
	assert_int_equal(1, reached);
}

BENCH_TEST(heartbeats_are_held)
{
	host_fake_up(b->host, id_of(1), ALL, false);
	say(host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL),
	    "+" METRICS " prune " METRICS " 1");
	written(b, 1);
	pass(99);
	assert_int_equal(0, gossip_mesh(pubsub_gossip(b->p), METRICS));
	pass(2 * HEARTBEAT_MS);
	assert_string_equal("graft " METRICS ";", written(b, 1));
}

BENCH_TEST(what_comes_on_our_stream_means_nothing)
{
	struct buf frame = BUF_INIT(0);

	host_fake_up(b->host, id_of(1), ALL, false);
	fixture_message(3, 1, METRICS, "a", 1, &frame);
	say_steps(host_fake_outbound(b->host, id_of(1)), &frame, 0);
	assert_string_equal("", delivered(b));
	assert_string_equal(HELLO, written(b, 1));
	buf_deinit(&frame);
}

/* ---- the peers' streams ---- */

static void assert_nothing_written(struct stream *s)
{
	size_t n;

	stream_fake_written(s, &n);
	assert_int_equal(0, n);
}

BENCH_TEST(a_peer_is_read_however_its_frames_are_split)
{
	host_fake_up(b->host, id_of(1), ALL, false);
	for (unsigned i = 0; i < 2; i++) {
		struct stream *s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
		struct buf frame = BUF_INIT(0);

		fixture_message(3, i, METRICS, "a", 1, &frame);
		say_steps(s, &frame, i);
		assert_string_equal("3 via 1:a;", delivered(b));
		assert_nothing_written(s);
		buf_deinit(&frame);
	}
}

BENCH_TEST(a_peer_may_speak_before_it_is_known)
{
	struct stream *s;

	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	say(s, "+" METRICS);
	say_message(s, 3, 1, "a");
	assert_string_equal("3 via 1:a;", delivered(b));
	assert_int_equal(1, gossip_subscribers(pubsub_gossip(b->p), METRICS));
	host_fake_up(b->host, id_of(1), ALL, false);
	assert_string_equal("+" METRICS " +" HEADS ";graft " METRICS ";", written(b, 1));
}

BENCH_TEST(a_second_stream_takes_the_place_of_the_first)
{
	struct stream *first, *second;

	host_fake_up(b->host, id_of(1), ALL, false);
	first = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	say(first, "+" METRICS " +" HEADS);
	stream_fake_data(first, "\x05", 1); /* a frame without an end */
	second = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	assert_int_equal(STREAM_RESET, stream_fake_state(first));
	assert_int_equal(YAMUX_RESET_NONE, stream_fake_code(first));
	assert_int_equal(0, gossip_subscribers(pubsub_gossip(b->p), HEADS));
	say(second, "+" METRICS);
	assert_int_equal(1, gossip_subscribers(pubsub_gossip(b->p), METRICS));
	assert_int_equal(0, gossip_subscribers(pubsub_gossip(b->p), HEADS));
	assert_int_equal(STREAM_OPEN, stream_fake_state(second));
}

BENCH_TEST(a_stream_that_ends_takes_the_subscriptions_along)
{
	struct stream *s;

	host_fake_up(b->host, id_of(1), ALL, false);
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	say(s, "+" METRICS);
	stream_fake_end(s, -ECONNRESET);
	assert_int_equal(0, gossip_subscribers(pubsub_gossip(b->p), METRICS));
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	say(s, "+" METRICS);
	stream_fake_eof(s);
	assert_int_equal(STREAM_CLOSED, stream_fake_state(s));
	assert_int_equal(0, gossip_subscribers(pubsub_gossip(b->p), METRICS));
	assert_non_null(host_fake_outbound(b->host, id_of(1)));
}

/* Opens a new stream from the peer and sends @bytes. */
static struct stream *inbound_with(struct bench *b, unsigned peer, const char *bytes, size_t n)
{
	struct stream *s = host_fake_inbound(b->host, id_of(peer), PUBSUB_PROTOCOL);

	if (stream_fake_state(s) == STREAM_OPEN)
		stream_fake_data(s, bytes, n);
	return s;
}

BENCH_TEST(what_is_malformed_resets_that_stream_alone)
{
	static const struct {
		const char *bytes;
		size_t n;
	} cases[] = {
		{ "\x02\x12\x05", 3 }, /* a truncated message */
		{ "\x80\x00", 2 },     /* a length that is not minimal */
		{ "\x81\x80\x40", 3 }, /* of 1 MiB and a byte */
	};

	host_fake_up(b->host, id_of(1), ALL, false);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct stream *s = inbound_with(b, 1, cases[i].bytes, cases[i].n);

		assert_int_equal(STREAM_RESET, stream_fake_state(s));
		assert_int_equal(YAMUX_RESET_PROTOCOL, stream_fake_code(s));
		assert_non_null(host_fake_outbound(b->host, id_of(1)));
	}
	say_message(host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL), 3, 1, "a");
	assert_string_equal("3 via 1:a;", delivered(b));
	/* An incomplete frame of 1 MiB is allowed. */
	assert_int_equal(STREAM_OPEN, stream_fake_state(inbound_with(b, 1, "\x80\x80\x40", 3)));
}

/* The peer with the most incomplete data loses its stream, without being punished. */
TEST(frames_that_have_begun_are_limited)
{
	enum {
		GREEDY = 60,
		BEGUN = (1 << 20) - 1
	};
	struct stream *greedy[GREEDY], *modest, *s;
	uint8_t *p = calloc(1, BEGUN);
	unsigned gone = 0;
	struct bench b;

	assert_non_null(p);
	memcpy(p, "\x80\x80\x40", 3); /* a frame of 1 MiB */
	start(&b);
	modest = inbound_with(&b, GREEDY + 1, "\x05\x12", 2);
	for (unsigned i = 0; i < GREEDY; i++) {
		greedy[i] = s = host_fake_inbound(b.host, id_of(i + 1), PUBSUB_PROTOCOL);
		for (size_t at = 0; at < BEGUN && stream_fake_state(s) == STREAM_OPEN; at += 65536)
			stream_fake_data(s, p + at, BEGUN - at < 65536 ? BEGUN - at : 65536);
	}
	for (unsigned i = 0; i < GREEDY; i++)
		gone += stream_fake_state(greedy[i]) == STREAM_RESET &&
			stream_fake_code(greedy[i]) == YAMUX_RESET_LIMIT;
	/* The modest peer has sent only a little. */
	assert_int_equal(GREEDY - (PUBSUB_PARTIAL_MAX / (1 << 20) - 1), gone);
	assert_int_equal(STREAM_OPEN, stream_fake_state(modest));
	stream_fake_data(modest, "\x03\x00\x00\x00", 4); /* the malformed one */
	assert_int_equal(YAMUX_RESET_PROTOCOL, stream_fake_code(modest));
	/* Freed memory can be used again. */
	for (unsigned i = 0; i < GREEDY; i++)
		host_fake_up(b.host, id_of(i + 1), PUBSUB_PROTOCOL, false);
	for (unsigned i = 0; i < GREEDY; i++)
		host_fake_down(b.host, id_of(i + 1));
	s = host_fake_inbound(b.host, id_of(1), PUBSUB_PROTOCOL);
	stream_fake_data(s, p, BEGUN);
	assert_int_equal(STREAM_OPEN, stream_fake_state(s));
	say_message(host_fake_inbound(b.host, id_of(1), PUBSUB_PROTOCOL), 3, 1, "a");
	assert_string_equal("3 via 1:a;", delivered(&b));
	stop(&b);
	free(p);
}

BENCH_TEST(who_is_malformed_often_is_not_read_for_a_while)
{
	struct stream *s;

	host_fake_up(b->host, id_of(1), ALL, false);
	host_fake_up(b->host, id_of(2), ALL, false);
	for (int i = 0; i < PUBSUB_STRIKES_MAX; i++) {
		s = inbound_with(b, 1, "\x02\x12\x05", 3);
		assert_int_equal(YAMUX_RESET_PROTOCOL, stream_fake_code(s));
		pass(1000);
	}
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	assert_int_equal(YAMUX_RESET_LIMIT, stream_fake_code(s));
	/* Reconnecting does not end the ban. */
	host_fake_down(b->host, id_of(1));
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	assert_int_equal(YAMUX_RESET_LIMIT, stream_fake_code(s));
	/* Other peers are not affected. */
	say_message(host_fake_inbound(b->host, id_of(2), PUBSUB_PROTOCOL), 3, 1, "a");
	assert_string_equal("3 via 2:a;", delivered(b));
	pass(PUBSUB_STRIKES_MS - PUBSUB_STRIKES_MAX * 1000 - 1);
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	assert_int_equal(STREAM_RESET, stream_fake_state(s));
	pass(1);
	say_message(host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL), 3, 2, "a");
	assert_string_equal("3 via 1:a;", delivered(b));
}

BENCH_TEST(a_peer_may_go_away_while_its_message_is_delivered)
{
	struct buf two = BUF_INIT(0);
	struct stream *s;

	host_fake_up(b->host, id_of(1), ALL, false);
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	for (uint64_t i = 0; i < 2; i++) {
		struct buf frame = BUF_INIT(0);

		fixture_message(3, i, METRICS, "a", 1, &frame);
		assert_int_equal(0, frame_write(frame.data, frame.len, &two));
		buf_deinit(&frame);
	}
	b->leave = id_of(1);
	stream_fake_data(s, two.data, two.len);
	assert_string_equal("3 via 1:a;", delivered(b));
	/* The same with the second part of a frame that arrived in two pieces. */
	b->leave = NULL;
	s = host_fake_inbound(b->host, id_of(1), PUBSUB_PROTOCOL);
	stream_fake_data(s, two.data + two.len / 2, 10);
	b->leave = id_of(1);
	stream_fake_data(s, two.data + two.len / 2 + 10, two.len / 2 - 10);
	assert_string_equal("3 via 1:a;", delivered(b));
	buf_deinit(&two);
}

TEST(a_host_that_serves_no_more_is_an_error)
{
	struct gossip_config cfg = config();
	struct err e = { 0 };
	struct pubsub *p;
	struct host *h = host_fake_new();
	uv_loop_t loop;

	assert_int_equal(0, uv_loop_init(&loop));
	host_fake_refuse(h, true);
	assert_int_equal(-ENOSPC, pubsub_new(h, &loop, &cfg, &p, &e));
	assert_int_equal(-ENOSPC, e.code);
	cfg.d_factor = 0;
	assert_int_equal(-EINVAL, pubsub_new(h, &loop, &cfg, &p, &e));
	assert_int_equal(0, uv_loop_close(&loop));
	host_fake_close(h);
}

int main(void)
{
	log_init(LOG_LEVEL_ERROR, false);
	return unit_run(NULL, NULL);
}
