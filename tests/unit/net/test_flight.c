/* A sender that always has data, on a modelled line with an unlimited queue. */
#include "tests/lib/unit.h"

#include <sys/param.h>

#include "net/connection/flight.h"
#include "net/connection/yamux.h"

#define ROUND_TRIP_MAX_MS 1000
#define BYTES_PER_MS(kbit_per_s) ((kbit_per_s) / 8)

struct line {
	struct flight flight;
	uint64_t now_ms, round_trip_ms;
	uint32_t flying, queued, withheld;
	uint32_t returning[ROUND_TRIP_MAX_MS]; /* The credit that arrives in each ms. */
	uint32_t percent_used, worst_delay_ms; /* The results of the last run. */
};

static void run(struct line *line, uint32_t bytes_per_ms, uint32_t ms)
{
	uint64_t total = 0;

	line->worst_delay_ms = 0;
	for (uint32_t i = 0; i < ms; i++) {
		uint32_t *credit = &line->returning[++line->now_ms % line->round_trip_ms];
		uint32_t n;

		line->flying -= *credit;
		n = (uint32_t)flight_room(&line->flight, FLIGHT_WINDOW - line->flying,
					  line->now_ms);
		n = MIN(n, FLIGHT_WINDOW - line->flying);
		line->flying += n;
		flight_note_sent(&line->flight, n, FLIGHT_WINDOW - line->flying, line->now_ms);
		line->queued += n;
		line->worst_delay_ms = MAX(line->worst_delay_ms, line->queued / bytes_per_ms);
		n = MIN(line->queued, bytes_per_ms);
		total += n;
		line->queued -= n;
		line->withheld += n;
		*credit = line->withheld >= FLIGHT_STEP ? line->withheld : 0;
		line->withheld -= *credit;
	}
	line->percent_used = (uint32_t)(total * 100 / bytes_per_ms / ms);
}

TEST(a_tunnel_fills_a_line_and_delays_other_streams_by_less_than_a_second)
{
	static const uint32_t lines[][2] = {
		{ 256, 50 }, { 2000, 50 }, { 20000, 50 }, { 100000, 50 }, { 5000, 600 }
	};

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		struct line line = { .round_trip_ms = lines[i][1] };

		run(&line, BYTES_PER_MS(lines[i][0]), 60000);
		assert_in_range(line.percent_used, 90, 100);
		assert_in_range(line.worst_delay_ms, 0, 900);
	}
}

TEST(a_tunnel_follows_a_line_whose_speed_changes)
{
	struct line line = { .round_trip_ms = 50 };

	run(&line, BYTES_PER_MS(20000), 5000);
	run(&line, BYTES_PER_MS(2000), 10000);
	run(&line, BYTES_PER_MS(2000), 5000);
	assert_in_range(line.worst_delay_ms, 0, 2 * FLIGHT_DELAY_MS);
	run(&line, BYTES_PER_MS(20000), 5000);
	assert_in_range(line.percent_used, 90, 100);
}

TEST(a_tunnel_follows_a_line_whose_round_trip_grows)
{
	struct line line = { .round_trip_ms = 20 };

	run(&line, BYTES_PER_MS(5000), 5000);
	line.round_trip_ms = 400;
	run(&line, BYTES_PER_MS(5000), 20000);
	run(&line, BYTES_PER_MS(5000), 10000);
	assert_in_range(line.percent_used, 90, 100);
}

TEST(a_receiver_that_has_not_widened_its_window_gets_all_of_it)
{
	struct flight flight = { 0 };

	assert_int_equal(YAMUX_WINDOW, flight_room(&flight, YAMUX_WINDOW, 1));
}
