/*
 * Durations in Go's format: "1h2m3.5s", "200ms", "0s". Pure functions.
 * Source: Go's time.ParseDuration and Duration.String.
 */
#pragma once

#include <stdint.h>

#define DURATION_TEXT_MAX 32 /* buffer size for any formatted duration */

#define DURATION_MS INT64_C(1000000)    /* nanoseconds in a millisecond */
#define DURATION_S (1000 * DURATION_MS) /* nanoseconds in a second */

/* Parses a duration such as "1h30m" into nanoseconds. Returns 0, or -EINVAL if the text is not in
 * Go's format or the result does not fit into int64_t. */
int duration_parse(const char *text, int64_t *ret_ns);

/* Writes a duration of @ns nanoseconds as Go does, such as "1h30m0s", with a terminating zero. */
void duration_format(int64_t ns, char out[DURATION_TEXT_MAX]);

/* Converts nanoseconds to milliseconds. Rounds away from zero, so that only 0 becomes 0. */
int64_t duration_ms(int64_t ns);
