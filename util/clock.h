/*
 * Clocks and conversions of times. Code that depends on the time reads it here, so that tests can
 * replace the wall clock. Any thread may call these functions.
 */
#pragma once

#include <stdint.h>
#include <time.h>

#define NS_PER_S 1000000000LL
#define NS_PER_MS 1000000LL

/* Returns the wall-clock time in nanoseconds since 1970. */
int64_t clock_now_ns(void);

/* Returns the wall-clock time in whole seconds since 1970. */
int64_t clock_now_s(void);

/* Returns the monotonic time in milliseconds. Use it for deadlines. */
int64_t clock_mono_ms(void);

/* Returns a monotonic time in milliseconds that also advances while the machine is suspended. */
int64_t clock_boot_ms(void);

/* Converts a Unix time of @seconds seconds and @ns nanoseconds to nanoseconds. Clamps the result to
 * the range of int64_t, which covers the years 1677 to 2262. */
int64_t clock_ns_of(int64_t seconds, int64_t ns);

/* Converts a Unix time in nanoseconds to a timespec, whose tv_nsec is never negative. */
struct timespec clock_timespec(int64_t ns);

/* Replaces the wall clock in tests by @fn, which returns nanoseconds. NULL restores the real
 * clock. */
void clock_fake(int64_t (*fn)(void));
