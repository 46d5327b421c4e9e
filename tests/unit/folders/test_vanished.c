/* Tests the report of folders that have left the pinset without an earlier version. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include <errno.h>

#include "folders/versions/vanished.h"
#include "tests/unit/store/records_fixture.h"

/* The result of looking at all records. @line is empty if nothing is reported. */
struct report {
	size_t n; /* the number of folders that are gone, also if they are too few for a report */
	struct problem_lines lines;
};

static struct dismissals dismissals;

static struct report report_now(struct store_fix *f)
{
	struct store_txn *t = store_fix_read(f);
	struct timeline timeline = { .n = 0 };
	struct vanished vanished = { .dismissals = &dismissals };
	struct report report = { .n = 0 };
	struct problems problems = { .n = 0 };
	int r;

	while ((r = timeline_read_next(t, &timeline)) == 0)
		assert_int_equal(0, vanished_add(&vanished, t, &timeline, fix_now_ms));
	assert_int_equal(-ENOENT, r);
	timeline_deinit(&timeline);
	store_read_end(t);
	vanished_report(&vanished, 14, &problems);
	report.lines = take_lines(&problems);
	for (size_t i = 0; i < vanished.gone.n; i++)
		report.n += !vanished.gone.versions[i].is_temporary;
	vanished_deinit(&vanished);
	return report;
}

static void assert_reported(struct store_fix *f, const char *part)
{
	const struct report report = report_now(f);

	if (!strstr(report.lines.s, part))
		fail_msg("\"%s\" lacks \"%s\"", report.lines.s, part);
}

static void assert_silent(struct store_fix *f)
{
	const struct report report = report_now(f);

	assert_string_equal("", report.lines.s);
}

/* Holds a version for a minute, after which its pin is removed. */
static void vanish(struct store_fix *f, unsigned number, const char *name)
{
	fix_hold(f, PIN(number, name));
	fix_now_ms += MINUTE;
	fix_remove(f, number);
}

/* ---- which folders have vanished ---- */

RECORDS_TEST(a_folder_counts_as_vanished_for_a_day)
{
	vanish(f, 1, "photos");
	fix_now_ms += DAY - 1;
	assert_int_equal(1, report_now(f).n);
	fix_now_ms++;
	assert_int_equal(0, report_now(f).n);
}

RECORDS_TEST(a_folder_whose_pin_has_lost_its_name_has_vanished_but_a_renamed_one_has_not)
{
	fix_hold(f, PIN(1, "photos"));
	fix_put(f, PIN(1, "pictures"));
	assert_int_equal(0, report_now(f).n);
	fix_put(f, PIN(1, ""));
	assert_int_equal(1, report_now(f).n);
}

RECORDS_TEST(a_removed_folder_vanishes_only_with_its_earlier_version)
{
	fix_hold(f, PIN(1, "photos"));
	fix_put(f, PIN(1, "photos", .end = VERSION_REMOVED));
	assert_int_equal(0, report_now(f).n);
	fix_remove(f, 1);
	assert_int_equal(1, report_now(f).n);
}

RECORDS_TEST(a_folder_that_has_a_present_version_again_has_not_vanished)
{
	vanish(f, 1, "photos");
	fix_put(f, PIN(2, "photos", .stored_ms = fix_now_ms, .made_from = 1));
	assert_int_equal(0, report_now(f).n);
	fix_status(f, 2, STATUS_PINNED);
	assert_int_equal(0, report_now(f).n);
}

RECORDS_TEST(a_new_folder_with_the_name_of_a_vanished_one_does_not_end_the_report)
{
	vanish(f, 1, "photos");
	fix_put(f, PIN(2, "photos", .stored_ms = fix_now_ms));
	assert_reported(f, "returns as NAME.restored");
	fix_status(f, 2, STATUS_PINNED);
	assert_reported(f, "returns as NAME.restored");
	fix_put(f, PIN(1, "photos.restored"));
	assert_silent(f);
}

RECORDS_TEST(an_older_version_is_no_substitute_for_a_last_state_that_has_vanished)
{
	fix_put(f, PIN(1, "photos", .stored_ms = TEN - HOUR, .end = VERSION_REPLACED));
	vanish(f, 2, "photos");
	assert_int_equal(1, report_now(f).n);
}

RECORDS_TEST(a_successor_that_this_peer_has_never_held_is_a_substitute)
{
	fix_hold(f, PIN(1, "photos"));
	fix_now_ms += MINUTE;
	fix_put(f, PIN(1, "photos", .end = VERSION_REPLACED));
	fix_put(f, PIN(2, "photos", .stored_ms = fix_now_ms, .end = VERSION_REMOVED));
	fix_remove(f, 1);
	assert_int_equal(0, report_now(f).n);
	fix_remove(f, 2);
	assert_int_equal(1, report_now(f).n);
}

RECORDS_TEST(temporary_files_do_not_count_as_vanished)
{
	vanish(f, 1, ".notes.swp");
	vanish(f, 2, "notes~");
	vanish(f, 3, "notes");
	assert_int_equal(1, report_now(f).n);
}

RECORDS_TEST(a_version_is_reported_after_a_reset_until_it_returns)
{
	fix_hold(f, PIN(2, "photos"));
	assert_int_equal(0, store_clean(f->store));
	fix_now_ms += 2 * DAY;
	assert_reported(f, "files/photos had a version before this peer was reset");
	fix_hold(f, PIN(1, "photos", .stored_ms = TEN - HOUR));
	assert_reported(f, "files/photos had a version before this peer was reset");
	fix_put(f, PIN(2, "photos"));
	assert_silent(f);
	fix_status(f, 2, STATUS_PINNED);
	fix_remove(f, 2);
	assert_silent(f);
}

/* ---- the report ---- */

RECORDS_TEST(two_vanished_folders_are_not_reported_while_others_remain_but_three_are)
{
	fix_hold(f, PIN(9, "remains"));
	vanish(f, 1, "photos");
	vanish(f, 2, "music");
	assert_silent(f);
	vanish(f, 3, "letters");
	assert_reported(f, "3 folders have vanished");
}

RECORDS_TEST(the_only_folder_of_a_peer_is_reported_with_the_way_back)
{
	assert_silent(f);
	vanish(f, 1, "photos");
	assert_reported(f, "1 folder has vanished from files/ without earlier versions: photos. ");
	assert_reported(f, " files/~versions/ for 14 days");
	assert_reported(f, " cp files/~versions/2026-01-01T10-00-59Z.vanished.json state/import\n");
}

RECORDS_TEST(the_report_names_the_last_moment_before_the_first_folder_has_vanished)
{
	static const char *const names[] = { "a", "b", "c", "d" };

	for (unsigned i = 0; i < 4; i++)
		fix_hold(f, PIN(i, names[i]));
	for (unsigned i = 0; i < 4; i++) {
		fix_now_ms += MINUTE + 500;
		fix_remove(f, (i + 1) % 4);
	}
	assert_reported(f, "files/~versions/2026-01-01T10-01-00Z.vanished.json");
}

RECORDS_TEST(the_reported_time_has_milliseconds_if_no_full_second_has_all_last_states)
{
	fix_hold(f, PIN(1, "photos"));
	fix_now_ms = TEN + MINUTE + 100;
	fix_hold(f, PIN(2, "music"));
	fix_now_ms = TEN + MINUTE + 300;
	fix_remove(f, 1);
	fix_remove(f, 2);
	assert_reported(f, "files/~versions/2026-01-01T10-01-00.299Z.vanished.json");
}

RECORDS_TEST(the_report_names_the_folders_that_stay_deleted_and_does_not_go_back_before_them)
{
	fix_hold(f, PIN(1, "scratch"));
	fix_now_ms += MINUTE;
	fix_put(f, PIN(1, "scratch", .end = VERSION_REMOVED));
	fix_now_ms += MINUTE;
	vanish(f, 2, "docs");
	fix_remove(f, 1);
	assert_reported(f, "1 folder has vanished from files/ without earlier versions: docs. ");
	assert_reported(f, "leaves out: scratch. ");
	assert_reported(f, "files/~versions/2026-01-01T10-02-59Z.vanished.json");
}

RECORDS_TEST(the_report_says_if_this_peer_has_not_held_the_last_state)
{
	fix_hold(f, PIN(1, "photos"));
	fix_put(f, PIN(1, "photos", .end = VERSION_REPLACED));
	fix_remove(f, 1);
	assert_reported(f, "For 1 of these folders, that copy may not be the last state");
}

RECORDS_TEST(names_are_reported_as_files_shows_them_but_on_one_line)
{
	vanish(f, 1, "50%\nless");
	assert_reported(f, ": 50%\\nless. ");
}

static size_t count_names(struct store_fix *f)
{
	const struct report report = report_now(f);
	size_t n = 0;

	for (const char *at = report.lines.s; (at = strchr(at, '#')); at++)
		n++;
	return n;
}

RECORDS_TEST(the_report_lists_at_most_five_names)
{
	static const char *const names[] = { "1#", "2#", "3#", "4#", "5#", "6#", "7#" };

	for (unsigned i = 0; i < 7; i++) {
		vanish(f, i, names[i]);
		assert_int_equal(i < 5 ? i + 1 : 5, count_names(f));
		assert_reported(f, i < 5 ? "#. This" : "#, .... This");
	}
	assert_reported(f, "7 folders have vanished");
}

RECORDS_TEST(after_a_dismissal_the_report_has_only_the_folders_that_vanish_later)
{
	vanish(f, 1, "photos");
	dismissals =
	    (struct dismissals){ 1, { { PROBLEM_FOLDERS_VANISHED, { fix_now_ms, fix_now_ms } } } };
	assert_silent(f);
	vanish(f, 2, "music");
	assert_reported(f, "1 folder has vanished from files/ without earlier versions: music. ");
	assert_reported(f, "files/~versions/2026-01-01T10-01-59Z.vanished.json");
	dismissals.n = 0;
}
