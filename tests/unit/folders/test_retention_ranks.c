/* Tests in which order earlier versions are evicted if they have different tiers. */
#include "tests/lib/unit.h"

#include <string.h>

#include "folders/versions/retention.h"

#define MINUTE ((int64_t)60)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define WEEK (7 * DAY)
#define TEN ((int64_t)1767261600) /* 2026-01-01T10:00:00Z */
#define ENTRIES_MAX 10

/* The earlier versions of a peer that keeps records, the oldest first. */
struct versions {
	struct retention_entry entries[ENTRIES_MAX];
	size_t n;
	struct retention_demand demand;
	struct retention_clock clock;
};

/* Returns a version that was replaced at @time, and stays for @period_s. */
static struct retention_entry replaced_at(int64_t time, int64_t period_s)
{
	return (struct retention_entry){
		.info = { .stored = time - 1,
			  .end = VERSION_REPLACED,
			  .replaced = time,
			  .dated = time },
		.expire_at = time + period_s,
		.is_here = true,
	};
}

/* @tiers has the first letter of the recorded tier of each version. They were replaced in the
 * minutes after TEN. */
static void start(struct versions *v, const char *tiers)
{
	static const char letters[] = "?bhd";

	*v = (struct versions){
		.n = strlen(tiers),
		.demand = { .needed_since = INT64_MAX, .spares_days = true },
		.clock = { .now = TEN + 20 * MINUTE, .confirmed = true, .run = 1, .days = 7 },
	};
	for (size_t i = 0; i < v->n; i++) {
		v->entries[i] =
		    replaced_at(TEN + (int64_t)i * MINUTE, tiers[i] == 'b' ? HOUR : WEEK);
		v->entries[i].recorded = (enum span_tier)(strchr(letters, tiers[i]) - letters);
	}
}

#define VERSIONS_TEST(name, tiers) TEST_ON(name, struct versions, v, start(v, tiers), (void)0)

/* @want has an 'x' for each version that is evicted, and an 'r' for each one that is removed. */
static void assert_plan(const char *want, struct versions *v)
{
	static const char letters[] = { [RETENTION_NOTHING] = '-',
					[RETENTION_DATE] = 'd',
					[RETENTION_EXTEND] = 'e',
					[RETENTION_EVICT] = 'x',
					[RETENTION_REMOVE] = 'r' };
	char got[ENTRIES_MAX + 1] = "";

	retention_plan(v->entries, v->n, &v->demand, &v->clock);
	for (size_t i = 0; i < v->n; i++)
		got[i] = letters[v->entries[i].action];
	assert_string_equal(want, got);
}

/* ---- the tier of a version ---- */

TEST(without_a_record_a_version_with_a_period_of_an_hour_is_brief)
{
	struct retention_entry entry = replaced_at(TEN, HOUR);

	assert_int_equal(TIER_BRIEF, retention_tier(&entry));
	entry.expire_at += RETENTION_STEP_S - 1; /* The expiry was rounded up. */
	assert_int_equal(TIER_BRIEF, retention_tier(&entry));
	entry.expire_at++;
	assert_int_equal(TIER_HOURLY, retention_tier(&entry));
	entry.expire_at = PIN_TIME_UNSET;
	entry.info.dated = 0;
	entry.info.pending_s = HOUR;
	assert_int_equal(TIER_BRIEF, retention_tier(&entry));
	entry.info.pending_s = WEEK;
	assert_int_equal(TIER_HOURLY, retention_tier(&entry));
}

TEST(without_a_record_the_state_at_midnight_and_the_last_state_are_daily)
{
	struct retention_entry entry = replaced_at(TEN, WEEK);

	entry.info.stored = TEN - 10 * HOUR - 1;
	assert_int_equal(TIER_DAILY, retention_tier(&entry));
	for (unsigned end = VERSION_REMOVED; end <= VERSION_DISPLACED; end++) {
		entry = replaced_at(TEN, WEEK);
		entry.info.end = (enum version_end)end;
		assert_int_equal(TIER_DAILY, retention_tier(&entry));
	}
}

TEST(the_records_alone_decide_whether_a_version_is_daily)
{
	struct retention_entry entry = replaced_at(TEN, HOUR);

	entry.recorded = TIER_DAILY;
	assert_int_equal(TIER_DAILY, retention_tier(&entry));
	entry = replaced_at(TEN, WEEK);
	entry.info.end = VERSION_REMOVED;
	entry.recorded = TIER_HOURLY;
	assert_int_equal(TIER_HOURLY, retention_tier(&entry));
}

TEST(a_version_with_a_brief_record_is_hourly_while_its_pin_has_a_long_period)
{
	struct retention_entry entry = replaced_at(TEN, WEEK);

	entry.recorded = TIER_BRIEF;
	assert_int_equal(TIER_HOURLY, retention_tier(&entry));
	entry.is_only_recorded = true;
	assert_int_equal(TIER_BRIEF, retention_tier(&entry));
}

/* ---- gradually; the newest version is spared for an hour ---- */

VERSIONS_TEST(brief_versions_are_evicted_before_older_ones_of_a_higher_tier, "dhbhbbh")
{
	v->demand.evict = 2;
	assert_plan("--x-x--", v);
	v->demand.evict = 9;
	assert_plan("--x-xx-", v);
}

VERSIONS_TEST(no_other_version_is_evicted_while_an_evicted_brief_one_takes_space, "hbh")
{
	v->demand.evict = 9;
	v->entries[1].expire_at = v->clock.now + RETENTION_EVICTED_S;
	assert_plan("---", v);
	v->entries[1].is_here = false;
	assert_plan("x--", v);
}

VERSIONS_TEST(no_other_version_is_evicted_until_the_space_of_brief_ones_is_collected, "hhbh")
{
	v->demand.evict = 9;
	v->demand.awaits_collection = true;
	assert_plan("--x-", v);
	v->entries[2].is_here = false;
	assert_plan("----", v);
	v->demand.awaits_collection = false;
	assert_plan("xx--", v);
}

VERSIONS_TEST(only_a_peer_that_keeps_records_spares_daily_versions, "dhdhh")
{
	v->demand.evict = 1;
	assert_plan("-x---", v);
	v->demand.evict = 9;
	assert_plan("-x-x-", v);
	v->demand.spares_days = false;
	assert_plan("xxxx-", v);
}

/* ---- at once ---- */

VERSIONS_TEST(pressure_removes_all_brief_versions_whatever_the_number_to_evict_is, "dhbhbb")
{
	v->entries[2].expire_at = v->clock.now + RETENTION_EVICTED_S;
	v->demand.pressure = TIER_BRIEF;
	assert_plan("--r-rr", v);
	v->demand.evict = 9;
	for (size_t i = 0; i < v->n; i++)
		v->entries[i].is_here = v->entries[i].recorded != TIER_BRIEF;
	assert_plan("------", v);
}

VERSIONS_TEST(more_pressure_also_removes_the_older_half_of_the_hourly_versions, "dhdhbhh")
{
	v->demand.pressure = TIER_HOURLY;
	v->demand.awaits_collection = true;
	assert_plan("-r-rr--", v);
	v->entries[1].is_here = false;
	assert_plan("---rrr-", v);
}

VERSIONS_TEST(pressure_removes_the_last_hourly_version_but_no_daily_one, "dhd")
{
	v->demand.pressure = TIER_HOURLY;
	assert_plan("-r-", v);
	v->entries[1].is_here = false;
	assert_plan("---", v);
}

VERSIONS_TEST(pressure_spares_the_versions_that_unstored_changes_need, "hhbhhb")
{
	v->demand.pressure = TIER_HOURLY;
	v->demand.needed_since = TEN + 3 * MINUTE;
	v->clock.cut_off = true; /* so that no expiry is extended */
	v->clock.confirmed = false;
	assert_plan("r-r---", v);
}

VERSIONS_TEST(pressure_spares_a_version_without_a_retention_period, "hh")
{
	v->demand.pressure = TIER_HOURLY;
	v->entries[0].info.dated = 0;
	v->entries[0].expire_at = PIN_TIME_UNSET;
	assert_plan("-r", v);
}
