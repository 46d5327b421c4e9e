/* Tests which time a merge gives to a folder. */
#include "tests/lib/unit.h"

#include "tests/unit/content/merging_fixture.h"
#include "util/clock.h"

static int64_t time_of_site(struct overlay *overlay)
{
	return peer_node(overlay, OVERLAY_ROOT, "site")->attr.mtime_ns;
}

/* Returns by how much the merge advances the later one of the two times of "site". */
static int64_t merge_and_measure(void)
{
	const int64_t ours = time_of_site(here), theirs = time_of_site(there);

	store_both_and_merge();
	return time_of_site(here) - (ours > theirs ? ours : theirs);
}

MERGE_TEST(a_folder_gets_a_new_time_if_the_side_with_the_later_time_gains_a_name)
{
	store_site(1);
	write_file(here, top(here, "site"), "ours", "here");
	osim.now_ms += 5000;
	write_file(there, top(there, "site"), "theirs", "there");
	assert_int_equal(NS_PER_S, merge_and_measure());
}

MERGE_TEST(a_folder_gets_a_new_time_if_that_side_loses_a_name)
{
	store_site(1);
	assert_int_equal(0, overlay_remove(here, top(here, "site"), "0", false));
	osim.now_ms += 5000;
	write_file(there, top(there, "site"), "theirs", "there");
	assert_int_equal(NS_PER_S, merge_and_measure());
}

MERGE_TEST(a_folder_gets_a_new_time_for_a_conflict_copy)
{
	store_site(1);
	write_file(here, top(here, "site"), "0", "here");
	osim.now_ms += 5000;
	write_file(there, top(there, "site"), "0", "there");
	assert_int_equal(NS_PER_S, merge_and_measure());
}

/* Only the side with the earlier time gains a name. */
static int64_t measure_one_new_name(int64_t apart_ms)
{
	store_site(1);
	osim.now_ms += 1000 - osim.now_ms % 1000;
	write_file(here, top(here, "site"), "0", "here");
	osim.now_ms += apart_ms;
	write_file(there, top(there, "site"), "theirs", "there");
	return merge_and_measure();
}

MERGE_TEST(a_folder_gets_the_later_time_if_that_side_keeps_its_names)
{
	assert_int_equal(0, measure_one_new_name(5000));
}

MERGE_TEST(a_time_within_the_same_second_is_no_new_time)
{
	assert_int_equal(NS_PER_S, measure_one_new_name(300));
}
