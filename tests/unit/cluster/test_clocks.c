#include "tests/lib/unit.h"

#include <string.h>

#include "cluster/members/clocks.h"
#include "util/clock.h"

#define NOW (1700000000 * NS_PER_S)
#define HOUR 3600

static struct clocks clocks;
static int64_t boot_ms;

static int setup(void **state)
{
	boot_ms = 5000000;
	return 0;
}

static int teardown(void **state)
{
	clocks_clear(&clocks);
	return 0;
}

/* Records a ping of peer @i, whose clock is @ahead seconds ahead of the true time, when it is about
 * to expire. */
static void hear(unsigned i, int64_t ahead)
{
	struct peerid peer = { .len = 2, .bytes = { (uint8_t)(i >> 8), (uint8_t)i } };
	int64_t then = NOW + boot_ms * NS_PER_MS + ahead * NS_PER_S;

	clocks_heard(&clocks, &peer, then, boot_ms);
}

/* Returns the cluster time that a peer whose own clock is @own seconds ahead calculates,
 * relative to the true time. */
static int64_t time_is(int64_t own)
{
	int64_t wall = NOW + boot_ms * NS_PER_MS + own * NS_PER_S;

	return own - clocks_ahead_ns(&clocks, wall, boot_ms) / NS_PER_S;
}

TEST_WITH(a_peer_that_hears_nobody_has_its_own_clock_alone, setup, teardown)
{
	assert_int_equal(0, clocks_ahead_ns(&clocks, NOW, boot_ms));
	assert_true(clocks_silent_ms(&clocks, boot_ms) == INT64_MAX);
}

TEST_WITH(the_silence_lasts_until_any_member_is_heard, setup, teardown)
{
	hear(1, 0);
	boot_ms += 5000;
	hear(2, 0);
	boot_ms += 3000;
	assert_int_equal(3000, clocks_silent_ms(&clocks, boot_ms));
}

TEST_WITH(of_two_clocks_the_one_that_is_behind_counts, setup, teardown)
{
	hear(1, 0);
	assert_int_equal(0, time_is(0));
	assert_int_equal(0, time_is(400));
	assert_int_equal(-HOUR, time_is(-HOUR));
	hear(1, 400);
	assert_int_equal(0, time_is(0));
}

TEST_WITH(of_more_clocks_the_middle_one_counts, setup, teardown)
{
	hear(1, 0);
	hear(2, -HOUR);
	assert_int_equal(0, time_is(0));
	assert_int_equal(0, time_is(HOUR));
	hear(3, HOUR);
	assert_int_equal(0, time_is(0));
	assert_int_equal(0, time_is(2 * HOUR));
	hear(4, HOUR); /* as many clocks are right as wrong */
	assert_int_equal(0, time_is(0));
}

TEST_WITH(a_small_difference_counts_for_nothing, setup, teardown)
{
	hear(1, 0);
	assert_int_equal(9, time_is(9));
	assert_int_equal(0, time_is(11));
}

/* A member that is down: the others pass on its last ping until it expires. */
TEST_WITH(a_ping_that_was_delayed_says_nothing_against_a_clock, setup, teardown)
{
	const struct peerid dead = { .len = 1 };
	int64_t lifetime = 30 * NS_PER_S, sent = NOW + boot_ms * NS_PER_MS;

	boot_ms += 29 * 1000;
	clocks_heard(&clocks, &dead, sent + lifetime, boot_ms);
	assert_int_equal(0, time_is(0));
}

/* The clock was corrected, or had been right until then. */
TEST_WITH(a_clock_that_jumps_is_noticed_before_another_ping_comes, setup, teardown)
{
	hear(1, 0);
	assert_int_equal(0, time_is(0));
	boot_ms += 1000;
	assert_int_equal(0, time_is(10 * 365 * 24 * HOUR));
}

TEST_WITH(the_same_ping_again_is_no_later_one, setup, teardown)
{
	struct peerid peer = { .len = 1 };

	clocks_heard(&clocks, &peer, NOW, 0);
	boot_ms = 600 * 1000;
	clocks_heard(&clocks, &peer, NOW, boot_ms);
	assert_int_equal(0, clocks.v[0].heard_ms);
}

/* The peer has left: its clock may have been wrong, and is not corrected any more. */
TEST_WITH(a_member_that_is_gone_holds_nothing_back_for_ever, setup, teardown)
{
	hear(1, -HOUR);
	boot_ms += 23 * HOUR * 1000;
	assert_int_equal(-HOUR, time_is(0));
	boot_ms += HOUR * 1000;
	assert_int_equal(0, time_is(0));
}

TEST_WITH(the_room_is_for_those_heard_last, setup, teardown)
{
	struct peerid peer = { .len = 1 };

	for (unsigned i = 0; i < CLOCKS_MAX + 10; i++, boot_ms++)
		hear(i, 0);
	assert_int_equal(CLOCKS_MAX, clocks.n);
	clocks_heard(&clocks, &peer, INT64_MIN, boot_ms); /* another peer can send any time */
	clocks_heard(&clocks, &peer, INT64_MAX, boot_ms);
	assert_int_equal(CLOCKS_MAX, clocks.n);
	assert_int_equal(0, time_is(0));
}

/* By how many seconds a peer whose own clock is @own seconds ahead has to correct it. */
static int64_t correction(int64_t own)
{
	const int64_t wall = NOW + boot_ms * NS_PER_MS + own * NS_PER_S;

	return clocks_late_median_ns(&clocks, wall, boot_ms, 0) / NS_PER_S;
}

TEST_WITH(versions_are_dated_by_the_later_of_two_clocks_and_by_the_median_of_more, setup, teardown)
{
	hear(1, 0);
	assert_int_equal(0, correction(0));
	assert_int_equal(0, correction(HOUR));
	assert_int_equal(HOUR, correction(-HOUR));
	hear(2, 0);
	assert_int_equal(-HOUR, correction(HOUR));
	hear(3, 5 * HOUR);
	assert_int_equal(0, correction(0));
}

static bool is_confirmed(int64_t own)
{
	return clocks_confirm(&clocks, NOW + boot_ms * NS_PER_MS + own * NS_PER_S, boot_ms, 30000,
			      300000);
}

TEST_WITH(a_date_is_confirmed_by_half_of_the_valid_pings_and_at_least_one, setup, teardown)
{
	assert_false(is_confirmed(0));
	hear(1, 0);
	assert_true(is_confirmed(0));
	assert_false(is_confirmed(HOUR));
	assert_false(is_confirmed(-HOUR));
	hear(2, HOUR);
	assert_true(is_confirmed(0));
	hear(3, 0);
	assert_false(is_confirmed(HOUR));
	boot_ms += 30001;
	assert_false(is_confirmed(0));
}
