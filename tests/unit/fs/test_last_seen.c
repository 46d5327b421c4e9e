#include "tests/lib/unit.h"

#include "fs/last_seen.h"

#define TAR 100
#define OTHER 200
#define FILE_ID 7
#define OLD 71
#define NEW 72

TEST(a_program_finds_the_revision_that_it_was_told_of_for_a_second)
{
	struct last_seen_table s = { 0 };

	assert_int_equal(last_seen_lookup(&s, TAR, FILE_ID, OLD, 1), OLD);
	assert_int_equal(last_seen_lookup(&s, TAR, FILE_ID, NEW, LAST_SEEN_MS), OLD);
	assert_int_equal(last_seen_lookup(&s, OTHER, FILE_ID, NEW, LAST_SEEN_MS), NEW);
	assert_true(last_seen_keeps(&s, OLD, LAST_SEEN_MS));
	assert_false(last_seen_keeps(&s, OLD, LAST_SEEN_MS + 2));
	assert_int_equal(last_seen_lookup(&s, TAR, FILE_ID, NEW, LAST_SEEN_MS + 2), NEW);
}

TEST(a_program_that_has_read_a_file_or_may_know_of_a_change_finds_the_present_revision)
{
	struct last_seen_table s = { 0 };

	last_seen_lookup(&s, TAR, FILE_ID, OLD, 1);
	last_seen_forget(&s, TAR, OLD);
	assert_int_equal(last_seen_lookup(&s, TAR, FILE_ID, NEW, 2), NEW);
	last_seen_forget(&s, TAR, 0);
	assert_false(last_seen_keeps(&s, 0, 3));
	assert_int_equal(last_seen_lookup(&s, TAR, FILE_ID, OLD, 3), OLD);
}

TEST(a_series_of_changes_forgets_revisions_once_and_again_after_each_new_lookup)
{
	struct last_seen_table s = { 0 };

	assert_false(last_seen_note_change(&s, OTHER, 1));
	last_seen_lookup(&s, TAR, FILE_ID, OLD, 1);
	assert_true(last_seen_note_change(&s, OTHER, 2));
	assert_false(last_seen_note_change(&s, OTHER, 3));
	assert_true(last_seen_note_change(&s, TAR, 4));
	last_seen_forget(&s, TAR, 0);
	last_seen_lookup(&s, TAR, FILE_ID, NEW, 5);
	assert_true(last_seen_note_change(&s, TAR, 6));
}

TEST(a_full_table_drops_the_oldest_program)
{
	struct last_seen_table s = { 0 };

	for (int i = 0; i <= LAST_SEEN_MAX; i++)
		last_seen_lookup(&s, TAR + i, FILE_ID, OLD + i, i + 1);
	assert_false(last_seen_keeps(&s, OLD, LAST_SEEN_MAX));
	assert_true(last_seen_keeps(&s, OLD + 1, LAST_SEEN_MAX));
}

TEST(a_removed_file_is_missing_for_who_removed_it_alone)
{
	struct last_seen_table s = { 0 };

	last_seen_lookup(&s, TAR, FILE_ID, OLD, 0);
	last_seen_remove(&s, TAR, FILE_ID, 0);
	last_seen_forget(&s, TAR, 0); /* because of the next removal */
	assert_true(last_seen_is_removed(&s, TAR, FILE_ID, LAST_SEEN_REMOVED_MS));
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID + 1, 1));
	assert_false(last_seen_is_removed(&s, OTHER, FILE_ID, 1));
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID, LAST_SEEN_REMOVED_MS + 1));
	assert_false(last_seen_keeps(&s, 0, LAST_SEEN_REMOVED_MS + 1));
}

TEST(removed_files_return_when_the_program_has_rested)
{
	const int64_t later = LAST_SEEN_REMOVED_MS, end = 2 * LAST_SEEN_REMOVED_MS;
	struct last_seen_table s = { 0 };

	last_seen_remove(&s, TAR, FILE_ID, 0);
	last_seen_remove(&s, OTHER, FILE_ID, 0);
	last_seen_remove(&s, TAR, FILE_ID + 1, later);
	assert_true(last_seen_is_removed(&s, TAR, FILE_ID, end));
	assert_false(last_seen_is_removed(&s, OTHER, FILE_ID, end));
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID, end + 1));
	last_seen_remove(&s, TAR, FILE_ID + 1, end + 1);
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID, end + 1));
}

TEST(a_file_that_was_created_again_is_there_for_all)
{
	struct last_seen_table s = { 0 };

	last_seen_remove(&s, TAR, FILE_ID, 0);
	last_seen_remove(&s, OTHER, FILE_ID, 0);
	last_seen_remove(&s, TAR, FILE_ID + 1, 0);
	last_seen_return(&s, FILE_ID);
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID, 1));
	assert_false(last_seen_is_removed(&s, OTHER, FILE_ID, 1));
	assert_true(last_seen_is_removed(&s, TAR, FILE_ID + 1, 1));
	last_seen_return(&s, 0);
	assert_false(last_seen_is_removed(&s, TAR, FILE_ID + 1, 1));
}

TEST(programs_that_list_the_tree_do_not_show_a_removed_file)
{
	struct last_seen_table s = { 0 };

	last_seen_remove(&s, TAR, FILE_ID, 0);
	for (int i = 1; i <= 2 * LAST_SEEN_MAX; i++)
		last_seen_lookup(&s, OTHER, FILE_ID + i, OLD, 1);
	assert_true(last_seen_is_removed(&s, TAR, FILE_ID, 1));
}
