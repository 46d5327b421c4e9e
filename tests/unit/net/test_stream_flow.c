#include "tests/lib/unit.h"

#include "tests/unit/net/conn_fixture.h"

#define TOKENS (20 + 9) /* sent by the opener: bytes of the first window */
#define MUCH (10u << 20)

static void open_pair(struct net *n, struct chan *ch)
{
	size_t before = n->a.n_chans;

	chan_open(ch, n->b.conn, false);
	until(n, ch->agreed && n->a.n_chans == before + 1);
	ch->bulk = n->a.chans[before].bulk = true;
}

NET_TEST(ten_megabytes_go_both_ways_at_once)
{
	struct chan ch = { 0 }, *peer = &n->a.chans[0];

	net_connect(n);
	open_pair(n, &ch);
	chan_send_on(&ch, MUCH);
	chan_send_on(peer, MUCH);
	assert_true(ch.to_send > 0 && peer->to_send > 0); /* more than fits into the queue */
	until(n, ch.n_got == MUCH && peer->n_got == MUCH);
	assert_true(ch.drained > 0 && peer->drained > 0);
	assert_int_equal(0, stream_queued(ch.s));
	assert_true(conn_bytes_out(n->b.conn) > MUCH);
	assert_true(conn_bytes_in(n->b.conn) > MUCH);
	assert_true(conn_bytes_in(n->b.conn) < MUCH + MUCH / 100);
	chan_close(&ch);
	chan_close(peer);
	until(n, conn_streams(n->a.conn) == 0 && conn_streams(n->b.conn) == 0);
}

#define SOME 20

NET_TEST(many_streams_share_a_connection)
{
	struct chan chans[SOME] = { 0 };

	net_connect(n);
	for (size_t i = 0; i < SOME; i++)
		open_pair(n, &chans[i]);
	for (size_t i = 0; i < SOME; i++) {
		chan_send_on(&chans[i], MUCH / SOME);
		chan_send_on(&n->a.chans[i], MUCH / SOME);
	}
	for (size_t i = 0; i < SOME; i++)
		until(n, chans[i].n_got == MUCH / SOME && n->a.chans[i].n_got == MUCH / SOME);
	net_close(n);
}

NET_TEST(a_held_stream_gives_no_credit_and_stops_no_other)
{
	struct chan ch = { 0 }, other = { 0 }, *peer = &n->a.chans[0];

	net_connect(n);
	open_pair(n, &ch);
	open_pair(n, &other);
	stream_hold(peer->s);
	chan_send_on(&ch, 3 * YAMUX_WINDOW);
	chan_send_on(&other, MUCH);
	until(n, n->a.chans[1].n_got == MUCH);
	assert_int_equal(YAMUX_WINDOW - TOKENS, peer->n_got);
	assert_int_equal(2 * YAMUX_WINDOW + TOKENS, stream_queued(ch.s));
	stream_unhold(peer->s);
	until(n, peer->n_got == 3 * YAMUX_WINDOW);
	net_close(n);
}

NET_TEST(a_widened_stream_receives_its_whole_window_without_further_credit)
{
	struct chan ch = { 0 }, *peer = &n->a.chans[0];

	net_connect(n);
	open_pair(n, &ch);
	stream_hold(peer->s);
	stream_widen(peer->s, 4 * YAMUX_WINDOW);
	chan_send_on(&ch, 5 * YAMUX_WINDOW);
	until(n, peer->n_got == 4 * YAMUX_WINDOW - TOKENS);
	assert_int_equal(YAMUX_WINDOW + TOKENS, stream_queued(ch.s));
	stream_unhold(peer->s);
	until(n, peer->n_got == 5 * YAMUX_WINDOW);
	net_close(n);
}

static void hold_at_once(struct chan *ch, const uint8_t *p, size_t n)
{
	stream_hold(ch->s);
}

NET_TEST(bytes_are_held_that_came_with_the_decision)
{
	struct chan ch = { 0 }, *peer = &n->a.chans[0];

	net_connect(n);
	open_pair(n, &ch);
	peer->on_data = hold_at_once;
	chan_send_on(&ch, 3 * YAMUX_WINDOW);
	until(n, peer->n_got == YAMUX_WINDOW - TOKENS);
	net_turns(n, 20);
	assert_int_equal(YAMUX_WINDOW - TOKENS, peer->n_got);
	stream_unhold(peer->s);
	until(n, peer->n_got == 2 * YAMUX_WINDOW - TOKENS);
	stream_reset(peer->s, YAMUX_RESET_NONE); /* the stream is held */
	until(n, ch.ended);
}

/* ---- the queue ---- */

static uint8_t zeros[STREAM_QUEUE_MAX + 1];

NET_TEST(a_full_queue_refuses_and_tells_when_half_is_free)
{
	struct chan ch = { 0 }, *peer = &n->a.chans[0];

	net_connect(n);
	open_pair(n, &ch);
	peer->bulk = false; /* the zeros differ from chan_byte */
	stream_hold(peer->s);
	assert_int_equal(-EFBIG, stream_write(ch.s, zeros, sizeof(zeros)));
	assert_int_equal(0, stream_write(ch.s, zeros, STREAM_QUEUE_MAX));
	until(n, stream_queued(ch.s) == STREAM_QUEUE_MAX - YAMUX_WINDOW + TOKENS);
	assert_int_equal(0, stream_write(ch.s, zeros, YAMUX_WINDOW - TOKENS));
	assert_int_equal(STREAM_QUEUE_MAX, stream_queued(ch.s));
	assert_int_equal(-EAGAIN, stream_write(ch.s, zeros, 1));
	assert_int_equal(-EAGAIN, stream_write(ch.s, zeros, 1));
	assert_int_equal(0, stream_write(ch.s, zeros, 0));
	net_turns(n, 20);
	assert_int_equal(0, ch.drained);
	stream_unhold(peer->s);
	until(n, ch.drained == 1);
	assert_true(stream_queued(ch.s) > 0);
	until(n, peer->n_got == STREAM_QUEUE_MAX + YAMUX_WINDOW - TOKENS);
	net_turns(n, 5);
	assert_int_equal(1, ch.drained);
	stream_reset(ch.s, YAMUX_RESET_NONE);
}

#define FULL (STREAM_QUEUE_TOTAL_MAX / STREAM_QUEUE_MAX)

NET_TEST(all_queues_have_a_limit_together)
{
	struct chan chans[FULL + 2] = { 0 };
	struct chan *more = &chans[FULL], *last = &chans[FULL + 1];

	net_connect(n);
	for (size_t i = 0; i < FULL + 2; i++) {
		open_pair(n, &chans[i]);
		n->a.chans[i].bulk = false;
		stream_hold(n->a.chans[i].s);
	}
	for (size_t i = 0; i < FULL; i++) {
		assert_int_equal(0, stream_write(chans[i].s, zeros, STREAM_QUEUE_MAX));
		until(n, stream_queued(chans[i].s) == STREAM_QUEUE_MAX - YAMUX_WINDOW + TOKENS);
		assert_int_equal(0, stream_write(chans[i].s, zeros, YAMUX_WINDOW - TOKENS));
		assert_int_equal(STREAM_QUEUE_MAX, stream_queued(chans[i].s));
	}
	/* A stream with little data is not blocked by others. */
	assert_int_equal(0, stream_write(more->s, zeros, STREAM_QUEUE_SMALL));
	assert_int_equal(-EAGAIN, stream_write(more->s, zeros, YAMUX_WINDOW));
	assert_int_equal(-EAGAIN, stream_write(last->s, zeros, STREAM_QUEUE_SMALL + 1));
	stream_reset(last->s, YAMUX_RESET_NONE); /* the stream no longer waits for room */
	net_turns(n, 20);
	assert_int_equal(0, more->drained);
	stream_reset(chans[0].s, YAMUX_RESET_NONE);
	assert_int_equal(0, more->drained); /* not before stream_write returns */
	until(n, more->drained == 1);
	assert_int_equal(0, stream_write(more->s, zeros, STREAM_QUEUE_MAX));
	net_close(n);
	assert_int_equal(-ECANCELED, more->ended);

	/* All queues are empty again. */
	n->a.opened = n->b.opened = 0;
	net_connect(n);
	memset(more, 0, sizeof(*more));
	chan_open(more, n->b.conn, false);
	assert_int_equal(0, stream_write(more->s, zeros, STREAM_QUEUE_MAX));
	net_close(n);
}

static void fill(struct net *n, struct chan *ch)
{
	struct chan *peer = &n->a.chans[n->a.n_chans];

	open_pair(n, ch);
	peer->bulk = false;
	stream_hold(peer->s);
	assert_int_equal(0, stream_write(ch->s, zeros, STREAM_QUEUE_MAX));
	until(n, stream_queued(ch->s) == STREAM_QUEUE_MAX - YAMUX_WINDOW + TOKENS);
	assert_int_equal(0, stream_write(ch->s, zeros, YAMUX_WINDOW - TOKENS));
}

/* The queues are full, and a write of @other was rejected. */
static void crowd(struct net *n, struct chan chans[FULL], struct chan *other)
{
	net_connect(n);
	for (size_t i = 0; i < FULL; i++)
		fill(n, &chans[i]);
	net_time(n, STREAM_STUCK_MS); /* no stream is reset */
	net_turns(n, 20);
	open_pair(n, other);
	n->a.chans[FULL].bulk = false;
	assert_int_equal(-EAGAIN, stream_write(other->s, zeros, STREAM_QUEUE_MAX));
}

static int count_ended(const struct chan chans[FULL])
{
	int ended = 0;

	for (size_t i = 0; i < FULL; i++)
		ended += chans[i].ended == -ETIMEDOUT;
	return ended;
}

NET_TEST(who_takes_nothing_is_given_up_when_there_is_no_room_for_others)
{
	struct chan chans[FULL] = { 0 }, other = { 0 };

	crowd(n, chans, &other);
	net_time(n, STREAM_STUCK_MS);
	until(n, other.drained == 1);
	assert_int_equal(1, count_ended(chans)); /* one reset frees enough */
	assert_int_equal(0, stream_write(other.s, zeros, STREAM_QUEUE_MAX));
	net_close(n);
}

NET_TEST(nobody_is_given_up_when_there_is_room_again)
{
	struct chan chans[FULL] = { 0 }, other = { 0 };

	crowd(n, chans, &other);
	stream_unhold(n->a.chans[0].s);
	until(n, other.drained == 1);
	net_time(n, STREAM_STUCK_MS);
	net_turns(n, 20);
	assert_int_equal(0, count_ended(chans));
	net_close(n);
}

/* ---- numbers of streams ---- */

NET_TEST(no_more_streams_are_opened_than_a_peer_takes)
{
	static struct chan chans[STREAM_OPENED_MAX], more;

	memset(chans, 0, sizeof(chans));
	memset(&more, 0, sizeof(more));
	net_connect(n);
	for (size_t i = 0; i < STREAM_OPENED_MAX; i++)
		chan_open(&chans[i], n->b.conn, false);
	assert_int_equal(
	    -EMFILE, stream_open(n->b.conn, chan_protocol, 1, false, &chan_ops, &more, &more.s));
	until(n, n->a.n_chans == STREAM_OPENED_MAX);
	assert_int_equal(STREAM_OPENED_MAX, conn_streams(n->b.conn));
	/* The limits of the other side are separate. */
	chan_open(&more, n->a.conn, false);
	until(n, more.agreed);
	stream_reset(more.s, YAMUX_RESET_NONE);
	stream_reset(chans[7].s, YAMUX_RESET_NONE);
	memset(&more, 0, sizeof(more));
	chan_open(&more, n->b.conn, false);
	until(n, more.agreed);
	assert_int_equal(0, chans[0].ended);
}

NET_TEST(a_peer_that_opens_more_is_refused_the_surplus)
{
	net_connect(n);
	for (uint32_t i = 0; i < 300; i++) {
		struct yamux_frame f = { .type = YAMUX_WINDOW_UPDATE, .flags = YAMUX_SYN };

		f.id = 1001 + 2 * i;
		conn_inject(n->b.conn, &f, NULL, 0);
	}
	until(n, conn_streams(n->a.conn) == YAMUX_INBOUND_MAX);
	net_turns(n, 20);
	assert_int_equal(YAMUX_INBOUND_MAX, conn_streams(n->a.conn));
	/* They have no owner, and end by themselves. */
	net_time(n, STREAM_NEGOTIATE_MS);
	until(n, conn_streams(n->a.conn) == 0);
	assert_true(conn_is_open(n->a.conn) && conn_is_open(n->b.conn));
	assert_int_equal(0, n->a.n_chans);
}
