#include "tests/sim/world/story.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/container.h"

#define START_OF_DAY (9 * HOUR)

static void print_time(void)
{
	const int64_t time = START_OF_DAY + time_passed();

	printf("day %d, %02d:%02d:%02d.%03d  ", (int)(time / DAY) + 1, (int)(time % DAY / HOUR),
	       (int)(time % HOUR / MINUTE), (int)(time % MINUTE / SECOND),
	       (int)(time % SECOND / MILLISECOND));
}

__attribute__((format(printf, 1, 0))) static void print_line(const char *format, va_list values)
{
	vprintf(format, values);
	putchar('\n');
	fflush(stdout);
}

void tell(const char *format, ...)
{
	va_list values;

	print_time();
	va_start(values, format);
	print_line(format, values);
	va_end(values);
}

/* Both ends skip the exit handlers, because the peers are still running. */
void wrong(const char *format, ...)
{
	va_list values;

	tell("the run ends");
	fputs(STORY_FAULT, stdout);
	va_start(values, format);
	print_line(format, values);
	va_end(values);
	_exit(EXIT_FAULT);
}

void story_end(void)
{
	printf(STORY_TRACE "%016" PRIx64 "\n", trace_value());
	fflush(stdout);
	_exit(EXIT_SUCCESS);
}

struct duration_text duration_text(long long duration)
{
	static const struct {
		int64_t length;
		const char *name;
	} units[] = { { DAY, "days" },
		      { HOUR, "hours" },
		      { MINUTE, "minutes" },
		      { SECOND, "seconds" },
		      { MILLISECOND, "ms" } };
	struct duration_text text;
	size_t i = 0;

	while (i + 1 < ARRAY_LEN(units) && duration < 2 * units[i].length)
		i++;
	snprintf(text.s, sizeof(text.s), "%lld %s", duration / units[i].length, units[i].name);
	return text;
}
