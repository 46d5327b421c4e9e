#include "util/duration.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/container.h"

#define NS_LIMIT (UINT64_C(1) << 63) /* the absolute value of the smallest duration */

struct unit {
	const char *name;
	uint64_t ns;
};

static const struct unit units[] = {
	{ "ns", 1 },
	{ "us", 1000 },
	{ "\xc2\xb5s", 1000 }, /* U+00B5 micro sign */
	{ "\xce\xbcs", 1000 }, /* U+03BC Greek mu */
	{ "ms", 1000000 },
	{ "s", UINT64_C(1000000000) },
	{ "m", UINT64_C(60000000000) },
	{ "h", UINT64_C(3600000000000) },
};

static const struct unit *unit_find(const char *text, size_t n)
{
	for (size_t i = 0; i < ARRAY_LEN(units); i++)
		if (strlen(units[i].name) == n && memcmp(units[i].name, text, n) == 0)
			return &units[i];
	return NULL;
}

/* Adds one number with its unit to *sum. */
static int term_parse(const char **cursor, uint64_t *sum)
{
	static const char digits[] = "0123456789.";
	const char *name = *cursor + strspn(*cursor, digits);
	const size_t n = strcspn(name, digits);
	const struct unit *u = unit_find(name, n);
	char *end;
	/* Has at least 64 bits of precision, and can be slightly too small. */
	long double value = strtold(*cursor, &end) * (u ? u->ns : 0) + 1e-4L;

	if (!u || end == *cursor || end != name || value >= 0x1p63L + 1 ||
	    (uint64_t)value > NS_LIMIT - *sum)
		return -EINVAL;
	*sum += (uint64_t)value;
	*cursor = name + n;
	return 0;
}

int duration_parse(const char *text, int64_t *ret_ns)
{
	bool negative = *text == '-';
	uint64_t sum = 0;

	if (*text == '-' || *text == '+')
		text++;
	if (strcmp(text, "0") == 0) {
		*ret_ns = 0;
		return 0;
	}
	if (*text == '\0')
		return -EINVAL;
	while (*text) {
		if (term_parse(&text, &sum) < 0)
			return -EINVAL;
	}
	if (!negative && sum > NS_LIMIT - 1)
		return -EINVAL;
	*ret_ns = (int64_t)(negative ? -sum : sum);
	return 0;
}

/* Writes @value ns in units of @unit ns, with a decimal fraction without trailing zeros. */
static void fraction_format(uint64_t value, uint64_t unit, const char *name, char *out, size_t cap)
{
	size_t n = (size_t)snprintf(out, cap, "%.9Lf", (long double)value / unit);

	while (out[n - 1] == '0')
		n--;
	n -= out[n - 1] == '.';
	snprintf(out + n, cap - n, "%s", name);
}

void duration_format(int64_t ns, char out[DURATION_TEXT_MAX])
{
	uint64_t magnitude = ns < 0 ? -(uint64_t)ns : (uint64_t)ns, minutes;
	char seconds[DURATION_TEXT_MAX];
	const char *sign = ns < 0 ? "-" : "";

	if (magnitude < (uint64_t)DURATION_S) {
		if (magnitude == 0)
			snprintf(seconds, sizeof(seconds), "0s");
		else if (magnitude < 1000)
			fraction_format(magnitude, 1, "ns", seconds, sizeof(seconds));
		else if (magnitude < (uint64_t)DURATION_MS)
			fraction_format(magnitude, 1000, "\xc2\xb5s", seconds, sizeof(seconds));
		else
			fraction_format(magnitude, (uint64_t)DURATION_MS, "ms", seconds,
					sizeof(seconds));
		snprintf(out, DURATION_TEXT_MAX, "%s%.24s", sign, seconds);
		return;
	}
	minutes = magnitude / (60 * (uint64_t)DURATION_S);
	fraction_format(magnitude % (60 * (uint64_t)DURATION_S), (uint64_t)DURATION_S, "s", seconds,
			sizeof(seconds));
	if (minutes >= 60)
		snprintf(out, DURATION_TEXT_MAX, "%s%lluh%um%.14s", sign,
			 (unsigned long long)(minutes / 60), (unsigned)(minutes % 60), seconds);
	else if (minutes > 0)
		snprintf(out, DURATION_TEXT_MAX, "%s%um%.14s", sign, (unsigned)minutes, seconds);
	else
		snprintf(out, DURATION_TEXT_MAX, "%s%.14s", sign, seconds);
}

int64_t duration_ms(int64_t ns)
{
	int64_t ms = ns / DURATION_MS, rest = ns % DURATION_MS;

	if (rest != 0)
		ms += rest < 0 ? -1 : 1;
	return ms;
}
