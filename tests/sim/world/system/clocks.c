#include "tests/sim/world/system/clocks.h"

#include <sys/time.h>
#include <unistd.h>

#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"

/* The run begins on 2040-01-01 at 09:00 UTC. The kernel gives files the real time, which must be
 * earlier. */
#define WALL_CLOCK_START (INT64_C(2209021200) * SECOND)
#define READ_TIME 20 /* Two readings of a clock differ, as on a real machine. */

static int64_t skipped;

int64_t time_passed(void)
{
	return time_running() - TIME_START + skipped;
}

void time_skip(int64_t duration)
{
	skipped += duration;
}

static int64_t read_clock(clockid_t clock)
{
	const struct machine *machine = fiber_machine();

	switch (clock) {
	case CLOCK_REALTIME:
	case CLOCK_REALTIME_COARSE:
		return WALL_CLOCK_START + time_passed() + (machine ? machine->clock_error_ns : 0);
	case CLOCK_BOOTTIME:
		return time_running() + skipped;
	default:
		return time_running();
	}
}

int64_t time_deadline(clockid_t clock, const struct timespec *time)
{
	return time_running() + (time->tv_sec * SECOND + time->tv_nsec - read_clock(clock));
}

REPLACE("clock_gettime", int replaced_clock_gettime(clockid_t clock, struct timespec *ret))
{
	const int64_t time = read_clock(clock);

	if (fiber_machine())
		time_spend(READ_TIME);
	*ret = (struct timespec){ .tv_sec = time / SECOND, .tv_nsec = time % SECOND };
	return 0;
}

REPLACE("gettimeofday", int replaced_gettimeofday(struct timeval *ret, void *zone))
{
	const int64_t time = read_clock(CLOCK_REALTIME);

	*ret = (struct timeval){ .tv_sec = time / SECOND, .tv_usec = time % SECOND / MICROSECOND };
	return 0;
}

REPLACE("time", time_t replaced_time(time_t *ret))
{
	const time_t seconds = read_clock(CLOCK_REALTIME) / SECOND;

	if (ret)
		*ret = seconds;
	return seconds;
}

REPLACE("nanosleep", int replaced_nanosleep(const struct timespec *duration, struct timespec *rest))
{
	fiber_sleep(duration->tv_sec * SECOND + duration->tv_nsec);
	return 0;
}

REPLACE("usleep", int replaced_usleep(useconds_t duration))
{
	fiber_sleep(duration * MICROSECOND);
	return 0;
}
