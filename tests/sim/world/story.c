#include "tests/sim/world/story.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/sim/world/details.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "tests/sim/world/tally.h"
#include "util/container.h"

#define START_OF_DAY (9 * HOUR)

static void print_time(void)
{
	const int64_t time = START_OF_DAY + time_passed();

	printf("day %d, %02d:%02d:%02d.%03d  ", (int)(time / DAY) + 1, (int)(time % DAY / HOUR),
	       (int)(time % HOUR / MINUTE), (int)(time % MINUTE / SECOND),
	       (int)(time % SECOND / MILLISECOND));
}

/* Messages can contain the folder of the disks, whose name differs from run to run. */
__attribute__((format(printf, 1, 0))) static void print_line(const char *format, va_list values)
{
	const struct path disks = disk_folder("");
	const char *rest, *found;
	char *line;

	need(vasprintf(&line, format, values) >= 0);
	for (rest = line; (found = strstr(rest, disks.s)); rest = found + strlen(disks.s))
		printf("%.*s", (int)(found - rest), rest);
	puts(rest);
	fflush(stdout);
	free(line);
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

	details_of_kubos();
	tell("the run ends");
	fputs("WRONG: ", stdout);
	va_start(values, format);
	print_line(format, values);
	va_end(values);
	_exit(EXIT_FAULT);
}

void story_end(void)
{
	tally_print("");
	printf("right; trace %016" PRIx64 "\n", trace_value());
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
