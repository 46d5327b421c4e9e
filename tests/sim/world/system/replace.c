/* The way to the real kernel, and the replacements that depend on no machine. */
#include "tests/sim/world/system/replace.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/sim/world/system/chance.h"

#define FAKE_PID 4242

long kernel_call(long number, const long arguments[6])
{
	static long (*real_syscall)(long, ...);

	if (!real_syscall)
		real_syscall = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
	return real_syscall(number, arguments[0], arguments[1], arguments[2], arguments[3],
			    arguments[4], arguments[5]);
}

void need_failed(const char *condition, const char *file, int line)
{
	printf("the simulation cannot go on: %s:%d needs %s (errno: %s)\n", file, line, condition,
	       strerror(errno));
	fflush(stdout);
	abort();
}

REPLACE("getrandom", ssize_t replaced_getrandom(void *to, size_t n, unsigned flags))
{
	chance_fill(to, n);
	return (ssize_t)n;
}

REPLACE("getentropy", int replaced_getentropy(void *to, size_t n))
{
	chance_fill(to, n);
	return 0;
}

/* The process ID is written to files, whose sizes must not differ between two runs. */
WRAP("getpid", pid_t wrapped_getpid(void))
{
	return FAKE_PID;
}

/* libuv makes some system calls directly. A caller passes fewer than six arguments, so the others
 * are whatever the registers and the stack hold. */
__attribute__((no_sanitize_address)) REPLACE("syscall", long replaced_syscall(long number, ...))
{
	long arguments[6];
	va_list list;

	va_start(list, number);
	for (int i = 0; i < 6; i++)
		arguments[i] = va_arg(list, long);
	va_end(list);
	switch (number) {
	case SYS_close:
		return close((int)arguments[0]);
	case SYS_getrandom:
		return replaced_getrandom((void *)arguments[0], (size_t)arguments[1], 0);
	case SYS_io_uring_setup: /* libuv then uses epoll alone. */
		errno = ENOSYS;
		return -1;
	default:
		return kernel_call(number, arguments);
	}
}
