/*
 * Durations that journeys can change, so that they neither wait for a timer nor race with it:
 * PINFS_TEST_TIMERS="pin_retry=1h,mdns_check=1s". The variable is not for users. A timer gets its
 * name where its constant is defined: #define CHECK_MS timer_ms("check", 10000). Any thread, after
 * timer_init.
 */
#pragma once

#include <stdint.h>

#include "util/err.h"

/* Reads @settings, the value of the variable or NULL, before any thread exists. -EINVAL. */
int timer_init(const char *settings, struct err *e);
/* Returns the duration that was set for @name, or else @usual_ms. */
int64_t timer_ms(const char *name, int64_t usual_ms);
