/* Tests which version stands in for a present one. */
#include "tests/lib/unit.h"

#include "tests/unit/content/fallback_fixture.h"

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

RECORDS_TEST(a_former_holder_falls_back_to_a_side_of_a_merge_but_no_further)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5, .bob = 1);
	put(f, 2, EARLIER, REMOTE, .alice = 2, .bob = 6);
	put(f, 4, PRESENT, REMOTE, .alice = 5, .bob = 7, .update = 1);
	assert_int_equal(1, fallback_of(f, 4));
	put(f, 3, EARLIER, REMOTE, .alice = 5, .bob = 6, .update = 1);
	assert_int_equal(0, fallback_of(f, 4));
}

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

RECORDS_TEST(a_usable_version_is_shown_and_can_be_a_fallback)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, USABLE, "a");
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 3, PRESENT, AWAITED, "ab");
	assert_int_equal(2, fallback_of(f, 3));
}
