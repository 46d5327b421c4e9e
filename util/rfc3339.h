/*
 * Formats and parses RFC 3339 times as ipfs-cluster-service does. Pure functions.
 * Source: "The dump" and "Import" in docs/dev/formats.md.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

#define RFC3339_LEN 20 /* length of a time such as "2006-01-02T15:04:05Z" */
/* Go's zero time, 0001-01-01T00:00:00Z, in Unix seconds. It means "not set". */
#define RFC3339_UNSET (-62135596800LL)
#define RFC3339_MAX 253402300799LL /* the last second of the year 9999, in Unix seconds */

/* Writes the time in UTC as exactly RFC3339_LEN bytes, without a terminating zero. Returns 0, or
 * -ERANGE if the time is outside the years 1 to 9999. */
int rfc3339_format(int64_t unix_s, char out[RFC3339_LEN]);

/* Appends the time in UTC with fractional seconds, such as "2006-01-02T15:04:05.123Z". Omits
 * trailing zeros, as Go does. Returns 0, -ENOMEM or -EFBIG. */
int rfc3339_format_ns(struct buf *out, int64_t unix_ns);

/*
 * Parses a time into Unix seconds. The syntax is strict: a capital T follows the date, and the text
 * ends with a capital Z or an offset such as +01:00. Fractional seconds after "." or "," are
 * dropped. Returns 0 or -EINVAL.
 */
int rfc3339_parse(const char *text, size_t n, int64_t *ret_unix_s);
