/*
 * A library to preload: makes the clock of a program jump and its disk slow, as the file $TROUBLE
 * says while the program runs. The file has four numbers: seconds to add to the time of day, like
 * a corrected clock; milliseconds to add to each sync; seconds to add to the monotonic clock, to
 * skip waits of minutes (this number may only grow); seconds of suspension, which only the clock
 * since the boot counts.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long trouble(int which)
{
	const char *file = getenv("TROUBLE");
	int fd = file ? open(file, O_RDONLY | O_CLOEXEC) : -1;
	long all[4] = { 0, 0, 0, 0 };
	char text[64] = "";

	if (fd < 0)
		return 0;
	if (read(fd, text, sizeof(text) - 1) > 0)
		sscanf(text, "%ld %ld %ld %ld", &all[0], &all[1], &all[2], &all[3]);
	close(fd);
	return all[which];
}

int clock_gettime(clockid_t clock, struct timespec *t)
{
	int r = (int)syscall(SYS_clock_gettime, clock, t);

	if (r == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
		t->tv_sec += trouble(0);
	if (r == 0 && (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
		       clock == CLOCK_BOOTTIME))
		t->tv_sec += trouble(2);
	if (r == 0 && clock == CLOCK_BOOTTIME)
		t->tv_sec += trouble(3);
	return r;
}

int gettimeofday(struct timeval *restrict t, void *restrict zone)
{
	int r = (int)syscall(SYS_gettimeofday, t, zone);

	if (r == 0)
		t->tv_sec += trouble(0);
	return r;
}

time_t time(time_t *ret)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	if (ret)
		*ret = t.tv_sec;
	return t.tv_sec;
}

static void wait_long(void)
{
	usleep((useconds_t)trouble(1) * 1000);
}

int fsync(int fd)
{
	wait_long();
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	wait_long();
	return (int)syscall(SYS_fdatasync, fd);
}
