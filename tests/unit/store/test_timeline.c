/* Tests the five rules that say how long a state of a name lasts, and how long its record stays. */
#include "tests/lib/unit.h"

#include <string.h>

#include "store/versions/timeline.h"
#include "tests/lib/seed.h"

#define SECOND ((int64_t)1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define MIDNIGHT ((int64_t)1767225600000) /* 2026-01-01T00:00:00Z */
#define TEN (MIDNIGHT + 10 * HOUR)
#define SPANS_MAX 40
#define ROUNDS 2000

/* The records of a name. The size of a record is its number, which identifies the state. */
struct name {
	struct span spans[SPANS_MAX];
	size_t n;
};

#define NAME_TEST(name_) TEST_ON(name_, struct name, name, name->n = 0, (void)0)

static struct timeline timeline_of(struct name *name)
{
	return (struct timeline){ name->spans, name->n };
}

static void judge(struct name *name)
{
	struct timeline timeline = timeline_of(name);

	for (size_t i = 0; i < name->n; i++)
		name->spans[i] = (struct span){ .record = name->spans[i].record,
						.proven = name->spans[i].proven };
	timeline_judge(&timeline);
}

static void add(struct name *name, int64_t opened_ms, int64_t closed_ms, enum record_state state)
{
	name->spans[name->n].record = (struct version_record){
		.state = state, .opened_ms = opened_ms, .closed_ms = closed_ms, .size = name->n
	};
	name->spans[name->n].proven =
	    (struct record_times){ opened_ms, state == RECORD_OPEN ? opened_ms : closed_ms };
	name->n++;
	judge(name);
}

static void add_open(struct name *name, int64_t opened_ms)
{
	add(name, opened_ms, INT64_MAX, RECORD_OPEN);
}

/* Adds a version that begins when the last record has closed, and is replaced at @closed_ms. */
static void add_next(struct name *name, int64_t closed_ms)
{
	add(name, name->spans[name->n - 1].record.closed_ms, closed_ms, RECORD_REPLACED);
}

static void end_record(struct name *name, size_t i)
{
	if (i > 0)
		record_inherit_removal(&name->spans[i - 1].record, &name->spans[i].record);
	name->n--;
	memmove(&name->spans[i], &name->spans[i + 1], (name->n - i) * sizeof(*name->spans));
	judge(name);
}

static bool covers(struct name *name, int64_t time_ms)
{
	for (size_t i = 0; i < name->n; i++)
		if (span_covers(&name->spans[i], time_ms))
			return true;
	return false;
}

/* @want has the first letter of the tier of each span. */
static void assert_tiers(const char *want, const struct name *name)
{
	char got[SPANS_MAX + 1] = "";

	for (size_t i = 0; i < name->n; i++)
		got[i] = "?bhd"[name->spans[i].tier];
	assert_string_equal(want, got);
}

/* ---- rule 1: the time of a span ---- */

NAME_TEST(a_span_includes_its_opening_but_not_its_closing)
{
	assert_false(covers(name, TEN));
	add(name, TEN, TEN + MINUTE, RECORD_RETIRED);
	add_open(name, TEN + HOUR);
	assert_false(covers(name, TEN - 1));
	assert_true(covers(name, TEN));
	assert_true(covers(name, TEN + MINUTE - 1));
	assert_false(covers(name, TEN + MINUTE));
	assert_true(covers(name, INT64_MAX - 1));
}

NAME_TEST(only_a_replaced_or_edited_version_lasts_until_the_next_state_is_complete)
{
	for (unsigned why = RECORD_EDITED; why < RECORD_STATE_NR; why++) {
		const bool lasts = why == RECORD_EDITED || why == RECORD_REPLACED;

		name->n = 0;
		add(name, TEN, TEN + MINUTE, (enum record_state)why);
		assert_int_equal(TEN + MINUTE, name->spans[0].until_ms);
		assert_false(name->spans[0].is_replaced);
		add_open(name, TEN + HOUR);
		assert_int_equal(lasts ? TEN + HOUR : TEN + MINUTE, name->spans[0].until_ms);
		assert_int_equal(lasts, name->spans[0].is_replaced);
	}
}

NAME_TEST(a_span_lasts_until_its_closing_if_the_next_state_was_complete_before)
{
	add(name, TEN, TEN + 2 * MINUTE, RECORD_REPLACED);
	add_open(name, TEN + MINUTE);
	assert_int_equal(TEN + 2 * MINUTE, name->spans[0].until_ms);
	assert_true(name->spans[0].is_replaced);
}

NAME_TEST(concurrent_versions_both_last_until_their_merge_is_complete)
{
	add(name, TEN, TEN + 5 * MINUTE, RECORD_REPLACED);
	add(name, TEN + MINUTE, TEN + 5 * MINUTE + 20, RECORD_REPLACED);
	assert_tiers("dd", name);
	add_open(name, TEN + 9 * MINUTE);
	assert_int_equal(TEN + 9 * MINUTE, name->spans[0].until_ms);
	assert_int_equal(TEN + 9 * MINUTE, name->spans[1].until_ms);
}

NAME_TEST(the_span_before_a_record_that_has_ended_takes_over_its_time)
{
	add(name, TEN, TEN + MINUTE, RECORD_REPLACED);
	add_next(name, TEN + 2 * MINUTE);
	add_open(name, TEN + 2 * MINUTE);
	assert_int_equal(TEN + MINUTE, name->spans[0].until_ms);
	end_record(name, 1);
	assert_int_equal(TEN + 2 * MINUTE, name->spans[0].until_ms);
}

/* ---- rules 2 to 4: tiers ---- */

NAME_TEST(the_first_and_the_last_state_are_daily_and_those_between_them_brief)
{
	for (unsigned why = RECORD_EDITED; why < RECORD_STATE_NR; why++) {
		name->n = 0;
		add(name, TEN + MINUTE, TEN + 2 * MINUTE, RECORD_REPLACED);
		add_next(name, TEN + 3 * MINUTE);
		add(name, TEN + 3 * MINUTE, TEN + 4 * MINUTE, RECORD_EDITED);
		add(name, TEN + 4 * MINUTE, TEN + 5 * MINUTE, (enum record_state)why);
		assert_tiers("dbbd", name);
	}
}

NAME_TEST(an_open_record_is_daily_even_if_others_follow_it)
{
	add(name, TEN + MINUTE, TEN + 2 * MINUTE, RECORD_REPLACED);
	add_open(name, TEN + 2 * MINUTE);
	add(name, TEN + 3 * MINUTE, TEN + 4 * MINUTE, RECORD_REPLACED);
	add_open(name, TEN + 4 * MINUTE);
	assert_tiers("ddbd", name);
}

NAME_TEST(the_state_at_midnight_is_the_first_one_of_its_day)
{
	/* The second midnight is before 1970, where times are negative. */
	static const int64_t midnights[] = { MIDNIGHT, -DAY };

	for (size_t i = 0; i < 2; i++) {
		name->n = 0;
		add(name, midnights[i] - 2 * MINUTE, midnights[i] - MINUTE, RECORD_REPLACED);
		add_next(name, midnights[i]);
		add_next(name, midnights[i] + 1);
		add_next(name, midnights[i] + DAY - MINUTE);
		add_next(name, midnights[i] + DAY + MINUTE);
		add_next(name, midnights[i] + DAY + 2 * MINUTE);
		add_open(name, midnights[i] + DAY + 2 * MINUTE);
		assert_tiers("dbdhdbd", name);
	}
}

NAME_TEST(a_day_that_begins_without_the_name_has_a_first_state_too)
{
	add(name, TEN + MINUTE, TEN + 2 * MINUTE, RECORD_RETIRED);
	add(name, TEN + DAY + MINUTE, TEN + DAY + 2 * MINUTE, RECORD_REPLACED);
	add_next(name, TEN + DAY + 3 * MINUTE);
	add_open(name, TEN + DAY + 3 * MINUTE);
	assert_tiers("ddbd", name);
}

NAME_TEST(the_state_at_a_full_hour_is_hourly_however_short_it_is)
{
	add(name, TEN - 2 * MINUTE, TEN - MINUTE, RECORD_REPLACED);
	add_next(name, TEN);
	add_next(name, TEN + 1);
	add_next(name, TEN + HOUR);
	add_open(name, TEN + HOUR);
	assert_tiers("dbhbd", name);
}

NAME_TEST(a_full_hour_counts_for_the_state_whose_successor_is_not_complete_yet)
{
	add(name, TEN - 3 * MINUTE, TEN - 2 * MINUTE, RECORD_REPLACED);
	add_next(name, TEN - MINUTE);
	add_open(name, TEN + MINUTE);
	assert_tiers("dhd", name);
}

NAME_TEST(the_state_before_a_removal_is_hourly)
{
	add(name, TEN + MINUTE, TEN + 2 * MINUTE, RECORD_REPLACED);
	add(name, TEN + 2 * MINUTE, TEN + 3 * MINUTE, RECORD_RETIRED);
	add(name, TEN + 4 * MINUTE, TEN + 5 * MINUTE, RECORD_VANISHED);
	add(name, TEN + 6 * MINUTE, TEN + 7 * MINUTE, RECORD_RESET);
	add_open(name, TEN + 8 * MINUTE);
	assert_tiers("dhhhd", name);
}

/* ---- rule 5: the end of a record ---- */

static void assert_end(int64_t end_ms, const struct span *span, int32_t days)
{
	assert_true(span_is_over(span, days, end_ms, end_ms));
	assert_false(span_is_over(span, days, end_ms - 1, INT64_MAX));
	assert_false(span_is_over(span, days, INT64_MAX, end_ms - 1));
}

NAME_TEST(a_brief_record_ends_an_hour_after_its_span_and_others_versions_days_after_it)
{
	add(name, TEN - 2 * MINUTE, TEN - MINUTE, RECORD_REPLACED);
	add_next(name, TEN + MINUTE);
	add_next(name, TEN + 2 * MINUTE);
	add_open(name, TEN + 3 * MINUTE);
	assert_tiers("dhbd", name);
	assert_end(TEN - MINUTE + 7 * DAY, &name->spans[0], 7);
	assert_end(TEN + MINUTE + 3650 * DAY, &name->spans[1], 3650);
	assert_end(TEN + 3 * MINUTE + HOUR, &name->spans[2], 7);
	assert_false(span_is_over(&name->spans[3], 7, INT64_MAX, INT64_MAX));
}

NAME_TEST(a_state_during_which_the_clock_was_set_back_is_not_brief)
{
	add(name, TEN, TEN + MINUTE, RECORD_REPLACED);
	add_next(name, TEN + 2 * MINUTE);
	add_open(name, TEN + 2 * MINUTE);
	assert_tiers("dbd", name);
	name->spans[1].proven.closed_ms += HOUR;
	judge(name);
	assert_tiers("dhd", name);
	name->spans[1].proven.closed_ms -= HOUR;
	name->spans[2].record.opened_ms -= DAY;
	judge(name);
	assert_tiers("dhd", name);
	name->spans[1].proven.closed_ms += DAY;
	judge(name);
	assert_tiers("ddd", name);
}

/* ---- round times ---- */

static int64_t first_time(int64_t opened_ms, int64_t until_ms, int64_t now_ms)
{
	return span_first_time(
	    &(struct span){ .record.opened_ms = opened_ms, .until_ms = until_ms }, now_ms);
}

static int64_t last_time(int64_t opened_ms, int64_t until_ms)
{
	return span_last_time(
	    &(struct span){ .record.opened_ms = opened_ms, .until_ms = until_ms });
}

TEST(the_first_time_is_a_full_hour_for_an_old_span_and_a_full_second_for_a_recent_one)
{
	assert_int_equal(TEN + HOUR, first_time(TEN + 1, INT64_MAX, TEN + HOUR + 2));
	assert_int_equal(TEN + SECOND, first_time(TEN + 1, INT64_MAX, TEN + HOUR));
	assert_int_equal(TEN, first_time(TEN, INT64_MAX, TEN + DAY));
}

TEST(the_first_time_is_finer_if_the_span_is_too_short)
{
	assert_int_equal(TEN + HOUR, first_time(TEN + 1, TEN + HOUR + 1, TEN + DAY));
	assert_int_equal(TEN + SECOND, first_time(TEN + 1, TEN + HOUR, TEN + DAY));
	assert_int_equal(TEN + 1, first_time(TEN + 1, TEN + SECOND, TEN + DAY));
}

TEST(the_last_time_is_the_last_full_second_or_else_the_last_millisecond)
{
	assert_int_equal(TEN + MINUTE, last_time(TEN, TEN + MINUTE + 1));
	assert_int_equal(TEN + MINUTE - SECOND, last_time(TEN, TEN + MINUTE));
	assert_int_equal(TEN + SECOND - 1, last_time(TEN + 1, TEN + SECOND));
}

/* ---- random histories ---- */

/* Half of the times are round ones, so that many spans begin or end at a full hour. */
static int64_t random_time_after(int64_t time_ms)
{
	static const int64_t scales[] = { SECOND, MINUTE, 20 * MINUTE, HOUR, 12 * HOUR };
	const int64_t scale_ms = scales[seed_word() % 5];

	if (seed_word() % 2)
		return time_ms - time_ms % scale_ms + scale_ms;
	return time_ms + 1 + seed_word() % scale_ms;
}

/* Makes states that follow each other, at once or after a pause. */
static void make_random(struct name *name)
{
	const size_t n = 1 + seed_word() % SPANS_MAX;
	int64_t opened_ms = random_time_after(TEN);

	name->n = 0;
	while (name->n < n) {
		const int64_t closed_ms = random_time_after(opened_ms);
		const int64_t next_ms = seed_word() % 2 ? closed_ms : random_time_after(closed_ms);
		enum record_state why = seed_word() % 4 ? RECORD_REPLACED : RECORD_EDITED;

		if (seed_word() % 5 == 0)
			why = (enum record_state)(RECORD_RETIRED + seed_word() % 3);
		if (name->n + 1 == n && seed_word() % 2)
			add_open(name, opened_ms);
		else
			add(name, opened_ms, closed_ms, why);
		opened_ms = next_ms;
	}
}

/* Ends some records up to the @highest tier, one at a time. Returns their number. */
static size_t end_some(struct name *name, enum span_tier highest)
{
	const size_t before = name->n;

	for (size_t tries = seed_word() % (3 * before); tries > 0 && name->n > 0; tries--) {
		const size_t i = seed_word() % name->n;

		if (name->spans[i].tier <= highest)
			end_record(name, i);
	}
	return before - name->n;
}

/* Returns one bit for each state that covers @time_ms. */
static uint64_t states_at(const struct name *name, int64_t time_ms)
{
	uint64_t states = 0;

	for (size_t i = 0; i < name->n; i++)
		if (span_covers(&name->spans[i], time_ms))
			states |= (uint64_t)1 << name->spans[i].record.size;
	return states;
}

static enum span_tier tier_of(const struct name *name, const struct span *state)
{
	for (size_t i = 0; i < name->n; i++)
		if (name->spans[i].record.size == state->record.size)
			return name->spans[i].tier;
	return TIER_UNKNOWN;
}

/* Returns a time after the last change of @name. */
static int64_t horizon(const struct name *name)
{
	return name->spans[name->n - 1].record.opened_ms + DAY;
}

TEST_WITH(each_full_hour_keeps_its_state_when_brief_records_end, seed_start, NULL)
{
	size_t n_ended = 0;

	for (unsigned round = 0; round < ROUNDS; round++) {
		struct name before, after;

		make_random(&before);
		after = before;
		n_ended += end_some(&after, TIER_BRIEF);
		for (int64_t time_ms = TEN; time_ms < horizon(&before); time_ms += HOUR)
			assert_int_equal(states_at(&before, time_ms), states_at(&after, time_ms));
	}
	assert_true(n_ended > ROUNDS);
}

/* Returns the first state of the day that begins at @day_ms, or NULL if that day has none. */
static const struct span *first_of_day(const struct name *name, int64_t day_ms)
{
	for (size_t i = 0; i < name->n; i++)
		if (name->spans[i].until_ms > day_ms &&
		    name->spans[i].record.opened_ms < day_ms + DAY)
			return &name->spans[i];
	return NULL;
}

TEST_WITH(the_first_state_of_each_day_and_the_last_state_stay_daily_when_other_records_end,
	  seed_start, NULL)
{
	size_t n_ended = 0;

	for (unsigned round = 0; round < ROUNDS; round++) {
		struct name before, after;

		make_random(&before);
		after = before;
		end_some(&after, TIER_BRIEF);
		n_ended += end_some(&after, TIER_HOURLY);
		for (int64_t day_ms = MIDNIGHT; day_ms < horizon(&before); day_ms += DAY) {
			const struct span *first = first_of_day(&before, day_ms);

			if (first)
				assert_int_equal(TIER_DAILY, tier_of(&after, first));
		}
		assert_int_equal(TIER_DAILY, tier_of(&after, &before.spans[before.n - 1]));
	}
	assert_true(n_ended > ROUNDS);
}
