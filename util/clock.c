#include "util/clock.h"

static int64_t (*clock_faked)(void);

static int64_t read_clock(clockid_t id)
{
	struct timespec ts;

	clock_gettime(id, &ts);
	return (int64_t)ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

int64_t clock_now_ns(void)
{
	return clock_faked ? clock_faked() : read_clock(CLOCK_REALTIME);
}

int64_t clock_now_s(void)
{
	return clock_now_ns() / NS_PER_S;
}

int64_t clock_mono_ms(void)
{
	return read_clock(CLOCK_MONOTONIC) / NS_PER_MS;
}

int64_t clock_boot_ms(void)
{
	return read_clock(CLOCK_BOOTTIME) / NS_PER_MS;
}

void clock_fake(int64_t (*fn)(void))
{
	clock_faked = fn;
}

int64_t clock_ns_of(int64_t seconds, int64_t ns)
{
	int64_t r;

	if (__builtin_mul_overflow(seconds, NS_PER_S, &r) || __builtin_add_overflow(r, ns, &r))
		return seconds < 0 ? INT64_MIN : INT64_MAX;
	return r;
}

struct timespec clock_timespec(int64_t ns)
{
	const int64_t rest = ns % NS_PER_S;

	return (struct timespec){ .tv_sec = ns / NS_PER_S - (rest < 0),
				  .tv_nsec = rest + (rest < 0 ? NS_PER_S : 0) };
}
