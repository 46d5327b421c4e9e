/* Tests which sessions a host reports while connections come, go and fall silent. */
#include "tests/lib/unit.h"

#include "tests/unit/net/host_fixture.h"

static uint64_t answer; /* 0 until host_session has called back */

static void note_answer(void *arg, uint64_t session)
{
	assert_int_equal(0, answer);
	answer = session;
}

/* Returns the session of the first host, or 0 if the host waits for a round trip. */
static uint64_t ask(struct hosts *f, bool proves)
{
	answer = 0;
	host_session(f->a->h, proves, note_answer, NULL);
	return answer;
}

static uint64_t prove(struct hosts *f)
{
	assert_int_equal(0, ask(f, true));
	until(f, answer != 0);
	return answer;
}

HOSTS_TEST(a_session_lasts_as_long_as_the_oldest_connection)
{
	uint64_t first, second;

	node_join(f->b, f->a);
	hosts_time(f, 10);
	node_start(f->c);
	node_join(f->c, f->a);
	first = ask(f, false);
	for (int i = 0; i < 2 * PING_ACCEPTED_MAX; i++)
		assert_int_equal(first, prove(f));
	node_stop(f->b);
	until(f, f->a->downs == 1);
	second = ask(f, true);
	assert_true(second > first);
	assert_int_equal(second, prove(f));
}

HOSTS_TEST(a_session_without_a_connection_waits_for_nothing_and_ends_with_the_first_one)
{
	const uint64_t offline = ask(f, true);

	assert_int_not_equal(0, offline);
	assert_int_equal(offline, ask(f, true));
	node_join(f->b, f->a);
	node_stop(f->b);
	until(f, f->a->downs == 1);
	assert_true(ask(f, true) > offline);
}

static struct talk pings[2];
static size_t n_pings;

static void keep_silent(void *arg, struct stream *stream)
{
	struct talk *ping = &pings[n_pings++];

	*ping = (struct talk){ .s = stream };
	stream_own(stream, &talk_ops, ping);
}

static void connect_silent_peer(struct hosts *f, struct stranger *silent)
{
	n_pings = 0;
	stranger_start(f, silent);
	stranger_offer(silent, PING_PROTOCOL, keep_silent, NULL);
	stranger_dial(silent, f->a);
	until(f, host_is_connected(f->a->h, &silent->id.id));
}

HOSTS_TEST(a_silent_connection_ends_one_session_and_delays_one_caller)
{
	struct stranger silent;
	uint64_t first, second;

	connect_silent_peer(f, &silent);
	first = ask(f, false);
	assert_int_equal(0, ask(f, true));
	until(f, n_pings == 1);
	hosts_time(f, HOST_ROUND_TRIP_MS);
	until(f, answer != 0);
	second = answer;
	assert_true(second > first);
	assert_int_equal(second, ask(f, true));

	until(f, n_pings == 2 && pings[1].n == PING_BYTES);
	assert_int_equal(0, stream_write(pings[1].s, pings[1].got, PING_BYTES));
	until(f, ask(f, false) > second);
	stranger_stop(&silent);
}

HOSTS_TEST(a_peer_that_refuses_pings_proves_a_session_too)
{
	struct stranger refusing;
	uint64_t session;

	stranger_start(f, &refusing);
	stranger_offer(&refusing, test_protocol[0], keep_silent, NULL);
	stranger_dial(&refusing, f->a);
	until(f, host_is_connected(f->a->h, &refusing.id.id));
	session = ask(f, false);
	assert_int_equal(session, prove(f));
	stranger_stop(&refusing);
}

HOSTS_TEST(closing_the_host_answers_a_caller_that_waits)
{
	struct stranger silent;
	uint64_t session;

	connect_silent_peer(f, &silent);
	session = ask(f, false);
	assert_int_equal(0, ask(f, true));
	node_stop(f->a);
	assert_true(answer > session);
	stranger_stop(&silent);
}
