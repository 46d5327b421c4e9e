/* Limits the wear of the disk by files that are written anew after changes. Any thread may use it.
 */
#pragma once

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>

#define WEAR_BYTES_PER_MS 10 /* This is 864 MB a day. */
#define WEAR_PAUSE_MAX_MS (INT64_C(24) * 3600 * 1000)

/* Returns the pause between two writes of a file of @bytes: @least_ms, plus the time that the file
 * takes at WEAR_BYTES_PER_MS, and at most a day. */
static inline int64_t wear_pause_ms(int64_t least_ms, uint64_t bytes)
{
	const int64_t pause_ms = least_ms + (int64_t)(bytes / WEAR_BYTES_PER_MS);

	return pause_ms < WEAR_PAUSE_MAX_MS ? pause_ms : WEAR_PAUSE_MAX_MS;
}

#define WEAR_RETRY_MS 5000

/* Returns the pause after an attempt with the result @status, which is normally @pause_ms. A disk
 * that refuses a write is not worn by it, so that is retried soon, and its report ends soon. */
static inline int64_t wear_retry_ms(int status, int64_t pause_ms)
{
	const bool is_refused = status == -ENOSPC || status == -EROFS || status == -EACCES;

	return is_refused && pause_ms > WEAR_RETRY_MS ? WEAR_RETRY_MS : pause_ms;
}
