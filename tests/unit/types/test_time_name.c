/* Tests times as file names, and the spellings in which people may type them. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "types/versions/time_name.h"

#define SECOND ((int64_t)1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define EVE ((int64_t)1798070400000) /* 2026-12-24T00:00:00Z */
#define HALF_PAST (EVE + 9 * HOUR + 30 * MINUTE)
#define FIRST ((int64_t)-62135596800000) /* the first millisecond of the year 1 */
#define LAST ((int64_t)253402300799999)  /* the last millisecond of the year 9999 */
#define UNTOUCHED 4711

static void assert_name(const char *want, int64_t time_ms)
{
	char name[TIME_NAME_MAX];

	memset(name, 'x', sizeof(name));
	assert_int_equal(0, time_name_format(time_ms, name));
	assert_memory_equal(want, name, strlen(want) + 1);
}

static void assert_time(int64_t want_ms, const char *text)
{
	int64_t got_ms = UNTOUCHED;

	if (time_name_parse(text, strlen(text), &got_ms) != 0)
		fail_msg("\"%s\" is refused", text);
	if (got_ms != want_ms)
		fail_msg("\"%s\" is off by %lld ms", text, (long long)(got_ms - want_ms));
}

static void assert_refused(const char *text)
{
	int64_t got_ms = UNTOUCHED;

	if (time_name_parse(text, strlen(text), &got_ms) != -EINVAL)
		fail_msg("\"%s\" is accepted", text);
	assert_int_equal(UNTOUCHED, got_ms);
}

/* ---- formatting ---- */

TEST(a_name_has_no_colons_and_has_milliseconds_only_if_they_are_not_zero)
{
	assert_name("2026-12-24T09-30-15Z", HALF_PAST + 15 * SECOND);
	assert_name("2026-12-24T09-30-00.001Z", HALF_PAST + 1);
	assert_name("2026-12-24T09-30-00.120Z", HALF_PAST + 120);
	assert_name("2026-12-24T09-29-59.999Z", HALF_PAST - 1);
}

TEST(milliseconds_before_1970_count_from_the_earlier_second)
{
	assert_name("1970-01-01T00-00-00Z", 0);
	assert_name("1969-12-31T23-59-59.999Z", -1);
	assert_name("1969-12-31T23-59-59Z", -SECOND);
	assert_name("1969-12-31T23-59-58.999Z", -SECOND - 1);
}

TEST(only_the_years_1_to_9999_have_names)
{
	char name[TIME_NAME_MAX];

	assert_name("0001-01-01T00-00-00Z", FIRST);
	assert_name("9999-12-31T23-59-59.999Z", LAST);
	assert_int_equal(-ERANGE, time_name_format(FIRST - 1, name));
	assert_int_equal(-ERANGE, time_name_format(LAST + 1, name));
	assert_int_equal(-ERANGE, time_name_format(INT64_MIN, name));
	assert_int_equal(-ERANGE, time_name_format(INT64_MAX, name));
}

TEST(each_name_is_parsed_as_the_time_that_it_was_made_of)
{
	const int64_t step_ms = 367 * DAY + HOUR + MINUTE + SECOND + 1;
	char name[TIME_NAME_MAX];

	for (int64_t time_ms = FIRST; time_ms <= LAST; time_ms += step_ms) {
		assert_int_equal(0, time_name_format(time_ms, name));
		assert_time(time_ms, name);
	}
	assert_time(LAST, "9999-12-31T23-59-59.999Z");
}

/* ---- parsing ---- */

TEST(missing_parts_of_a_time_are_zero)
{
	assert_time(EVE, "2026-12-24");
	assert_time(EVE + 9 * HOUR, "2026-12-24T09");
	assert_time(HALF_PAST, "2026-12-24T09-30");
	assert_time(HALF_PAST + 15 * SECOND, "2026-12-24T09-30-15");
}

TEST(a_time_follows_a_t_an_underscore_or_a_space)
{
	assert_time(HALF_PAST, "2026-12-24t09-30");
	assert_time(HALF_PAST, "2026-12-24_09-30");
	assert_time(HALF_PAST, "2026-12-24-09-30");
	assert_time(HALF_PAST, "2026-12-24 09-30");
	assert_refused("2026-12-24x09-30");
	assert_refused("2026-12-2409-30");
	assert_refused("2026-12-24  09-30");
}

TEST(either_hyphens_or_colons_separate_the_parts_of_a_time)
{
	assert_time(HALF_PAST, "2026-12-24T09:30");
	assert_time(HALF_PAST + 15 * SECOND, "2026-12-24T09:30:15");
	assert_refused("2026-12-24T09-30:15");
	assert_refused("2026-12-24T09.30");
	assert_refused("2026-12-24T0930");
}

TEST(a_fraction_follows_the_seconds_and_is_cut_to_milliseconds)
{
	assert_time(HALF_PAST + 500, "2026-12-24T09-30-00.5");
	assert_time(HALF_PAST + 50, "2026-12-24T09:30:00,05");
	assert_time(HALF_PAST + 123, "2026-12-24T09-30-00.123Z");
	assert_time(HALF_PAST + 999, "2026-12-24T09-30-00.99999999999999999999999Z");
	assert_refused("2026-12-24T09-30.5");
}

TEST(a_zone_is_a_z_or_an_offset)
{
	assert_time(EVE, "2026-12-24Z");
	assert_time(HALF_PAST, "2026-12-24T09-30z");
	assert_time(EVE - HOUR, "2026-12-24+01");
	assert_time(EVE + 8 * HOUR, "2026-12-24T09+01");
	assert_time(HALF_PAST - HOUR, "2026-12-24T09-30+01");
	assert_time(HALF_PAST - 5 * HOUR - 45 * MINUTE, "2026-12-24T09-30-00+0545");
	assert_time(HALF_PAST - 5 * HOUR - 45 * MINUTE + 250, "2026-12-24T09:30:00.25+05:45");
}

TEST(a_negative_offset_follows_the_seconds_or_a_time_with_colons)
{
	assert_time(HALF_PAST + 3 * HOUR, "2026-12-24T09-30-00-03");
	assert_time(HALF_PAST + 3 * HOUR + 30 * MINUTE, "2026-12-24T09-30-00-0330");
	assert_time(HALF_PAST + 3 * HOUR + 30 * MINUTE, "2026-12-24T09:30-03:30");
	assert_time(HALF_PAST + 3 * HOUR, "2026-12-24T09:30-03");
	assert_time(HALF_PAST + 3 * SECOND, "2026-12-24T09-30-03");
	assert_refused("2026-12-24T09-30-0330");
	assert_refused("2026-12-24T09-30-03:30");
}

TEST(a_part_with_too_few_digits_is_refused)
{
	assert_refused("");
	assert_refused("2026-12");
	assert_refused("2026-12-2");
	assert_refused("2026-1-24T09");
	assert_refused("2026-12-24T");
	assert_refused("2026-12-24T9");
	assert_refused("2026-12-24T9-30");
	assert_refused("2026-12-24T09-");
	assert_refused("2026-12-24T09-3");
	assert_refused("2026-12-24T09-30-");
	assert_refused("2026-12-24T09:30:1");
	assert_refused("2026-12-24T09+");
	assert_refused("2026-12-24T09+1");
	assert_refused("2026-12-24T09+01:");
	assert_refused("2026-12-24T09+010");
}

TEST(a_date_or_a_time_that_does_not_exist_is_refused)
{
	assert_time(EVE + (8 + 365 + 31 + 28) * DAY, "2028-02-29");
	assert_refused("2026-02-29");
	assert_refused("2026-13-01");
	assert_refused("2026-12-00");
	assert_refused("2026-12-24T24");
	assert_refused("2026-12-24T09-60");
	assert_refused("2026-12-24T09-30-61");
	assert_refused("2026-12-24T09+99");
	assert_refused("10000-01-01");
}

TEST(other_text_in_or_around_a_time_is_refused)
{
	assert_refused("2026/12/24");
	assert_refused(" 2026-12-24");
	assert_refused("2026-12-24Tab");
	assert_refused("2026-12-24.json");
	assert_refused("2026-12-24T09-30-00Z.json");
	assert_refused("2026-12-24T09-30-00Z+01");
	assert_refused("2026-12-24T09-30-00+01:00Z");
}

TEST(exactly_the_given_bytes_are_parsed)
{
	static const char text[] = "2026-12-24T09-30-15Z", zero[] = "2026-12-24\0";
	int64_t time_ms;

	assert_int_equal(0, time_name_parse(text, 16, &time_ms));
	assert_int_equal(HALF_PAST, time_ms);
	assert_int_equal(0, time_name_parse(text, 10, &time_ms));
	assert_int_equal(EVE, time_ms);
	assert_int_equal(-EINVAL, time_name_parse(text, 15, &time_ms));
	assert_int_equal(-EINVAL, time_name_parse(text, 9, &time_ms));
	assert_int_equal(-EINVAL, time_name_parse(zero, 11, &time_ms));
}
