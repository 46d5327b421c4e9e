/*
 * Exponential backoff: a pause that doubles after each failure, up to a limit. Times are
 * milliseconds of any monotonic clock. The functions change only their arguments.
 */
#pragma once

#include <stdint.h>

/* Returns the length of the pause that follows one of @last_ms: @first_ms if @last_ms is 0, and
 * otherwise twice @last_ms. The result is at most @max_ms. */
static inline int64_t backoff_next_ms(int64_t last_ms, int64_t first_ms, int64_t max_ms)
{
	const int64_t next_ms = last_ms > 0 ? 2 * last_ms : first_ms;

	return next_ms < max_ms ? next_ms : max_ms;
}

/* The end and the length of the last pause. Zero the struct to end the pause and start again. */
struct backoff {
	int64_t until_ms, length_ms;
};

/* Begins the next pause at @now_ms, with the length that backoff_next_ms returns. */
static inline void backoff_extend(struct backoff *backoff, int64_t now_ms, int64_t first_ms,
				  int64_t max_ms)
{
	backoff->length_ms = backoff_next_ms(backoff->length_ms, first_ms, max_ms);
	backoff->until_ms = now_ms + backoff->length_ms;
}
