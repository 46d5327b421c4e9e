#include "tests/lib/unit.h"

#include "ipfs/walk/window.h"

#define BLOCK ((uint64_t)256 << 10)
#define QUEUE_MAX 128
#define ROUND_TRIP_US 40000

/* A model of a link: the other node sends the requested blocks one after the other. */
struct link {
	struct window window;
	int64_t mbit_per_s;
	int64_t now_us;
	int64_t idle_us; /* the time at which the last requested block arrives */
	struct {
		int64_t asked_us, arrives_us;
	} queue[QUEUE_MAX];
	size_t first, end;
};

struct transfer {
	int64_t percent;         /* the use of the link */
	int64_t longest_wait_ms; /* how long a small block waits in the worst case */
};

/* Requests blocks for @seconds, as fast as the window allows. */
static struct transfer transfer(struct link *link, int64_t seconds)
{
	const int64_t block_us = (int64_t)BLOCK * 8 / link->mbit_per_s, began_us = link->now_us;
	int64_t busy_us = 0, longest_us = 0;

	while (link->now_us < began_us + seconds * 1000000) {
		for (; !window_is_full(&link->window); link->end++) {
			if (link->idle_us < link->now_us + ROUND_TRIP_US)
				link->idle_us = link->now_us + ROUND_TRIP_US;
			link->idle_us += block_us;
			link->queue[link->end % QUEUE_MAX].asked_us = link->now_us;
			link->queue[link->end % QUEUE_MAX].arrives_us = link->idle_us;
			window_add(&link->window, BLOCK);
		}
		assert_in_range(link->end - link->first, 1, WINDOW_MAX / BLOCK);
		if (link->idle_us - link->now_us > longest_us)
			longest_us = link->idle_us - link->now_us;
		link->now_us = link->queue[link->first % QUEUE_MAX].arrives_us;
		window_remove(&link->window, BLOCK);
		window_note_arrival(
		    &link->window, BLOCK,
		    (link->now_us - link->queue[link->first++ % QUEUE_MAX].asked_us) / 1000);
		busy_us += block_us;
	}
	return (struct transfer){ 100 * busy_us / (link->now_us - began_us), longest_us / 1000 };
}

static struct link link_of(int64_t mbit_per_s)
{
	struct link link = { .mbit_per_s = mbit_per_s };

	window_init(&link.window);
	return link;
}

/* Returns how many blocks of @size fit into a copy of an empty window. */
static unsigned room_of(struct window window, uint64_t size)
{
	unsigned n = 0;

	for (; !window_is_full(&window); n++)
		window_add(&window, size);
	return n;
}

TEST(on_a_slow_link_a_small_block_waits_less_than_two_seconds)
{
	struct link link = link_of(5);
	const struct transfer result = transfer(&link, 300);

	assert_in_range(result.longest_wait_ms, 0, 1999);
	assert_in_range(result.percent, 95, 100);
}

TEST(a_fast_link_is_filled)
{
	for (int64_t mbit_per_s = 150; mbit_per_s <= 1200; mbit_per_s *= 8) {
		struct link link = link_of(mbit_per_s);
		const struct transfer result = transfer(&link, 5);

		assert_in_range(result.percent, 95, 100);
		assert_in_range(result.longest_wait_ms, 0, 999);
	}
}

TEST(the_window_follows_a_link_whose_speed_changes)
{
	struct link link = link_of(150);

	transfer(&link, 10);
	link.mbit_per_s = 5;
	transfer(&link, 60);
	assert_in_range(transfer(&link, 60).longest_wait_ms, 0, 1999);
	link.mbit_per_s = 150;
	transfer(&link, 2);
	assert_in_range(transfer(&link, 5).percent, 95, 100);
}

TEST(a_window_that_was_not_full_does_not_grow)
{
	struct window window;

	window_init(&window);
	for (unsigned i = 0; i < 100; i++)
		window_note_arrival(&window, BLOCK, 1);
	assert_int_equal(2, room_of(window, BLOCK));
}

TEST(timeouts_shrink_the_window_to_two_blocks)
{
	struct link link = link_of(1000);
	struct window window;

	transfer(&link, 2);
	window = link.window;
	for (size_t i = link.first; i < link.end; i++)
		window_remove(&window, BLOCK);
	window_note_timeout(&window);
	assert_int_equal(WINDOW_MAX / 2 / BLOCK, room_of(window, BLOCK));
	for (unsigned i = 0; i < 10; i++)
		window_note_timeout(&window);
	assert_int_equal(2, room_of(window, BLOCK));
	assert_int_equal(2, room_of(window, 0));
	assert_int_equal(2, room_of(window, UINT64_MAX));
	assert_int_equal(128, room_of(window, 1));
}

TEST(a_timeout_doubles_with_each_request_and_follows_the_recent_blocks)
{
	struct window window;

	window_init(&window);
	assert_int_equal(5000, window_timeout_ms(&window, 0));
	assert_int_equal(20000, window_timeout_ms(&window, 2));
	assert_int_equal(5000 << 10, window_timeout_ms(&window, 1000));
	window_note_arrival(&window, BLOCK, 4000);
	assert_int_equal(16000, window_timeout_ms(&window, 0));
	for (unsigned i = 0; i < 100; i++)
		window_note_arrival(&window, BLOCK, 50);
	assert_int_equal(5000, window_timeout_ms(&window, 0));
}

TEST(a_repeated_request_lasts_as_long_as_the_slowest_recent_block)
{
	struct window window;

	window_init(&window);
	assert_int_equal(500, window_retry_ms(&window));
	window_note_arrival(&window, BLOCK, 400);
	assert_int_equal(500, window_retry_ms(&window));
	window_note_arrival(&window, BLOCK, 2000);
	assert_int_equal(2000, window_retry_ms(&window));
}
