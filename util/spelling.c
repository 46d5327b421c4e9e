#include "util/spelling.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "util/container.h"
#include "util/duration.h"
#include "util/rfc3339.h"

#define TEXT_MAX 100 /* bytes of a value */

/* Copies the value without the blanks around it. "" if it is too long. */
static void copy(const char *text, size_t n, char ret[TEXT_MAX])
{
	while (n > 0 && isspace((unsigned char)*text))
		text++, n--;
	while (n > 0 && isspace((unsigned char)text[n - 1]))
		n--;
	snprintf(ret, TEXT_MAX, "%.*s", n < TEXT_MAX && !memchr(text, 0, n) ? (int)n : 0, text);
}

/* ---- numbers ---- */

int spelled_integer(const char *text, size_t n, bool *ret_negative, uint64_t *ret)
{
	static const char minus[] = "\u2212", digits[] = "0123456789";
	char terminated[TEXT_MAX], *cursor = terminated, *end;
	const char *point;
	long double value;

	copy(text, n, terminated);
	*ret_negative = *cursor == '-' || strncmp(cursor, minus, strlen(minus)) == 0;
	cursor +=
	    *ret_negative && *cursor != '-' ? strlen(minus) : *cursor == '-' || *cursor == '+';
	value = strtold(cursor, &end);
	if (!isdigit((unsigned char)*cursor) || *end || !isdigit((unsigned char)end[-1]) ||
	    strspn(cursor, "0123456789.eE+-") < strlen(cursor))
		return -EINVAL;
	point = strchr(cursor, '.');
	if (point && value >= 1 && strspn(point + 1, digits) == 3)
		return -EINVAL; /* "1.000" is a thousand in many countries */
	if (value >= 0x1p64L)
		return -ERANGE;
	*ret = (uint64_t)value;
	return (long double)*ret == value ? 0 : -EINVAL;
}

int spelled_bool(const char *text)
{
	static const char *const words[] = { "0", "f", "false", "no",  "off",
					     "1", "t", "true",  "yes", "on" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strcasecmp(text, words[i]) == 0)
			return i >= ARRAY_LEN(words) / 2;
	return -EINVAL;
}

static char letter(char byte)
{
	return strchr("_- ", byte) ? '_' : (char)(byte | 0x20);
}

size_t spelled_distance(const char *name, size_t n, const char *known)
{
	size_t start = 0, end = 0, known_len = strlen(known), most = known_len / 4;

	while (start < n && start < known_len && letter(name[start]) == letter(known[start]))
		start++;
	while (end < n - start && end < known_len - start &&
	       letter(name[n - 1 - end]) == letter(known[known_len - 1 - end]))
		end++;
	name += start, known += start;
	n -= start + end, known_len -= start + end;
	return n + known_len <= most ||
		       (n == 2 && known_len == 2 && letter(name[0]) == letter(known[1]) &&
			letter(name[1]) == letter(known[0]))
		   ? n + known_len
		   : SIZE_MAX;
}

struct unit {
	const char *name;
	double size;
};

/* A number with one of the @units, rounded down. */
static int with_unit(const char *text, const struct unit *units, uint64_t *ret)
{
	char *end;
	double value = strtod(text, &end);

	if (!isdigit((unsigned char)*text))
		return -EINVAL;
	while (*end == ' ')
		end++;
	while (units->name && strcasecmp(end, units->name) != 0)
		units++;
	if (!units->name)
		return -EINVAL;
	value *= units->size;
	if (value >= (double)INT64_MAX)
		return -ERANGE;
	*ret = (uint64_t)value;
	return 0;
}

int spelled_size(const char *text, size_t n, uint64_t *ret)
{
	static const struct unit units[] = { { "B", 1 },        { "kB", 1e3 },
					     { "MB", 1e6 },     { "GB", 1e9 },
					     { "TB", 1e12 },    { "KiB", 0x1p10 },
					     { "MiB", 0x1p20 }, { "GiB", 0x1p30 },
					     { "TiB", 0x1p40 }, { NULL, 0 } };
	char terminated[TEXT_MAX];
	bool negative;
	int r = spelled_integer(text, n, &negative, ret);

	if (r == 0 && negative && *ret > 0)
		return -EINVAL;
	copy(text, n, terminated);
	return r == -EINVAL ? with_unit(terminated, units, ret) : r;
}

int spelled_duration(const char *text, size_t n, int64_t *ret_ns)
{
	static const double day = 24 * 3600e9;
	const struct unit units[] = { { "d", day },     { "day", day },      { "days", day },
				      { "w", 7 * day }, { "week", 7 * day }, { "weeks", 7 * day },
				      { NULL, 0 } };
	char terminated[TEXT_MAX];
	uint64_t value;
	int r;

	copy(text, n, terminated);
	if (duration_parse(terminated, ret_ns) == 0)
		return 0;
	r = with_unit(terminated, units, &value);
	*ret_ns = r == 0 ? (int64_t)value : 0;
	return r;
}

/* ---- times ---- */

/* Unix time with 10 digits (2001 to 2286), or with 13 in milliseconds. */
static bool read_unix(const char *text, int64_t *ret)
{
	bool wrapped = strncmp(text, "/Date(", 6) == 0;
	const char *digits = wrapped ? text + 6 : text;
	size_t n = strspn(digits, "0123456789");
	const char *end = digits + n;

	if (wrapped && (*end == '+' || *end == '-') && strlen(end) == 7)
		end += 5; /* the zone in which the time was displayed */
	if (wrapped ? n == 0 || strcmp(end, ")/") != 0
		    : *end || *text == '0' || (n != 10 && n != 13))
		return false;
	*ret = strtoll(digits, NULL, 10) / (n == 10 && !wrapped ? 1 : 1000);
	return *ret <= RFC3339_MAX;
}

enum {
	DAY = 1,
	YEAR = 2,
	CLOCK = 4,
	ZONE = 8
};

/* The parts of a time, which may have any order. */
static const struct part {
	unsigned gives;
	const char *formats[9]; /* formats for strptime; "%bT" reads "Sept" */
} parts[] = {
	{ 0, { "%a" } },
	{ DAY | YEAR,
	  { "%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", "%d-%m-%Y",
	    "%m-%d-%Y" } },
	{ DAY, { "%d %b", "%d %bT", "%b %d", "%bT %d" } },
	{ YEAR, { "%Y" } },
	{ CLOCK, { "%H:%M", "%H:%M:%S", "%I:%M %p", "%I:%M:%S %p" } },
	{ ZONE, { "%z", "UTC", "UTC%z", "GMT", "GMT%z", "UT" } },
};

struct moment {
	struct tm tm;
	long offset;    /* the offset of the time zone from UTC */
	unsigned has;   /* parts */
	bool ambiguous; /* unclear whether day or month comes first */
	bool contradicts;
};

/* Whether the year is written with four digits. strptime reads "26" as the year 26. */
static bool has_whole_year(const char *from, const char *end, const struct tm *tm)
{
	char year[16];
	int n = snprintf(year, sizeof(year), "%04d", tm->tm_year + 1900);

	return memmem(from, (size_t)(end - from), year, (size_t)n);
}

/* Returns the number that the next two bytes of @text spell, or -1. */
static int two_digits(const char *text)
{
	return strspn(text, "0123456789") < 2 ? -1 : (text[0] - '0') * 10 + (text[1] - '0');
}

/* Reads a time zone such as "Z", "+01", "+0100" or "+01:00". Returns its end, or NULL. */
static const char *scan_zone(const char *text, long *ret_offset)
{
	const char *end;
	int hours, minutes;
	long seconds;

	while (isspace((unsigned char)*text))
		text++;
	if (*text == 'Z') {
		*ret_offset = 0;
		return text + 1;
	}
	if ((*text != '+' && *text != '-') || (hours = two_digits(text + 1)) < 0)
		return NULL;
	end = text + 3 + (text[3] == ':');
	minutes = two_digits(end);
	if (minutes >= 60)
		return NULL;
	seconds = hours * 3600L;
	if (minutes > 0)
		seconds += minutes * 60L;
	*ret_offset = *text == '-' ? -seconds : seconds;
	return minutes < 0 ? end : end + 2;
}

/* Works like strptime, whose "%z" musl lacks or limits. Only literal text may precede "%z". */
static const char *scan(const char *text, const char *format, struct tm *tm)
{
	const char *zone = strstr(format, "%z");

	if (!zone) /* musl would take "+0100" for a year. */
		return *text == '+' || *text == '-' ? NULL : strptime(text, format, tm);
	if (strncmp(text, format, (size_t)(zone - format)) != 0)
		return NULL;
	return scan_zone(text + (zone - format), &tm->tm_gmtoff);
}

/* Moves @cursor behind the longest text there that is in one of the formats. */
static bool take(const char **cursor, const struct part *part, struct moment *moment)
{
	const struct tm before = moment->tm;
	const char *longest = *cursor;
	unsigned again;

	for (const char *const *format = part->formats; *format; format++) {
		struct tm tm = before;
		const char *end = scan(*cursor, *format, &tm);

		if (!end || end < longest || isdigit((unsigned char)*end) ||
		    labs(tm.tm_gmtoff) >= 24L * 3600 ||
		    ((part->gives & YEAR) && !has_whole_year(*cursor, end, &tm)))
			continue;
		moment->ambiguous |= end == longest && tm.tm_mday != moment->tm.tm_mday;
		moment->tm = tm;
		longest = end;
	}
	if (longest == *cursor)
		return false;
	again = moment->has & part->gives;
	moment->contradicts |= again && (again != ZONE || moment->tm.tm_gmtoff != moment->offset);
	if (part->gives == ZONE)
		moment->offset = moment->tm.tm_gmtoff;
	moment->tm.tm_gmtoff = 0;
	moment->has |= part->gives;
	if (part->gives == CLOCK && (*longest == '.' || *longest == ','))
		longest += 1 + strspn(longest + 1, "0123456789");
	longest += strspn(longest, " ,");
	*cursor = longest + (*longest == 'T' && isdigit((unsigned char)longest[1]));
	return true;
}

int spelled_time(const char *text, size_t n, int64_t *ret, char fix[SPELLED_FIX_MAX])
{
	/* Behind it, browsers and mail programs name the zone, and programs in Go add a clock. */
	static const char *const remarks[] = { " (", " M=" };
	char terminated[TEXT_MAX], utc[RFC3339_LEN + 1], *remark;
	struct moment moment = { 0 };
	const char *cursor = terminated;

	copy(text, n, terminated);
	if (rfc3339_parse(terminated, strlen(terminated), ret) == 0 || read_unix(terminated, ret))
		return 0;
	for (char *c = terminated; *c; c++)
		*c = (char)toupper((unsigned char)*c);
	for (size_t i = 0; i < ARRAY_LEN(remarks); i++)
		if ((remark = strstr(terminated, remarks[i])))
			*remark = '\0';
	for (size_t i = 0; i < ARRAY_LEN(parts);)
		i = take(&cursor, &parts[i], &moment) ? 0 : i + 1;
	if (moment.has & ZONE)
		cursor += strspn(cursor, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"); /* "+0100 CET" */
	if (*cursor || moment.contradicts || !(moment.has & DAY) || !(moment.has & YEAR) ||
	    strftime(utc, sizeof(utc), "%04Y-%m-%dT%TZ", &moment.tm) != RFC3339_LEN ||
	    rfc3339_parse(utc, RFC3339_LEN, ret) < 0)
		snprintf(fix, SPELLED_FIX_MAX, "write a time like 2006-01-02T15:04:05Z");
	else if (moment.ambiguous)
		snprintf(fix, SPELLED_FIX_MAX,
			 "it may have the day or the month first: write the year first: %s", utc);
	else if (!(moment.has & CLOCK) || !(moment.has & ZONE))
		snprintf(fix, SPELLED_FIX_MAX, "its time zone is missing: write %s for UTC", utc);
	else if ((*ret -= moment.offset) >= RFC3339_UNSET && *ret <= RFC3339_MAX)
		return 0;
	else
		snprintf(fix, SPELLED_FIX_MAX, "write a time in the years from 1 to 9999");
	return -EINVAL;
}
