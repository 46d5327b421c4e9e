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
static void copy(const char *s, size_t n, char ret[TEXT_MAX])
{
	while (n > 0 && isspace((unsigned char)*s))
		s++, n--;
	while (n > 0 && isspace((unsigned char)s[n - 1]))
		n--;
	snprintf(ret, TEXT_MAX, "%.*s", n < TEXT_MAX && !memchr(s, 0, n) ? (int)n : 0, s);
}

/* ---- numbers ---- */

int spelled_integer(const char *s, size_t n, bool *ret_negative, uint64_t *ret)
{
	static const char minus[] = "\u2212", digits[] = "0123456789";
	char text[TEXT_MAX], *p = text, *end;
	const char *point;
	long double v;

	copy(s, n, text);
	*ret_negative = *p == '-' || strncmp(p, minus, strlen(minus)) == 0;
	p += *ret_negative && *p != '-' ? strlen(minus) : *p == '-' || *p == '+';
	v = strtold(p, &end);
	if (!isdigit((unsigned char)*p) || *end || !isdigit((unsigned char)end[-1]) ||
	    strspn(p, "0123456789.eE+-") < strlen(p))
		return -EINVAL;
	point = strchr(p, '.');
	if (point && v >= 1 && strspn(point + 1, digits) == 3)
		return -EINVAL; /* "1.000" is a thousand in many countries */
	if (v >= 0x1p64L)
		return -ERANGE;
	*ret = (uint64_t)v;
	return (long double)*ret == v ? 0 : -EINVAL;
}

int spelled_bool(const char *s)
{
	static const char *const words[] = { "0", "f", "false", "no",  "off",
					     "1", "t", "true",  "yes", "on" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strcasecmp(s, words[i]) == 0)
			return i >= ARRAY_LEN(words) / 2;
	return -EINVAL;
}

static char letter(char c)
{
	return strchr("_- ", c) ? '_' : (char)(c | 0x20);
}

size_t spelled_distance(const char *name, size_t n, const char *known)
{
	size_t start = 0, end = 0, m = strlen(known), most = m / 4;

	while (start < n && start < m && letter(name[start]) == letter(known[start]))
		start++;
	while (end < n - start && end < m - start &&
	       letter(name[n - 1 - end]) == letter(known[m - 1 - end]))
		end++;
	name += start, known += start;
	n -= start + end, m -= start + end;
	return n + m <= most || (n == 2 && m == 2 && letter(name[0]) == letter(known[1]) &&
				 letter(name[1]) == letter(known[0]))
		   ? n + m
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
	double v = strtod(text, &end);

	if (!isdigit((unsigned char)*text))
		return -EINVAL;
	while (*end == ' ')
		end++;
	while (units->name && strcasecmp(end, units->name) != 0)
		units++;
	if (!units->name)
		return -EINVAL;
	v *= units->size;
	if (v >= (double)INT64_MAX)
		return -ERANGE;
	*ret = (uint64_t)v;
	return 0;
}

int spelled_size(const char *s, size_t n, uint64_t *ret)
{
	static const struct unit units[] = { { "B", 1 },        { "kB", 1e3 },
					     { "MB", 1e6 },     { "GB", 1e9 },
					     { "TB", 1e12 },    { "KiB", 0x1p10 },
					     { "MiB", 0x1p20 }, { "GiB", 0x1p30 },
					     { "TiB", 0x1p40 }, { NULL, 0 } };
	char text[TEXT_MAX];
	bool negative;
	int r = spelled_integer(s, n, &negative, ret);

	if (r == 0 && negative && *ret > 0)
		return -EINVAL;
	copy(s, n, text);
	return r == -EINVAL ? with_unit(text, units, ret) : r;
}

int spelled_duration(const char *s, size_t n, int64_t *ret_ns)
{
	static const double day = 24 * 3600e9;
	const struct unit units[] = { { "d", day },     { "day", day },      { "days", day },
				      { "w", 7 * day }, { "week", 7 * day }, { "weeks", 7 * day },
				      { NULL, 0 } };
	char text[TEXT_MAX];
	uint64_t v;
	int r;

	copy(s, n, text);
	if (duration_parse(text, ret_ns) == 0)
		return 0;
	r = with_unit(text, units, &v);
	*ret_ns = r == 0 ? (int64_t)v : 0;
	return r;
}

/* ---- times ---- */

/* Unix time with 10 digits (2001 to 2286), or with 13 in milliseconds. */
static bool read_unix(const char *s, int64_t *ret)
{
	bool wrapped = strncmp(s, "/Date(", 6) == 0;
	const char *digits = wrapped ? s + 6 : s;
	size_t n = strspn(digits, "0123456789");
	const char *end = digits + n;

	if (wrapped && (*end == '+' || *end == '-') && strlen(end) == 7)
		end += 5; /* the zone in which the time was displayed */
	if (wrapped ? n == 0 || strcmp(end, ")/") != 0 : *end || *s == '0' || (n != 10 && n != 13))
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
	const char *formats[9]; /* of strptime; "%bT" reads "Sept" */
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
	long offset;    /* of the zone */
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

/* Moves @p behind the longest text there that is in one of the formats. */
static bool take(const char **p, const struct part *part, struct moment *m)
{
	const struct tm before = m->tm;
	const char *longest = *p;
	unsigned again;

	for (const char *const *format = part->formats; *format; format++) {
		struct tm tm = before;
		const char *end = strptime(*p, *format, &tm);

		if (!end || end < longest || isdigit((unsigned char)*end) ||
		    labs(tm.tm_gmtoff) >= 24L * 3600 ||
		    ((part->gives & YEAR) && !has_whole_year(*p, end, &tm)))
			continue;
		m->ambiguous |= end == longest && tm.tm_mday != m->tm.tm_mday;
		m->tm = tm;
		longest = end;
	}
	if (longest == *p)
		return false;
	again = m->has & part->gives;
	m->contradicts |= again && (again != ZONE || m->tm.tm_gmtoff != m->offset);
	if (part->gives == ZONE)
		m->offset = m->tm.tm_gmtoff;
	m->tm.tm_gmtoff = 0;
	m->has |= part->gives;
	if (part->gives == CLOCK && (*longest == '.' || *longest == ','))
		longest += 1 + strspn(longest + 1, "0123456789");
	longest += strspn(longest, " ,");
	*p = longest + (*longest == 'T' && isdigit((unsigned char)longest[1]));
	return true;
}

int spelled_time(const char *s, size_t n, int64_t *ret, char fix[SPELLED_FIX_MAX])
{
	/* Behind it, browsers and mail programs name the zone, and programs in Go add a clock. */
	static const char *const remarks[] = { " (", " M=" };
	char text[TEXT_MAX], utc[RFC3339_LEN + 1], *remark;
	struct moment m = { 0 };
	const char *p = text;

	copy(s, n, text);
	if (rfc3339_parse(text, strlen(text), ret) == 0 || read_unix(text, ret))
		return 0;
	for (char *c = text; *c; c++)
		*c = (char)toupper((unsigned char)*c);
	for (size_t i = 0; i < ARRAY_LEN(remarks); i++)
		if ((remark = strstr(text, remarks[i])))
			*remark = '\0';
	for (size_t i = 0; i < ARRAY_LEN(parts);)
		i = take(&p, &parts[i], &m) ? 0 : i + 1;
	if (m.has & ZONE)
		p += strspn(p, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"); /* "+0100 CET" */
	if (*p || m.contradicts || !(m.has & DAY) || !(m.has & YEAR) ||
	    strftime(utc, sizeof(utc), "%04Y-%m-%dT%TZ", &m.tm) != RFC3339_LEN ||
	    rfc3339_parse(utc, RFC3339_LEN, ret) < 0)
		snprintf(fix, SPELLED_FIX_MAX, "write a time like 2006-01-02T15:04:05Z");
	else if (m.ambiguous)
		snprintf(fix, SPELLED_FIX_MAX,
			 "it may have the day or the month first: write the year first: %s", utc);
	else if (!(m.has & CLOCK) || !(m.has & ZONE))
		snprintf(fix, SPELLED_FIX_MAX, "its time zone is missing: write %s for UTC", utc);
	else if ((*ret -= m.offset) >= RFC3339_UNSET && *ret <= RFC3339_MAX)
		return 0;
	else
		snprintf(fix, SPELLED_FIX_MAX, "write a time in the years from 1 to 9999");
	return -EINVAL;
}
