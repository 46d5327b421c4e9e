/*
 * Tests each row of the table in content/fallback.h. A present pin of another program cannot win
 * the search itself, so the tests of the first rows use one to show that no search begins.
 */
#include "tests/lib/unit.h"

#include "store/versions/notes.h"
#include "tests/unit/content/fallback_fixture.h"

static void lose_pin(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_write(f);

	assert_int_equal(0, checks_put(t, &cid, &(struct check_record){ .has_lost_pin = true }));
	assert_int_equal(0, store_commit(t));
}

/* ---- the copy of the present version ---- */

/* Row 1 */
RECORDS_TEST(no_older_files_replace_a_version_that_is_or_was_whole)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 2));
	put(f, 2, PRESENT, WHOLE, .is_foreign = true);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 2, PRESENT, PROBABLE, .is_foreign = true);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 2, PRESENT, AWAITED, "a", .is_foreign = true, .was_whole = true);
	assert_int_equal(0, fallback_of(f, 2));
}

/* Row 2 */
RECORDS_TEST(no_older_files_replace_a_version_whose_pin_kubo_has_lost)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, NONE, .is_foreign = true);
	assert_int_equal(1, fallback_of(f, 2));
	lose_pin(f, 2);
	assert_int_equal(0, fallback_of(f, 2));
}

/* Row 3 */
RECORDS_TEST(a_handover_does_not_end_the_fallback_from_an_awaited_copy)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, PROBABLE, "a");
	assert_int_equal(1, fallback_of(f, 2));
}

/* ---- each other version ---- */

/* Rows 4 and 17 */
RECORDS_TEST(the_fallback_is_the_last_version_that_is_here)
{
	put(f, 5, PRESENT, NONE);
	put(f, 4, EARLIER, NONE);
	assert_int_equal(0, fallback_of(f, 5));
	put(f, 2, LAST, WHOLE);
	put(f, 1, EARLIER, WHOLE);
	assert_int_equal(2, fallback_of(f, 5));
	put(f, 3, EARLIER, PROBABLE);
	assert_int_equal(3, fallback_of(f, 5));
}

/* Rows 1 and 4 */
RECORDS_TEST(a_usable_version_is_shown_and_can_be_a_fallback)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, USABLE, "a");
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 3, PRESENT, AWAITED, "ab");
	assert_int_equal(2, fallback_of(f, 3));
}

/* Row 5 */
RECORDS_TEST(a_version_whose_pin_kubo_has_lost_can_be_a_fallback)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, EARLIER, NONE);
	put(f, 3, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 3));
	lose_pin(f, 2);
	assert_int_equal(2, fallback_of(f, 3));
}

/* Row 6 */
RECORDS_TEST(a_version_with_awaited_holes_is_a_fallback_only_if_it_was_whole)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, EARLIER, PROBABLE, "a");
	put(f, 3, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 3));
	put(f, 2, EARLIER, PROBABLE, "a", .was_whole = true);
	assert_int_equal(2, fallback_of(f, 3));
}

/* Row 7 */
RECORDS_TEST(a_suffixed_pin_or_one_of_another_program_is_no_fallback)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, EARLIER, WHOLE, .is_suffixed = true);
	put(f, 3, PRESENT, WHOLE, .is_foreign = true);
	put(f, 4, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 4));
}

/* Row 8 */
RECORDS_TEST(what_a_name_had_before_its_removal_does_not_return)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, EARLIER, NONE, .is_removed = true);
	put(f, 4, PRESENT, NONE);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 2, EARLIER, WHOLE, .is_removed = true);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 3, EARLIER, WHOLE);
	assert_int_equal(3, fallback_of(f, 4));
}

/* Row 9 */
RECORDS_TEST(a_version_with_a_former_name_is_a_fallback_once_that_name_is_gone)
{
	put(f, 1, PRESENT, WHOLE, .alice = 1);
	put(f, 2, PRESENT, NONE, .alice = 1, .bob = 2, .name = "pictures", .update = 1);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 1, EARLIER, WHOLE, .alice = 1);
	assert_int_equal(1, fallback_of(f, 2));
}

/* Row 10 */
RECORDS_TEST(a_name_with_a_damaged_last_version_has_no_fallback)
{
	const struct note without_cid = { .kind = NOTE_LAST_VERSION, .folder = "photos" };
	struct store_txn *t;

	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 2));
	t = store_fix_write(f);
	assert_int_equal(0, notes_put(t, &without_cid));
	assert_int_equal(0, store_commit(t));
	assert_int_equal(0, fallback_of(f, 2));
}

/* Rows 11 and 12 */
RECORDS_TEST(an_own_incomplete_version_comes_before_a_complete_one_without_its_edit)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5);
	put(f, 2, PRESENT, NONE, .alice = 7);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 3, PRESENT, NONE, .alice = 7, .bob = 8);
	put(f, 4, PRESENT, NONE, .alice = 7, .bob = 9);
	assert_int_equal(2, fallback_of(f, 4));
	fix_remove(f, 2);
	assert_int_equal(0, fallback_of(f, 4));
}

/* Row 13 */
RECORDS_TEST(a_concurrent_version_is_a_fallback_only_with_the_same_name_and_without_an_own_edit)
{
	put(f, 1, EARLIER, WHOLE, .bob = 5);
	put(f, 2, PRESENT, NONE, .bob = 3);
	assert_int_equal(1, fallback_of(f, 2));
	put(f, 2, PRESENT, NONE, .alice = 2, .bob = 3);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 2, PRESENT, NONE, .bob = 3, .name = "pictures", .update = 1);
	assert_int_equal(0, fallback_of(f, 2));
}

/* Row 14 */
RECORDS_TEST(another_folder_with_the_name_is_a_fallback_only_if_it_is_present_or_was_replaced)
{
	put(f, 1, PRESENT, WHOLE, .alice = 1);
	put(f, 2, PRESENT, NONE, .bob = 2);
	assert_int_equal(1, fallback_of(f, 2));
	put(f, 1, EARLIER, WHOLE, .alice = 1);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 2, PRESENT, NONE, .bob = 2, .update = 1);
	assert_int_equal(1, fallback_of(f, 2));
}

/* ---- the order of versions ---- */

/* Row 15 */
RECORDS_TEST(a_version_with_a_copy_comes_before_the_one_that_the_own_edit_has_made)
{
	put(f, 1, EARLIER, WHOLE, .alice = 7, .bob = 6);
	put(f, 2, EARLIER, NONE, .alice = 7, .bob = 6);
	put(f, 3, PRESENT, NONE, .alice = 7, .bob = 9);
	assert_int_equal(1, fallback_of(f, 3));
}

/* Row 16 */
RECORDS_TEST(an_imported_version_comes_before_the_later_one_that_it_has_displaced)
{
	put(f, 1, EARLIER, WHOLE, .bob = 5, .stored = 20);
	put(f, 2, EARLIER, WHOLE, .bob = 4, .stored = 30);
	put(f, 4, PRESENT, NONE, .bob = 7);
	assert_int_equal(1, fallback_of(f, 4));
	put(f, 3, EARLIER, WHOLE, .bob = 6, .stored = 10);
	assert_int_equal(3, fallback_of(f, 4));
}

/* ---- the winner ---- */

/* Row 18 */
RECORDS_TEST(a_peer_without_any_copy_does_not_fall_back_to_its_own_last_edit)
{
	put(f, 2, EARLIER, NONE, .alice = 7);
	put(f, 3, PRESENT, NONE, .alice = 7, .bob = 8);
	assert_int_equal(0, fallback_of(f, 3));
	put(f, 1, EARLIER, WHOLE, .alice = 5);
	assert_int_equal(2, fallback_of(f, 3));
}

/* Row 19 */
RECORDS_TEST(the_version_that_the_own_edit_has_made_does_not_stand_in_for_itself)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5);
	put(f, 2, PRESENT, NONE, .alice = 7);
	assert_int_equal(0, fallback_of(f, 2));
}

/* Row 20 */
RECORDS_TEST(a_former_holder_does_not_fall_back_past_a_version_that_has_expired)
{
	put(f, 1, LAST, WHOLE);
	put(f, 3, PRESENT, REMOTE, .update = 1);
	assert_int_equal(1, fallback_of(f, 3));
	put(f, 3, PRESENT, REMOTE, .update = 2);
	assert_int_equal(0, fallback_of(f, 3));
}

/* Row 21 */
RECORDS_TEST(a_former_holder_falls_back_only_to_the_version_directly_before_the_present_one)
{
	put(f, 1, EARLIER, REMOTE);
	put(f, 2, EARLIER, WHOLE);
	put(f, 4, PRESENT, REMOTE, .update = 2);
	assert_int_equal(2, fallback_of(f, 4));
	put(f, 3, EARLIER, REMOTE, .update = 2);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 4, PRESENT, REMOTE, .bob = 4, .update = 2);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 4, PRESENT, NONE, .update = 2);
	assert_int_equal(2, fallback_of(f, 4));
}

/* Row 21 */
RECORDS_TEST(a_former_holder_falls_back_to_a_side_of_a_merge_but_no_further)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5, .bob = 1);
	put(f, 2, EARLIER, REMOTE, .alice = 2, .bob = 6);
	put(f, 4, PRESENT, REMOTE, .alice = 5, .bob = 7, .update = 1);
	assert_int_equal(1, fallback_of(f, 4));
	put(f, 3, EARLIER, REMOTE, .alice = 5, .bob = 6, .update = 1);
	assert_int_equal(0, fallback_of(f, 4));
}
