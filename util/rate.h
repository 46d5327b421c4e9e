/*
 * A rate limiter (token bucket) for actions that peers or users can trigger, such as log lines. It
 * allows a burst, then one action per interval. One thread at a time may use a limiter.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct is a limiter whose whole burst is available. */
struct rate {
	uint64_t full_ms; /* the time at which the whole burst is available again */
};

/*
 * If an action is allowed now, counts it and returns true. Otherwise returns false and changes
 * nothing. The limiter allows @burst actions at once, then one per @every_ms. @now_ms may come from
 * any monotonic clock.
 */
bool rate_take(struct rate *rate, unsigned burst, uint64_t every_ms, uint64_t now_ms);

/*
 * Undoes the last successful rate_take, so that its action does not count towards the limit. Pass
 * the same @every_ms as to rate_take.
 */
void rate_return(struct rate *rate, uint64_t every_ms);
