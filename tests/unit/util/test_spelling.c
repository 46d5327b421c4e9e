#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "util/rfc3339.h"
#include "util/spelling.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

TEST(integers_are_read_in_every_certain_spelling)
{
	static const struct {
		const char *text;
		int64_t want;
	} cases[] = {
		{ "0", 0 },      { "3", 3 },
		{ " 3 ", 3 },    { "+3", 3 },
		{ "-1", -1 },    { "\u22121", -1 },
		{ "-1.0", -1 },  { "12.000000000000000000000000000000", 12 },
		{ "1e3", 1000 }, { "1.5E+1", 15 },
		{ "100e-2", 1 }, { "0e999", 0 },
		{ "007", 7 },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		bool negative;
		uint64_t v;

		if (spelled_integer(cases[i].text, strlen(cases[i].text), &negative, &v) < 0)
			fail_msg("%s is refused", cases[i].text);
		assert_int_equal(cases[i].want, negative ? -(int64_t)v : (int64_t)v);
	}
}

TEST(integers_that_could_mean_something_else_are_refused)
{
	static const struct {
		const char *text;
		int want;
	} cases[] = {
		{ "", -EINVAL },
		{ "-", -EINVAL },
		{ "1,000", -EINVAL },
		{ "1.000", -EINVAL },
		{ "1.5", -EINVAL },
		{ "1.", -EINVAL },
		{ ".5", -EINVAL },
		{ "1e", -EINVAL },
		{ "1e-1", -EINVAL },
		{ "3 GB", -EINVAL },
		{ "0x10", -EINVAL },
		{ "(1)", -EINVAL },
		{ "1-", -EINVAL },
		{ "n/a", -EINVAL },
		{ "1e30", -ERANGE },
		{ "1e99999999999", -ERANGE },
		{ "18446744073709551616", -ERANGE },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		bool negative;
		uint64_t v;
		int r = spelled_integer(cases[i].text, strlen(cases[i].text), &negative, &v);

		if (r != cases[i].want)
			fail_msg("%s: %d", cases[i].text, r);
	}
}

TEST(one_moment_is_read_in_every_certain_spelling)
{
	static const char *const cases[] = {
		"2026-12-31T23:59:59Z",
		" 2026-12-31T23:59:59.999Z ",
		"2026-12-31t23:59:59z",
		"2026-12-31 23:59:59Z",
		"2026-12-31 23:59:59 UTC",
		"2026-12-31 23:59:59+00:00",
		"2027-01-01T05:29:59+05:30",
		"2027-01-01T00:59:59+0100",
		"2027-01-01 00:59:59 +01",
		"2026/12/31 23:59:59 GMT",
		"31.12.2026 23:59:59 UTC",
		"12/31/2026 11:59:59 PM +00:00",
		"31/12/2026 23:59:59 Z",
		"Thu, 31 Dec 2026 23:59:59 GMT",
		"Thu, 31 Dec 2026 23:59:59 +0000",
		"Thu Dec 31 23:59:59 UTC 2026",
		"Thu Dec 31 11:59:59 PM UTC 2026",
		"31 December 2026, 23:59:59 UTC",
		"23:59:59 UTC, 31 Dec 2026",
		"2026-12-31 23:59:59.123456789 +0000 UTC",
		"2027-01-01 00:59:59 +0100 CET",
		"2026-12-31 20:59:59 -0300 -03",
		"2027-01-01 05:29:59.5 +0530 +0530 m=+3600.000012001",
		"Fri, 1 Jan 2027 00:59:59 +0100 (CET)",
		"Fri Jan 01 2027 00:59:59 GMT+0100 (Central European Standard Time)",
		"1798761599",
		"1798761599000",
		"/Date(1798761599000)/",
		"/Date(1798761599000+0100)/",
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		char fix[SPELLED_FIX_MAX] = "";
		int64_t t = 0;

		if (spelled_time(cases[i], strlen(cases[i]), &t, fix) < 0)
			fail_msg("%s: %s", cases[i], fix);
		if (t != 1798761599)
			fail_msg("%s is %lld", cases[i], (long long)t);
	}
}

TEST(the_time_that_means_never_has_the_same_spellings)
{
	static const char *const cases[] = { "0001-01-01 00:00:00Z", "0001-01-01T00:00:00+0000",
					     "0001-01-01 00:00:00 +0000 UTC" };
	char fix[SPELLED_FIX_MAX];
	int64_t t;

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(0, spelled_time(cases[i], strlen(cases[i]), &t, fix));
		assert_int_equal(RFC3339_UNSET, t);
	}
}

TEST(uncertain_moments_are_refused_with_what_to_write)
{
	static const struct {
		const char *text, *fix;
	} cases[] = {
		{ "2026-12-31", "write 2026-12-31T00:00:00Z for UTC" },
		{ "2026-12-31 23:59", "write 2026-12-31T23:59:00Z for UTC" },
		{ "2026-12-31T23:59:59", "write 2026-12-31T23:59:59Z for UTC" },
		{ "12/31/2026 11:59:59 PM", "write 2026-12-31T23:59:59Z for UTC" },
		{ "31.12.2026", "write 2026-12-31T00:00:00Z for UTC" },
		{ "Tue, 1 Sept 2026", "write 2026-09-01T00:00:00Z for UTC" },
		{ "01/02/2026", "day or the month first" },
		{ "01/02/2026 10:00 UTC", "day or the month first" },
		{ "2026-02-30T00:00:00Z", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 CET", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 (CET)", "write 2026-12-31T23:59:00Z for UTC" },
		{ "2026-12-31 23:59 +0100 UTC", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 +0100 +02", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 +0160", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 +010", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 +1", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 +", "like 2006-01-02T15:04:05Z" },
		{ "2026-12-31 23:59 UTC 2027", "like 2006-01-02T15:04:05Z" },
		{ "13:00 PM 31 Dec 2026 UTC", "like 2006-01-02T15:04:05Z" },
		{ "31.12.26 23:59 UTC", "like 2006-01-02T15:04:05Z" },
		{ "01-01-01 00:00 UTC", "like 2006-01-02T15:04:05Z" },
		{ "0001-01-01 00:00 +0100", "from 1 to 9999" },
		{ "46387", "like 2006-01-02T15:04:05Z" },
		{ "never", "like 2006-01-02T15:04:05Z" },
		{ "", "like 2006-01-02T15:04:05Z" },
		{ "/Date(999999999999999999)/", "like 2006-01-02T15:04:05Z" },
		{ "+1 day", "like 2006-01-02T15:04:05Z" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		char fix[SPELLED_FIX_MAX] = "";
		int64_t t;

		if (spelled_time(cases[i].text, strlen(cases[i].text), &t, fix) != -EINVAL)
			fail_msg("%s was read as %lld", cases[i].text, (long long)t);
		if (!strstr(fix, cases[i].fix))
			fail_msg("%s: %s", cases[i].text, fix);
	}
}
