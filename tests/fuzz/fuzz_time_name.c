/* Times as file names: an accepted time in the years 1 to 9999 has a name, which is parsed as the
 * same time. */
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "types/versions/time_name.h"
#include "util/rfc3339.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char name[TIME_NAME_MAX];
	int64_t time_ms = INT64_MIN, again_ms;
	const int r = time_name_parse((const char *)data, n, &time_ms);

	if (r != 0) {
		check(r == -EINVAL && time_ms == INT64_MIN);
		return 0;
	}
	/* An offset can move a time out of the years that have names. */
	if (time_ms < RFC3339_UNSET * 1000 || time_ms >= (RFC3339_MAX + 1) * 1000) {
		check(time_name_format(time_ms, name) == -ERANGE);
		return 0;
	}
	check(time_name_format(time_ms, name) == 0 && !strchr(name, ':'));
	check(time_name_parse(name, strlen(name), &again_ms) == 0 && again_ms == time_ms);
	return 0;
}
