#include "util/rfc3339.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#define NS_PER_S 1000000000
#define FRACTION_MAX 64 /* bytes; far more digits than any program writes */

#define DAY_S 86400
#define ERA_DAYS 146097      /* The calendar repeats after an era of 400 years. */
#define MARCH_TO_JANUARY 306 /* days */

struct date {
	unsigned year, month, day;
};

#define DECADE(tens)                                                                               \
	tens "0" tens "1" tens "2" tens "3" tens "4" tens "5" tens "6" tens "7" tens "8" tens "9"

/* Writes @value, which is less than 100, with two digits. */
static void put_2(char *out, size_t value)
{
	static const char pairs[] = DECADE("0") DECADE("1") DECADE("2") DECADE("3") DECADE("4")
	    DECADE("5") DECADE("6") DECADE("7") DECADE("8") DECADE("9");

	memcpy(out, &pairs[2 * value], 2);
}

/* These two functions replace gmtime_r and timegm, which are slow and take a lock.
 * They count days from 0001-01-01. Source: civil_from_days and days_from_civil by Howard Hinnant,
 * whose years begin in March. */
static struct date date_of(unsigned days)
{
	const unsigned era = (days + MARCH_TO_JANUARY) / ERA_DAYS;
	const unsigned of_era = (days + MARCH_TO_JANUARY) % ERA_DAYS;
	const unsigned year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
	const unsigned of_year = of_era - (365 * year + year / 4 - year / 100);
	const unsigned month = (5 * of_year + 2) / 153;

	return (struct date){ .year = era * 400 + year + (month >= 10),
			      .month = month >= 10 ? month - 9 : month + 3,
			      .day = of_year - (153 * month + 2) / 5 + 1 };
}

/* The month 13 is the next January. One more era keeps the beginning of the year 0 positive. */
static int64_t days_of(struct date date)
{
	const int64_t year = date.year + 400 - (date.month <= 2), month = (date.month + 9) % 12;

	return 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + date.day -
	       1 - ERA_DAYS - MARCH_TO_JANUARY;
}

static bool date_exists(struct date date)
{
	return date.month >= 1 && date.month <= 12 && date.day >= 1 &&
	       (date.day <= 28 ||
		days_of(date) < days_of((struct date){ date.year, date.month + 1, 1 }));
}

int rfc3339_format(int64_t unix_s, char out[RFC3339_LEN])
{
	const uint64_t since_year_1 = (uint64_t)unix_s - (uint64_t)RFC3339_UNSET;
	const unsigned second = (unsigned)(since_year_1 % DAY_S);
	struct date date;

	if (unix_s < RFC3339_UNSET || unix_s > RFC3339_MAX)
		return -ERANGE;
	date = date_of((unsigned)(since_year_1 / DAY_S));
	put_2(out, date.year / 100);
	put_2(out + 2, date.year % 100);
	out[4] = '-';
	put_2(out + 5, date.month);
	out[7] = '-';
	put_2(out + 8, date.day);
	out[10] = 'T';
	put_2(out + 11, second / 3600);
	out[13] = ':';
	put_2(out + 14, second / 60 % 60);
	out[16] = ':';
	put_2(out + 17, second % 60);
	out[19] = 'Z';
	return 0;
}

int rfc3339_format_ns(struct buf *out, int64_t unix_ns)
{
	int64_t seconds = unix_ns / NS_PER_S, ns = unix_ns % NS_PER_S;
	char text[RFC3339_LEN + 10];
	size_t len = RFC3339_LEN;
	int r;

	if (ns < 0) {
		ns += NS_PER_S;
		seconds--;
	}
	r = rfc3339_format(seconds, text);
	if (r < 0)
		return r;
	if (ns > 0) {
		for (size_t i = RFC3339_LEN + 8; i >= RFC3339_LEN; i--, ns /= 10)
			text[i] = (char)('0' + ns % 10);
		for (len += 9; text[len - 1] == '0';)
			len--;
		text[RFC3339_LEN - 1] = '.';
		text[len++] = 'Z';
	}
	return buf_append(out, text, len);
}

/* Reads @n digits into *ret; false: another character. */
static bool rfc3339_digits(const char *text, size_t n, unsigned *ret)
{
	*ret = 0;
	for (size_t i = 0; i < n; i++) {
		int d = text[i] - '0';

		if (d < 0 || d > 9)
			return false;
		*ret = *ret * 10 + d;
	}
	return true;
}

/* Parses all @n bytes as "Z", "+hh:mm" or "-hh:mm". */
static bool parse_offset(const char *text, size_t n, int64_t *ret_s)
{
	unsigned hour, minute;

	*ret_s = 0;
	if (n == 1 && text[0] == 'Z')
		return true;
	if (n != 6 || (text[0] != '+' && text[0] != '-') || text[3] != ':')
		return false;
	if (!rfc3339_digits(text + 1, 2, &hour) || !rfc3339_digits(text + 4, 2, &minute) ||
	    hour > 23 || minute > 59)
		return false;
	*ret_s = ((int64_t)hour * 60 + minute) * 60;
	if (text[0] == '-')
		*ret_s = -*ret_s;
	return true;
}

/* Length of a fraction with its separator; 0: none; -EINVAL: no digits, or too many. */
static int fraction_len(const char *text, size_t n)
{
	size_t len = 1;

	if (n == 0 || (text[0] != '.' && text[0] != ','))
		return 0;
	while (len < n && text[len] >= '0' && text[len] <= '9')
		len++;
	return len > 1 && len < FRACTION_MAX ? (int)len : -EINVAL;
}

int rfc3339_parse(const char *text, size_t n, int64_t *ret_unix_s)
{
	unsigned hour, minute, second;
	struct date date;
	int64_t offset, seconds;
	int fraction;

	if (n < RFC3339_LEN)
		return -EINVAL;
	if (text[4] != '-' || text[7] != '-' || text[10] != 'T' || text[13] != ':' ||
	    text[16] != ':')
		return -EINVAL;
	if (!rfc3339_digits(text, 4, &date.year) || !rfc3339_digits(text + 5, 2, &date.month) ||
	    !rfc3339_digits(text + 8, 2, &date.day) || !rfc3339_digits(text + 11, 2, &hour) ||
	    !rfc3339_digits(text + 14, 2, &minute) || !rfc3339_digits(text + 17, 2, &second))
		return -EINVAL;
	if (!date_exists(date) || hour > 23 || minute > 59 || second > 59)
		return -EINVAL;
	seconds = RFC3339_UNSET + ((days_of(date) * 24 + hour) * 60 + minute) * 60 + second;
	fraction = fraction_len(text + 19, n - 19);
	if (fraction < 0 || !parse_offset(text + 19 + fraction, n - 19 - (size_t)fraction, &offset))
		return -EINVAL;
	seconds -= offset;
	if (seconds < RFC3339_UNSET || seconds > RFC3339_MAX)
		return -EINVAL;
	*ret_unix_s = seconds;
	return 0;
}
