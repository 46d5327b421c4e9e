/* The settings of the tracker, which the owner of a tracker fills in. */
#pragma once

#include <stdint.h>

/* The section "pin_tracker.stateless" of service.json. */
struct tracker_config {
	int32_t concurrent_pins;
	/* A pin loses its priority in the tracker's queue if it is older than
	 * @priority_pin_max_age_ms, or has had more attempts than @priority_pin_max_retries. The
	 * tracker retries failed pins with priority before failed pins without priority. */
	int64_t priority_pin_max_age_ms;
	int32_t priority_pin_max_retries;
	int64_t scrub_interval_ms; /* How often all copies are hashed; 0 means only on request. */
	int64_t scrub_bytes_per_second; /* The limit of a scrub that rests; 0 means none. */
};
