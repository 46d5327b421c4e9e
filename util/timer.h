/*
 * Named durations that end-to-end tests can override, so that they neither wait for a timer nor
 * race with it: PINFS_TEST_TIMERS="pin_retry=1h,mdns_check=1s". The variable is not for users.
 * A timer gets its name where its constant is defined: #define CHECK_MS timer_ms("check", 10000).
 * After timer_init, any thread may call timer_ms.
 */
#pragma once

#include <stdint.h>

#include "util/err.h"

/* Parses @settings, which is the value of PINFS_TEST_TIMERS or NULL. Call it before any thread
 * starts. Returns 0 or -EINVAL. */
int timer_init(const char *settings, struct err *e);

/* Returns the duration of the timer @name in milliseconds: its value in PINFS_TEST_TIMERS if it is
 * listed there, and otherwise @usual_ms. */
int64_t timer_ms(const char *name, int64_t usual_ms);
