/* Tests the folders as they were at a time, the times of their changes, and the dump of a time. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "store/versions/past.h"
#include "tests/unit/store/records_fixture.h"

#define EXPIRY 1900000000

/* The version @number replaces the one before it at @time_ms. This peer holds neither. */
static void replace_at(struct store_fix *f, int64_t time_ms, unsigned number, const char *name,
		       int64_t previous_ms)
{
	fix_now_ms = time_ms;
	fix_put(f, PIN(number - 1, name, .stored_ms = previous_ms, .end = VERSION_REPLACED));
	fix_put(f, PIN(number, name, .stored_ms = time_ms, .made_from = number - 1));
}

static void hold_at(struct store_fix *f, int64_t time_ms, unsigned number, const char *name)
{
	fix_now_ms = time_ms;
	fix_hold(f, PIN(number, name, .stored_ms = time_ms));
}

static void remove_at(struct store_fix *f, int64_t time_ms, unsigned number)
{
	fix_now_ms = time_ms;
	fix_remove(f, number);
}

/* ---- the versions at one time ---- */

/* The calls of a past_version_fn for one folder, as in "2*1". The star stands for is_first. */
struct calls {
	const char *folder;
	char text[4 * NUMBERS];
	size_t n_calls; /* for all folders */
	int result;
};

static int note_call(void *arg, const char *folder, const struct pin *pin, bool is_first)
{
	struct calls *calls = arg;
	const size_t n = strlen(calls->text);

	calls->n_calls++;
	if (strcmp(folder, calls->folder) == 0)
		snprintf(calls->text + n, sizeof(calls->text) - n, "%u%s", fix_number(&pin->cid),
			 is_first ? "*" : "");
	return calls->result;
}

/* Asks both past_each_of and past_each. Returns the number of versions of all names. */
static size_t assert_state(struct store_fix *f, const char *folder, int64_t time_ms,
			   const char *want)
{
	struct calls one = { .folder = folder }, all = one;
	struct store_txn *t = store_fix_read(f);

	assert_int_equal(0, past_each_of(t, folder, time_ms, note_call, &one));
	assert_int_equal(0, past_each(t, time_ms, NULL, note_call, &all));
	store_read_end(t);
	assert_string_equal(want, one.text);
	assert_string_equal(want, all.text);
	return all.n_calls;
}

RECORDS_TEST(records_give_the_state_of_a_name_that_has_left_the_pinset)
{
	hold_at(f, TEN, 1, "photos");
	replace_at(f, TEN + MINUTE, 2, "photos", TEN);
	fix_status(f, 2, STATUS_PINNED);
	remove_at(f, TEN + HOUR, 1);
	remove_at(f, TEN + HOUR, 2);
	assert_state(f, "photos", TEN - 1, "");
	assert_state(f, "photos", TEN, "1*");
	assert_state(f, "photos", TEN + MINUTE - 1, "1*");
	assert_state(f, "photos", TEN + MINUTE, "2*");
	assert_state(f, "photos", TEN + HOUR - 1, "2*");
	assert_state(f, "photos", TEN + HOUR, "");
}

RECORDS_TEST(a_version_is_the_state_of_a_holder_only_once_it_is_complete)
{
	hold_at(f, TEN, 1, "photos");
	replace_at(f, TEN + MINUTE, 2, "photos", TEN);
	fix_now_ms = TEN + HOUR;
	fix_status(f, 2, STATUS_PINNED);
	assert_state(f, "photos", TEN + HOUR - 1, "1*");
	assert_state(f, "photos", TEN + HOUR, "2*");
}

RECORDS_TEST(a_name_does_not_appear_earlier_in_the_second_in_which_its_record_opens)
{
	hold_at(f, TEN + 500, 1, "photos");
	assert_state(f, "photos", TEN + 499, "");
	assert_state(f, "photos", TEN + 500, "1*");
}

RECORDS_TEST(a_name_stays_removed_when_the_record_of_its_last_state_has_ended)
{
	const struct cid cid = fix_cid(2);
	struct store_txn *t;

	hold_at(f, TEN, 1, "photos");
	replace_at(f, TEN + MINUTE, 2, "photos", TEN);
	fix_status(f, 2, STATUS_PINNED);
	remove_at(f, TEN + HOUR, 1);
	remove_at(f, TEN + HOUR, 2);
	hold_at(f, TEN + DAY, 3, "photos");
	t = store_fix_write(f);
	assert_int_equal(1, records_end_chosen(t, &(struct record_choice){ .cid = &cid }));
	assert_int_equal(0, store_commit(t));
	assert_state(f, "photos", TEN + HOUR - 1, "1*");
	assert_state(f, "photos", TEN + HOUR, "");
}

RECORDS_TEST(a_backdated_version_does_not_change_a_time_that_records_cover)
{
	hold_at(f, TEN, 1, "photos");
	fix_now_ms = TEN + HOUR;
	fix_put(f, PIN(2, "photos", .stored_ms = TEN - HOUR));
	assert_state(f, "photos", TEN + MINUTE, "1*");
	assert_state(f, "photos", TEN - MINUTE, "2*");
}

RECORDS_TEST(the_versions_in_the_pinset_give_the_state_at_a_time_without_a_record)
{
	replace_at(f, TEN + MINUTE, 2, "photos", TEN);
	fix_now_ms = TEN + HOUR;
	fix_put(f, PIN(2, "photos", .stored_ms = TEN + MINUTE, .end = VERSION_REMOVED));
	hold_at(f, TEN + DAY, 3, "photos");
	assert_state(f, "photos", TEN - 1, "");
	assert_state(f, "photos", TEN, "1*");
	assert_state(f, "photos", TEN + MINUTE - 1, "1*");
	assert_state(f, "photos", TEN + MINUTE, "2*");
	assert_state(f, "photos", TEN + HOUR, "");
	assert_state(f, "photos", TEN + DAY, "3*");
}

RECORDS_TEST(the_concurrent_version_that_has_opened_last_comes_first)
{
	hold_at(f, TEN, 2, "photos");
	hold_at(f, TEN + 1, 3, "photos");
	hold_at(f, TEN + 2, 1, "photos");
	fix_put(f, PIN(5, "music", .stored_ms = TEN + SECOND));
	fix_put(f, PIN(4, "music"));
	assert_state(f, "photos", TEN + MINUTE, "1*32");
	assert_state(f, "music", TEN + MINUTE, "5*4");
}

RECORDS_TEST(each_name_is_visited_once_and_ordinary_or_unnamed_pins_are_not)
{
	hold_at(f, TEN, 1, "50%");
	hold_at(f, TEN, 2, "gone");
	fix_put(f, PIN(3, "remote"));
	fix_hold(f, PIN(4, "ordinary", .is_foreign = true));
	fix_hold(f, PIN(5, "remote", .is_foreign = true));
	fix_hold(f, PIN(6, ""));
	remove_at(f, TEN + HOUR, 2);
	assert_int_equal(3, assert_state(f, "50%25", TEN, "1*"));
	assert_state(f, "gone", TEN, "2*");
	assert_state(f, "remote", TEN, "3*");
	assert_state(f, "ordinary", TEN, "");
}

RECORDS_TEST(a_result_of_the_callback_ends_the_iteration)
{
	struct calls one = { .folder = "photos", .result = 7 }, all = one;
	struct store_txn *t;

	hold_at(f, TEN, 1, "photos");
	hold_at(f, TEN, 2, "photos");
	hold_at(f, TEN, 3, "music");
	fix_put(f, PIN(4, "remote"));
	t = store_fix_read(f);
	assert_int_equal(7, past_each_of(t, "photos", TEN, note_call, &one));
	assert_int_equal(7, past_each(t, TEN, NULL, note_call, &all));
	store_read_end(t);
	assert_int_equal(1, one.n_calls);
	assert_int_equal(1, all.n_calls);
}

RECORDS_TEST(reading_the_whole_pinset_can_be_cancelled)
{
	struct spool dump = { .folder = f->folder };
	struct calls calls = { .folder = "photos" };
	struct buf times = BUF_INIT(0);
	const atomic_bool is_aborted = true;
	struct store_txn *t;

	fix_put(f, PIN(1, "photos"));
	t = store_fix_read(f);
	assert_int_equal(-ECANCELED, past_each(t, TEN, &is_aborted, note_call, &calls));
	assert_int_equal(-ECANCELED, past_times(t, TEN, &is_aborted, &times));
	assert_int_equal(-ECANCELED, past_dump(t, TEN, &is_aborted, &dump));
	store_read_end(t);
	buf_deinit(&times);
	spool_deinit(&dump);
}

/* ---- the times of changes ---- */

static void assert_times(struct store_fix *f, int64_t now_ms, const int64_t *want, size_t n)
{
	struct store_txn *t = store_fix_read(f);
	struct buf times = BUF_INIT(0);

	assert_int_equal(0, past_times(t, now_ms, NULL, &times));
	store_read_end(t);
	assert_int_equal(n, times.len / sizeof(*want));
	for (size_t i = 0; i < n; i++) {
		int64_t time_ms;

		memcpy(&time_ms, times.data + i * sizeof(time_ms), sizeof(time_ms));
		assert_int_equal(want[i], time_ms);
	}
	buf_deinit(&times);
}

#define TIMES(...) (int64_t[]){ __VA_ARGS__ }, sizeof((int64_t[]){ __VA_ARGS__ }) / sizeof(int64_t)

RECORDS_TEST(ordinary_pins_have_no_times)
{
	fix_hold(f, PIN(1, "ordinary", .is_foreign = true));
	assert_times(f, TEN, NULL, 0);
}

RECORDS_TEST(recent_changes_are_listed_by_the_second_and_old_ones_share_full_hours)
{
	hold_at(f, TEN + 2 * MINUTE + 1, 1, "photos");
	hold_at(f, TEN + 2 * MINUTE + 2, 2, "music");
	hold_at(f, TEN + 3 * MINUTE, 3, "letters");
	fix_put(f, PIN(4, "remote", .stored_ms = TEN + MINUTE));
	assert_times(f, TEN + HOUR,
		     TIMES(TEN + MINUTE, TEN + 2 * MINUTE + SECOND, TEN + 3 * MINUTE));
	assert_times(f, TEN + DAY, TIMES(TEN + HOUR));
}

RECORDS_TEST(a_state_without_a_full_hour_or_second_has_a_time_of_its_own)
{
	hold_at(f, TEN + MINUTE, 1, "photos");
	replace_at(f, TEN + 2 * MINUTE + 100, 2, "photos", TEN + MINUTE);
	fix_status(f, 2, STATUS_PINNED);
	replace_at(f, TEN + 2 * MINUTE + 200, 3, "photos", TEN + 2 * MINUTE);
	fix_status(f, 3, STATUS_PINNED);
	assert_times(f, TEN + DAY, TIMES(TEN + MINUTE, TEN + 2 * MINUTE + 100, TEN + HOUR));
	assert_state(f, "photos", TEN + 2 * MINUTE + 100, "2*");
}

RECORDS_TEST(the_moment_before_each_removal_is_listed)
{
	hold_at(f, TEN, 1, "photos");
	remove_at(f, TEN + 5 * MINUTE + 300, 1);
	fix_now_ms = TEN + 9 * MINUTE;
	fix_put(f, PIN(2, "remote", .end = VERSION_REMOVED));
	assert_times(f, TEN + DAY, TIMES(TEN, TEN + 5 * MINUTE, TEN + 9 * MINUTE - SECOND));
}

RECORDS_TEST(the_pinset_adds_the_times_between_two_records)
{
	hold_at(f, TEN, 1, "photos");
	remove_at(f, TEN + MINUTE, 1);
	fix_now_ms = TEN + 3 * MINUTE;
	fix_put(f, PIN(2, "photos", .stored_ms = TEN + 2 * MINUTE, .end = VERSION_REMOVED));
	hold_at(f, TEN + 4 * MINUTE, 3, "photos");
	assert_times(f, TEN + 5 * MINUTE,
		     TIMES(TEN, TEN + MINUTE - SECOND, TEN + 2 * MINUTE, TEN + 3 * MINUTE - SECOND,
			   TEN + 4 * MINUTE));
}

RECORDS_TEST(the_pinset_adds_the_times_before_and_after_the_records_of_a_name)
{
	replace_at(f, TEN + MINUTE, 2, "photos", TEN);
	fix_now_ms = TEN + 2 * MINUTE;
	fix_status(f, 2, STATUS_PINNED);
	replace_at(f, TEN + 3 * MINUTE, 3, "photos", TEN + MINUTE);
	assert_times(f, TEN + 4 * MINUTE,
		     TIMES(TEN, TEN + MINUTE, TEN + 2 * MINUTE, TEN + 3 * MINUTE - SECOND,
			   TEN + 3 * MINUTE));
}

/* ---- the changes ---- */

struct change_log {
	const char *folder;
	char text[256];
};

static int log_change(void *arg, const struct past_change *change)
{
	static const char *const kinds[] = { "added",   "oldest",   "changed",
					     "removed", "set back", "restored" };
	struct change_log *log = arg;
	const size_t n = strlen(log->text);

	if (strcmp(change->folder, log->folder) == 0)
		snprintf(log->text + n, sizeof(log->text) - n, "%s%s %u at %lld", n > 0 ? ", " : "",
			 kinds[change->kind], fix_number(&change->pin->cid),
			 (long long)(change->time_ms - TEN));
	return 0;
}

/* The times in @want are milliseconds after TEN. */
static void assert_changes(struct store_fix *f, const char *folder, const char *want)
{
	struct change_log log = { .folder = folder };
	struct store_txn *t = store_fix_read(f);

	assert_int_equal(0, past_changes(t, NULL, log_change, &log));
	store_read_end(t);
	assert_string_equal(want, log.text);
}

RECORDS_TEST(each_change_of_a_folder_is_listed_once_at_its_exact_time)
{
	fix_put(f, PIN(1, "photos"));
	fix_now_ms = TEN + 9500;
	fix_status(f, 1, STATUS_PINNED);
	replace_at(f, TEN + 20100, 2, "photos", TEN);
	fix_status(f, 2, STATUS_PINNED);
	remove_at(f, TEN + 30200, 2);
	fix_now_ms = TEN + 40300;
	fix_hold(f, PIN(2, "photos", .stored_ms = TEN + 20100));
	assert_changes(
	    f, "photos",
	    "added 1 at 9500, changed 2 at 20100, removed 2 at 30200, restored 2 at 40300");
}

RECORDS_TEST(a_handover_is_no_change_and_later_changes_come_from_the_pinset)
{
	hold_at(f, TEN + 100, 1, "photos");
	fix_now_ms = TEN + 10500;
	fix_status(f, 1, STATUS_REMOTE);
	assert_changes(f, "photos", "added 1 at 100");
	replace_at(f, TEN + 30000, 2, "photos", TEN);
	assert_changes(f, "photos", "added 1 at 100, changed 2 at 30000");
	assert_state(f, "photos", TEN + 29999, "1*");
}

RECORDS_TEST(a_rewind_is_one_change_that_begins_when_the_old_state_ends)
{
	hold_at(f, TEN, 1, "photos");
	replace_at(f, TEN + 10000, 2, "photos", TEN);
	fix_status(f, 2, STATUS_PINNED);
	fix_now_ms = TEN + 20100;
	fix_put(f, PIN(2, "photos", .stored_ms = TEN + 10000, .end = VERSION_DISPLACED));
	fix_put(f, PIN(1, "photos"));
	assert_changes(f, "photos", "added 1 at 0, changed 2 at 10000, set back 1 at 20100");
	fix_now_ms = TEN + 22500;
	fix_status(f, 1, STATUS_PINNED);
	assert_changes(f, "photos", "added 1 at 0, changed 2 at 10000, set back 1 at 20100");
	assert_state(f, "photos", TEN + 20099, "2*");
}

RECORDS_TEST(a_new_name_is_listed_at_the_time_of_the_rename)
{
	hold_at(f, TEN, 1, "photos");
	fix_now_ms = TEN + 10100;
	fix_hold(f, PIN(1, "pictures"));
	assert_changes(f, "photos", "added 1 at 0, removed 1 at 10100");
	assert_changes(f, "pictures", "added 1 at 10100");
}

RECORDS_TEST(neither_an_ordinary_pin_nor_the_oldest_kept_state_counts_as_added)
{
	fix_hold(f, PIN(1, "ordinary", .is_foreign = true));
	fix_hold(f, PIN(3, "photos", .made_from = 2));
	assert_changes(f, "ordinary", "");
	assert_changes(f, "photos", "oldest 3 at 0");
}

/* ---- the dump ---- */

/* The dump for @time_ms has exactly the @n pins of @want, in any order. */
static void assert_dump(struct store_fix *f, int64_t time_ms, const struct fix_pin *want, size_t n)
{
	struct spool dump = { .folder = f->folder };
	struct store_txn *t = store_fix_read(f);
	size_t n_bytes = 0;

	assert_int_equal(0, past_dump(t, time_ms, NULL, &dump));
	store_read_end(t);
	for (size_t i = 0; i < n; i++) {
		struct buf line = BUF_INIT(0);
		struct pin pin;

		fix_make(want[i], &pin);
		assert_int_equal(0, pin_json_line(&pin, &line));
		assert_int_equal(0, buf_byte(&line, '\n'));
		if (dump.len == 0 || !memmem(dump.data, dump.len, line.data, line.len))
			fail_msg("the dump lacks %.*sIt has:\n%.*s", (int)line.len,
				 (const char *)line.data, (int)dump.len, (const char *)dump.data);
		n_bytes += line.len;
		buf_deinit(&line);
		pin_deinit(&pin);
	}
	assert_int_equal(n_bytes, dump.len);
	spool_deinit(&dump);
}

#define PINS(...)                                                                                  \
	(struct fix_pin[]){ __VA_ARGS__ },                                                         \
	    sizeof((struct fix_pin[]){ __VA_ARGS__ }) / sizeof(struct fix_pin)

RECORDS_TEST(a_dump_has_the_present_ordinary_pins_as_they_are)
{
	const struct fix_pin named = PIN(1, "ordinary", .is_foreign = true, .expire_at = EXPIRY);
	const struct fix_pin unnamed = PIN(2, "", .is_foreign = true);

	fix_hold(f, PIN(3, "removed", .is_foreign = true));
	remove_at(f, TEN + HOUR, 3);
	fix_put(f, named);
	fix_put(f, unnamed);
	assert_dump(f, TEN, PINS(named, unnamed));
}

RECORDS_TEST(a_dump_has_the_versions_of_its_time_as_present_ones_without_an_expiry)
{
	fix_hold(f, PIN(1, "photos", .expire_at = EXPIRY));
	replace_at(f, TEN + HOUR, 2, "photos", TEN);
	replace_at(f, TEN + HOUR, 4, "remote", TEN);
	fix_remove(f, 1);
	assert_dump(f, TEN + MINUTE, PINS(PIN(1, "photos"), PIN(3, "remote")));
	assert_dump(f, TEN + HOUR,
		    PINS(PIN(2, "photos", .stored_ms = TEN + HOUR, .made_from = 1),
			 PIN(4, "remote", .stored_ms = TEN + HOUR, .made_from = 3)));
}

RECORDS_TEST(a_dump_has_all_concurrent_versions)
{
	hold_at(f, TEN, 1, "photos");
	hold_at(f, TEN, 2, "photos");
	assert_dump(f, TEN, PINS(PIN(1, "photos"), PIN(2, "photos")));
}

RECORDS_TEST(a_dump_lacks_the_folders_that_were_removed_before_or_created_after_its_time)
{
	hold_at(f, TEN, 1, "removed");
	hold_at(f, TEN, 2, "photos");
	fix_now_ms = TEN + MINUTE;
	fix_put(f, PIN(1, "removed", .end = VERSION_REMOVED));
	hold_at(f, TEN + DAY, 3, "new");
	assert_dump(f, TEN + HOUR, PINS(PIN(2, "photos")));
}

RECORDS_TEST(a_dump_keeps_the_present_version_of_a_folder_whose_state_is_unknown)
{
	const struct fix_pin present =
	    PIN(3, "photos", .stored_ms = TEN + HOUR, .made_from = 2, .expire_at = EXPIRY);

	fix_now_ms = TEN + HOUR;
	fix_put(f, PIN(2, "photos", .made_from = 1, .end = VERSION_REPLACED));
	fix_hold(f, present);
	assert_dump(f, TEN - 1, PINS(present));
	assert_dump(f, TEN, PINS(PIN(2, "photos", .made_from = 1)));
}

RECORDS_TEST(a_dump_restores_a_version_that_has_become_an_ordinary_pin)
{
	hold_at(f, TEN, 1, "photos");
	fix_now_ms = TEN + HOUR;
	fix_put(f, PIN(1, "", .is_foreign = true));
	assert_dump(f, TEN, PINS(PIN(1, "photos")));
}

RECORDS_TEST(a_dump_makes_a_replaced_pin_of_another_program_an_ordinary_pin_again)
{
	fix_now_ms = TEN + HOUR;
	fix_put(f, PIN(1, "photos", .is_foreign = true, .end = VERSION_REPLACED));
	fix_hold(f, PIN(2, "photos", .stored_ms = TEN + HOUR, .made_from = 1));
	assert_dump(f, TEN, PINS(PIN(1, "photos", .is_foreign = true)));
}

RECORDS_TEST(a_dump_gives_a_renamed_version_the_name_that_it_had)
{
	hold_at(f, TEN, 1, "pictures");
	hold_at(f, TEN, 2, "photos");
	fix_now_ms = TEN + HOUR;
	fix_hold(f, PIN(1, "photos"));
	fix_hold(f, PIN(2, "music"));
	assert_dump(f, TEN + MINUTE, PINS(PIN(1, "pictures"), PIN(2, "photos")));
}

RECORDS_TEST(a_folder_stays_as_it_is_if_the_time_is_in_a_gap_of_its_history)
{
	const struct fix_pin present = PIN(3, "photos", .stored_ms = TEN + DAY, .made_from = 2);

	hold_at(f, TEN, 1, "photos");
	remove_at(f, TEN + MINUTE, 1);
	fix_now_ms = TEN + DAY;
	fix_put(f, present);
	assert_dump(f, TEN + HOUR, PINS(present));
}

RECORDS_TEST(a_dump_leaves_out_an_ordinary_pin_that_has_taken_the_name_of_a_folder)
{
	hold_at(f, TEN, 1, "photos");
	replace_at(f, TEN + HOUR, 2, "photos", TEN);
	fix_status(f, 2, STATUS_PINNED);
	fix_put(f, PIN(2, "photos", .is_foreign = true));
	assert_dump(f, TEN, PINS(PIN(1, "photos")));
}
