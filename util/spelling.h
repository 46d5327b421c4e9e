/*
 * Parses numbers, times and truth values as users, Windows tools and spreadsheets write them, if
 * the meaning is unambiguous. Anything else is rejected. Pure functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Parses an integer into its sign and its absolute value. Accepts forms such as "3", " -1 ", "3.0",
 * "1e3", and the typographic minus U+2212. Returns 0, -ERANGE if the value exceeds 64 bits, or
 * -EINVAL for other text, such as "1.5". "1,000" and "1.000" are invalid too, because each of them
 * means 1 in some countries and 1000 in others.
 */
int spelled_integer(const char *text, size_t n, bool *ret_negative, uint64_t *ret);

/* Parses a boolean in any letter case. Returns 1 for true, t, yes, on and 1; returns 0 for false,
 * f, no, off and 0; otherwise returns -EINVAL. */
int spelled_bool(const char *text);

/*
 * Parses a size into bytes: an integer, or a number with a unit, such as "100MB" or "1.5 GiB". The
 * units kB to TB are powers of 1000, and KiB to TiB are powers of 1024. Returns 0, -EINVAL, or
 * -ERANGE if the size is too large.
 */
int spelled_size(const char *text, size_t n, uint64_t *ret);

/* Parses a duration into nanoseconds: Go's format ("1h30m"), or days or weeks ("90d", "2w").
 * Returns 0, -EINVAL, or -ERANGE for too many days or weeks. */
int spelled_duration(const char *text, size_t n, int64_t *ret_ns);

/*
 * Tests whether @name (@n bytes) is probably a typo of @known. Returns the distance between the two
 * words if so, and otherwise SIZE_MAX.
 *
 * To get the distance, remove the common prefix and suffix of the words, and add the lengths of the
 * two remainders. For "metdata" and "metadata", removing "met" and "data" leaves "" and "a", so the
 * distance is 1. The comparison ignores letter case, and treats "_", "-" and a space as equal.
 *
 * @name is a typo if the distance is at most a quarter of the length of @known, or if only two
 * adjacent letters are swapped.
 */
size_t spelled_distance(const char *name, size_t n, const char *known);

#define SPELLED_FIX_MAX 128 /* buffer size for the advice that spelled_time writes */

/*
 * Parses a time into Unix seconds. Accepts RFC 3339 and variants ("2026-12-31 23:59Z"), the formats
 * of `date`, mail and HTTP ("Thu, 31 Dec 2026 23:59:59 GMT"), Unix seconds (10 digits) or
 * milliseconds (13 digits), and PowerShell's "/Date(1798761599000)/". Returns 0, or -EINVAL for
 * other text, including a time without a time zone. On failure, @fix receives advice that tells the
 * user what to write.
 */
int spelled_time(const char *text, size_t n, int64_t *ret, char fix[SPELLED_FIX_MAX]);
