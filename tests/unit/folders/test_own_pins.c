/* Which names a newcomer has to leave, and which names it takes. */
#include "tests/lib/unit.h"

#include <string.h>

#include "folders/joining/own_pins.h"

static const struct name_side folder = { .has_present = true, .is_of_files = true };
static const struct name_side removed = { .has_earlier = true, .is_of_files = true };
static const struct name_side by_hand = { .has_present = true }, unused;

static bool clash(struct name_side own, struct name_side theirs)
{
	return own_pins_clash(&(struct name_sides){ .own = own, .theirs = theirs });
}

TEST(a_newcomer_leaves_a_name_that_the_cluster_uses_unless_all_pins_were_made_by_hand)
{
	assert_true(clash(folder, folder) && clash(folder, by_hand) && clash(by_hand, folder));
	assert_true(clash(removed, folder) && clash(removed, removed));
	assert_false(clash(by_hand, by_hand));
	assert_false(clash(folder, removed));
	assert_false(clash(folder, unused) || clash(unused, folder));
	assert_false(own_pins_clash(
	    &(struct name_sides){ .own = folder, .theirs = folder, .are_related = true }));
}

static void assert_new_name(const char *expected, const char *name, bool is_file, const char *host,
			    unsigned number)
{
	char result[NAME_FOLDER_MAX + 1];

	own_pins_new_name(name, is_file, host, number, result);
	assert_string_equal(expected, result);
}

TEST(the_new_name_ends_in_the_host_and_a_file_keeps_its_extension)
{
	assert_new_name("site.bob-pc", "site", false, "bob-pc", 1);
	assert_new_name("example.org.bob-pc-2", "example.org", false, "bob-pc", 2);
	assert_new_name("notes.bob-pc.txt", "notes.txt", true, "bob-pc", 1);
	assert_new_name(".profile.bob-pc", ".profile", true, "bob-pc", 1);
	assert_new_name("my site.a-b-c-", "my site", false, "a/b c\n", 1);
}

TEST(a_long_name_is_cut_between_characters)
{
	char name[NAME_FOLDER_MAX + 1] = "", result[NAME_FOLDER_MAX + 1];

	for (size_t i = 0; i < NAME_FOLDER_MAX; i += 2)
		memcpy(name + i, "\xc3\xa4", 3);
	own_pins_new_name(name, false, "bob-pc", 1, result);
	assert_int_equal(0, name_check(result));
	assert_int_equal(NAME_FOLDER_MAX - 1, strlen(result));
	assert_string_equal("\xc3\xa4.bob-pc", result + strlen(result) - 9);
}
