/* Limits the wear of the disk by files that are written anew after changes. Any thread may use it.
 */
#pragma once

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
