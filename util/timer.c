#include "util/timer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/duration.h"

#define TIMERS_MAX 32

static struct timer_setting {
	char name[32];
	int64_t ms;
} settings_read[TIMERS_MAX];
static size_t n_settings;

int timer_init(const char *settings, struct err *e)
{
	const char *rest = settings ? settings : "";

	for (n_settings = 0; *rest; n_settings++) {
		struct timer_setting setting;
		char duration[DURATION_TEXT_MAX];
		int length = 0;
		int64_t ns;

		if (n_settings == TIMERS_MAX ||
		    sscanf(rest, "%31[a-z_]=%31[^,]%n", setting.name, duration, &length) != 2 ||
		    duration_parse(duration, &ns) < 0 || ns <= 0)
			return err_set(e, -EINVAL,
				       "PINFS_TEST_TIMERS is invalid at \"%s\": write at most %d "
				       "settings such as pin_retry=1h, with commas between them",
				       rest, TIMERS_MAX);
		setting.ms = duration_ms(ns);
		settings_read[n_settings] = setting;
		rest += length + (rest[length] == ',');
	}
	return 0;
}

int64_t timer_ms(const char *name, int64_t usual_ms)
{
	for (size_t i = n_settings; i > 0; i--) /* the last setting of a name counts */
		if (strcmp(settings_read[i - 1].name, name) == 0)
			return settings_read[i - 1].ms;
	return usual_ms;
}
