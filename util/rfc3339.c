#include "util/rfc3339.h"

#include <errno.h>
#include <stdbool.h>
#include <time.h>

#define NS_PER_S 1000000000
#define FRACTION_MAX 64 /* bytes; far more digits than any program writes */

static void put_2(char *out, int value)
{
	out[0] = (char)('0' + value / 10);
	out[1] = (char)('0' + value % 10);
}

/* Sets the date and the time of day like gmtime_r, which takes a lock and 5 % of the time of a
 * dump. Source: civil_from_days by Howard Hinnant. Its years begin in March, and an era has 400
 * years. */
static void split_time(int64_t unix_s, struct tm *ret)
{
	const uint64_t since_year_1 = (uint64_t)(unix_s - RFC3339_UNSET);
	const int second = (int)(since_year_1 % 86400), days = (int)(since_year_1 / 86400) + 306;
	const int of_era = days % 146097;
	const int year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
	const int of_year = of_era - (365 * year + year / 4 - year / 100);
	const int month = (5 * of_year + 2) / 153;

	ret->tm_year = days / 146097 * 400 + year + (month >= 10) - 1900;
	ret->tm_mon = (month + 2) % 12;
	ret->tm_mday = of_year - (153 * month + 2) / 5 + 1;
	ret->tm_hour = second / 3600;
	ret->tm_min = second / 60 % 60;
	ret->tm_sec = second % 60;
}

int rfc3339_format(int64_t unix_s, char out[RFC3339_LEN])
{
	struct tm tm;

	if (unix_s < RFC3339_UNSET || unix_s > RFC3339_MAX)
		return -ERANGE;
	split_time(unix_s, &tm);
	put_2(out, (tm.tm_year + 1900) / 100);
	put_2(out + 2, (tm.tm_year + 1900) % 100);
	out[4] = '-';
	put_2(out + 5, tm.tm_mon + 1);
	out[7] = '-';
	put_2(out + 8, tm.tm_mday);
	out[10] = 'T';
	put_2(out + 11, tm.tm_hour);
	out[13] = ':';
	put_2(out + 14, tm.tm_min);
	out[16] = ':';
	put_2(out + 17, tm.tm_sec);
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
static bool rfc3339_digits(const char *text, size_t n, int *ret)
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
	int hour, minute;

	*ret_s = 0;
	if (n == 1 && text[0] == 'Z')
		return true;
	if (n != 6 || (text[0] != '+' && text[0] != '-') || text[3] != ':')
		return false;
	if (!rfc3339_digits(text + 1, 2, &hour) || !rfc3339_digits(text + 4, 2, &minute) ||
	    hour > 23 || minute > 59)
		return false;
	*ret_s = (int64_t)hour * 3600 + minute * 60;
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
	struct tm given = { 0 }, tm;
	int64_t offset, seconds;
	int fraction;

	if (n < RFC3339_LEN)
		return -EINVAL;
	if (text[4] != '-' || text[7] != '-' || text[10] != 'T' || text[13] != ':' ||
	    text[16] != ':')
		return -EINVAL;
	if (!rfc3339_digits(text, 4, &given.tm_year) ||
	    !rfc3339_digits(text + 5, 2, &given.tm_mon) ||
	    !rfc3339_digits(text + 8, 2, &given.tm_mday) ||
	    !rfc3339_digits(text + 11, 2, &given.tm_hour) ||
	    !rfc3339_digits(text + 14, 2, &given.tm_min) ||
	    !rfc3339_digits(text + 17, 2, &given.tm_sec))
		return -EINVAL;
	given.tm_year -= 1900;
	given.tm_mon--;
	tm = given;
	seconds = timegm(&tm); /* converts a 30th of February to a day that exists */
	if (tm.tm_mon != given.tm_mon || tm.tm_mday != given.tm_mday ||
	    tm.tm_hour != given.tm_hour || tm.tm_min != given.tm_min || tm.tm_sec != given.tm_sec)
		return -EINVAL;
	fraction = fraction_len(text + 19, n - 19);
	if (fraction < 0 || !parse_offset(text + 19 + fraction, n - 19 - (size_t)fraction, &offset))
		return -EINVAL;
	seconds -= offset;
	if (seconds < RFC3339_UNSET || seconds > RFC3339_MAX)
		return -EINVAL;
	*ret_unix_s = seconds;
	return 0;
}
