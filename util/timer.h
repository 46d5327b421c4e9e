/*
 * Named durations that end-to-end tests can override. A test shortens a timer to avoid waiting, or
 * lengthens a timer to avoid a race. The test sets an environment variable, which is not meant for
 * users: PINFS_TEST_TIMERS="pin_retry=1h,mdns_check=1s".
 *
 * To define a timer named "check" with a default of 10 s, write:
 * #define CHECK_MS timer_ms("check", 10000)
 *
 * After timer_init, any thread may call timer_ms.
 */
#pragma once

#include <stdint.h>

#include "util/err.h"

/*
 * Parses @settings, which is the value of PINFS_TEST_TIMERS or NULL. Call it before any thread
 * starts. Returns 0, or -EINVAL for invalid syntax, a duration that is not positive, or too many
 * settings.
 */
int timer_init(const char *settings, struct err *e);

/* Returns the duration of the timer @name in milliseconds: its value in PINFS_TEST_TIMERS if it is
 * listed there, and otherwise @usual_ms. */
int64_t timer_ms(const char *name, int64_t usual_ms);
