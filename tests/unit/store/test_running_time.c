/* Tests the clocks of the store, and how old they make a record. */
#include "tests/lib/unit.h"

#include <sys/syscall.h>
#include <unistd.h>

#include "store/internal.h"
#include "store/versions/timeline.h"
#include "tests/unit/store/records_fixture.h"

#define MARGIN (2 * RUNNING_TIME_TOLERANCE_MS)

static _Atomic int64_t boot_ms;

int clock_gettime(clockid_t id, struct timespec *ret)
{
	if (id != CLOCK_BOOTTIME)
		return (int)syscall(SYS_clock_gettime, id, ret);
	*ret = clock_timespec(boot_ms * NS_PER_MS);
	return 0;
}

static void run_for(int64_t ms)
{
	fix_now_ms += ms;
	boot_ms += ms;
}

static void switch_off_for(struct store_fix *f, int64_t ms)
{
	store_close(f->store);
	f->store = NULL;
	fix_now_ms += ms;
	boot_ms = 0;
	fix_reopen(f, true);
}

static int step(void *store)
{
	running_time_step(store);
	return 0;
}

static void wait_once(struct store_fix *f)
{
	running_time_note_wait(f->store);
	store_run(f->store, step, f->store);
}

static void confirm(struct store_fix *f)
{
	running_time_confirm_date(f->store);
	wait_once(f);
}

static void hold_and_remove(struct store_fix *f, unsigned number, const char *folder)
{
	fix_hold(f, PIN(number, folder));
	fix_remove(f, number);
}

/* Returns the proven time since the end of the first span of @folder, rounded to seconds. */
static int64_t age_of(struct store_fix *f, const char *folder)
{
	struct store_txn *t = store_fix_read(f);
	struct timeline timeline = { .n = 0 };
	int64_t age_ms;

	assert_int_equal(0, timeline_read_records(t, folder, &timeline));
	age_ms = running_time_proven_ms(t) - timeline.spans[0].proven_until_ms;
	timeline_deinit(&timeline);
	store_read_end(t);
	return (age_ms + SECOND / 2) / SECOND * SECOND;
}

RECORDS_TEST(the_running_time_continues_after_a_start_and_a_reset_whatever_the_date_is)
{
	hold_and_remove(f, 1, "photos");
	run_for(HOUR);
	switch_off_for(f, 365 * DAY);
	assert_int_equal(0, store_clean(f->store));
	run_for(HOUR);
	switch_off_for(f, -1000 * DAY);
	assert_int_equal(2 * HOUR / SECOND, running_time_ms(f->store) / SECOND);
	assert_int_equal(2 * HOUR, age_of(f, "photos"));
}

RECORDS_TEST(time_switched_off_counts_once_and_only_between_two_confirmed_dates)
{
	hold_and_remove(f, 1, "photos");
	switch_off_for(f, DAY);
	confirm(f);
	switch_off_for(f, DAY);
	assert_int_equal(0, age_of(f, "photos"));
	confirm(f);
	assert_int_equal(DAY - MARGIN, age_of(f, "photos"));
	fix_now_ms += 365 * DAY;
	confirm(f);
	switch_off_for(f, 0);
	confirm(f);
	assert_int_equal(DAY - MARGIN, age_of(f, "photos"));
	assert_true(running_time_ms(f->store) < SECOND);
}

RECORDS_TEST(time_switched_off_does_not_count_for_a_record_that_may_have_closed_after_it)
{
	confirm(f);
	run_for(HOUR);
	hold_and_remove(f, 1, "before");
	switch_off_for(f, 30 * DAY);
	hold_and_remove(f, 2, "between");
	switch_off_for(f, 0);
	running_time_confirm_date(f->store);
	hold_and_remove(f, 3, "after");
	assert_int_equal(30 * DAY - MARGIN, age_of(f, "before"));
	assert_int_equal(0, age_of(f, "between"));
	assert_int_equal(0, age_of(f, "after"));
}

RECORDS_TEST(a_record_of_an_earlier_release_ages_from_the_next_start)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct store_txn *t;

	hold_and_remove(f, 1, "photos");
	t = store_fix_write(f);
	assert_int_equal(0, records_next(t, NULL, &record.key, &record));
	assert_int_equal(0, record_times_del(t, &record.key));
	assert_int_equal(0, store_commit(t));
	for (int64_t hours = 0; hours < 3; hours++) {
		run_for(HOUR);
		switch_off_for(f, DAY);
		assert_int_equal(hours * HOUR, age_of(f, "photos"));
	}
}

RECORDS_TEST(the_times_of_records_end_before_the_keys_of_a_later_release)
{
	static const char *const keys[] = { "z", "upcoming/row" };

	hold_and_remove(f, 1, "photos");
	for (size_t i = 0; i < 2; i++) {
		struct store_txn *t = store_fix_write(f);

		assert_int_equal(0, meta_put(t, keys[i], "", 0));
		assert_int_equal(0, record_times_insert_gap(t, 0, HOUR));
		assert_int_equal(0, store_commit(t));
	}
}

static size_t commits_in_a_day(struct store_fix *f)
{
	const size_t before = f->store->last_commit;

	for (int64_t ms = 0; ms < DAY; ms += 5 * MINUTE) {
		run_for(5 * MINUTE);
		confirm(f);
	}
	return f->store->last_commit - before;
}

RECORDS_TEST(an_idle_store_saves_its_time_four_times_a_day_and_only_while_something_waits)
{
	size_t before;

	assert_in_range(commits_in_a_day(f), 9, 11);
	assert_int_equal(4, commits_in_a_day(f));
	run_for(DAY);
	store_run(f->store, step, f->store);
	before = f->store->last_commit;
	run_for(DAY);
	store_run(f->store, step, f->store);
	assert_int_equal(before, f->store->last_commit);
}
