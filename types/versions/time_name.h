/*
 * Times as file names, such as 2026-12-24T09-30-00Z. They have no colons, which some file systems
 * and programs refuse. Pure functions; times are Unix times in milliseconds.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define TIME_NAME_MAX sizeof("2026-12-24T09-30-00.123Z") /* includes the terminating zero */

/* Writes the name of a time in UTC. Milliseconds are written only if they are not zero. Returns 0,
 * or -ERANGE if the time is outside the years 1 to 9999. */
int time_name_format(int64_t time_ms, char out[TIME_NAME_MAX]);

/*
 * Parses the @n bytes at @text, which are a date, perhaps followed by a time and a zone:
 * - The date is YYYY-MM-DD.
 * - The time follows "T", "t", "_", "-" or a space. It has hours, and perhaps minutes, seconds and
 *   a fraction. "-" or ":" separates its parts.
 * - The zone is "Z", "z", or an offset such as +01, +0100 or +01:00. A negative offset must follow
 *   the seconds, or a time with colons. Without a zone, the time is in UTC.
 *
 * Returns 0 or -EINVAL.
 */
int time_name_parse(const char *text, size_t n, int64_t *ret_ms);
