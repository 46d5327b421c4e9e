#include "types/versions/time_name.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "util/rfc3339.h"

#define DATE_LEN 10
#define HOURS_AT 11 /* the offset of the hours in a time of RFC 3339 */

int time_name_format(int64_t time_ms, char out[TIME_NAME_MAX])
{
	const int fraction = (int)((time_ms % 1000 + 1000) % 1000);
	const int r = rfc3339_format(time_ms / 1000 - (time_ms % 1000 < 0), out);

	if (r < 0)
		return r;
	out[HOURS_AT + 2] = out[HOURS_AT + 5] = '-';
	out[RFC3339_LEN] = '\0';
	if (fraction != 0)
		snprintf(out + RFC3339_LEN - 1, TIME_NAME_MAX - RFC3339_LEN + 1, ".%03dZ",
			 fraction);
	return 0;
}

/* The text that is not parsed yet. */
struct rest {
	const char *at, *end;
};

/* Skips the next character if it is one of @choices. Returns it, or else 0. */
static char take(struct rest *rest, const char *choices)
{
	if (rest->at == rest->end || *rest->at == '\0' || !strchr(choices, *rest->at))
		return 0;
	return *rest->at++;
}

/* Moves two characters to @out, where rfc3339_parse checks them. */
static bool take_pair(struct rest *rest, char *out)
{
	if (rest->end - rest->at < 2)
		return false;
	memcpy(out, rest->at, 2);
	rest->at += 2;
	return true;
}

/* Returns the milliseconds of a fraction, which can be missing. */
static int take_fraction(struct rest *rest)
{
	int ms = 0;
	char digit;

	if (!take(rest, ".,"))
		return 0;
	for (int unit = 100; (digit = take(rest, "0123456789")); unit /= 10)
		ms += unit * (digit - '0');
	return ms;
}

/* The time is rewritten in the strict syntax, in which missing parts are zeros. */
int time_name_parse(const char *text, size_t n, int64_t *ret_ms)
{
	char strict[] = "0000-00-00T00:00:00+00:00", *offset = strict + RFC3339_LEN - 1;
	struct rest rest;
	int64_t seconds;
	bool is_valid = true;
	int fraction = 0;
	char sign;

	if (n < DATE_LEN)
		return -EINVAL;
	memcpy(strict, text, DATE_LEN);
	rest = (struct rest){ text + DATE_LEN, text + n };
	if (take(&rest, "Tt_- ")) {
		char separator;

		is_valid = take_pair(&rest, strict + HOURS_AT);
		separator = take(&rest, "-:");
		if (separator)
			is_valid &= take_pair(&rest, strict + HOURS_AT + 3);
		if (separator && take(&rest, separator == '-' ? "-" : ":")) {
			is_valid &= take_pair(&rest, strict + HOURS_AT + 6);
			fraction = take_fraction(&rest);
		}
	}
	sign = take(&rest, "Zz+-");
	if (sign == '+' || sign == '-') {
		offset[0] = sign;
		is_valid &= take_pair(&rest, offset + 1);
		if (take(&rest, ":-") || rest.at < rest.end)
			is_valid &= take_pair(&rest, offset + 4);
	}
	if (!is_valid || rest.at < rest.end || rfc3339_parse(strict, strlen(strict), &seconds) < 0)
		return -EINVAL;
	*ret_ms = seconds * 1000 + fraction;
	return 0;
}
