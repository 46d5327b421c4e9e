/* Tests what happens to a state file that is damaged. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/context/state_file.h"
#include "cluster/members/marks.h"
#include "tests/lib/folder.h"

#define PEER_LINE "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN 0 1\n"
#define FOLDER_TEST(name) TEST_WITH(name, folder_make, folder_remove)

static bool is_number(json_t *entry)
{
	return json_is_integer(entry);
}

static bool prune_numbers(json_t *doc)
{
	return state_file_prune_list(doc, "list", is_number);
}

/* Reads the file "numbers". Returns the length of its list, or -1 if the file is not used. */
static int count_numbers(const char *folder)
{
	static const struct state_format format = { "numbers", 30, JSON_OBJECT, prune_numbers };
	json_t *doc;
	int n;

	assert_int_equal(0, state_file_read((struct state_folder){ folder }, &format, &doc));
	n = doc ? (int)json_array_size(json_object_get(doc, "list")) : -1;
	json_decref(doc);
	return n;
}

static size_t count_peers(const char *folder, const char *name)
{
	const struct cluster cluster = { .opt.data_folder = folder };
	struct buf list = BUF_INIT(8 * sizeof(struct peer_entry));
	size_t n;

	assert_int_equal(0, peer_list_load(&cluster, name, &list));
	peer_list(&list, &n);
	buf_deinit(&list);
	return n;
}

static void assert_content(const char *folder, const char *name, const char *expected)
{
	char *text = folder_get(folder, name);

	assert_string_equal(expected, text);
	free(text);
}

FOLDER_TEST(a_missing_or_valid_file_is_not_set_aside)
{
	assert_int_equal(-1, count_numbers(*state));
	folder_put(*state, "numbers", "{}");
	assert_int_equal(0, count_numbers(*state));
	folder_put(*state, "numbers", "\xef\xbb\xbf{\"list\":[1,2]}\r\n");
	assert_int_equal(2, count_numbers(*state));
	assert_false(folder_has(*state, "numbers.damaged"));
}

FOLDER_TEST(each_damaged_file_is_kept_under_a_name_of_its_own)
{
	static const struct {
		const char *text, *kept;
	} cases[] = {
		{ "{\"list\":[1", "numbers.damaged" },
		{ "", "numbers.damaged.2" },
		{ "[1]", "numbers.damaged.3" },
		{ "{\"list\":[1],\"\xe4\":1}", "numbers.damaged.4" },
		{ "{\"list\":[1,2,3,4,5,6,7,8,9,10,11]}", "numbers.damaged.5" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		folder_put(*state, "numbers", cases[i].text);
		assert_int_equal(-1, count_numbers(*state));
		assert_false(folder_has(*state, "numbers"));
	}
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_content(*state, cases[i].kept, cases[i].text);
}

FOLDER_TEST(a_folder_in_place_of_the_file_does_not_prevent_later_writes)
{
	json_t *doc = json_pack("{s[i]}", "list", 1);

	assert_int_equal(0, mkdir(path_in(*state, "numbers").s, 0700));
	assert_int_equal(-1, count_numbers(*state));
	assert_int_equal(
	    0, state_file_write_in((struct state_folder){ *state }, "numbers", doc, NULL));
	assert_int_equal(1, count_numbers(*state));
	json_decref(doc);
}

/* Opening a socket fails with ENXIO, as on a disk that is gone. */
FOLDER_TEST(an_offline_peer_does_not_replace_a_file_that_the_disk_fails_to_read)
{
	const struct cluster cluster = { .opt = { .data_folder = *state, .offline = true } };
	json_t *doc = json_object();

	assert_int_equal(0, state_file_write(&cluster, "numbers", doc, NULL));
	assert_int_equal(0, mknod(path_in(*state, "other").s, S_IFSOCK | 0600, 0));
	assert_int_equal(-ENXIO, state_file_write(&cluster, "other", doc, NULL));
	json_decref(doc);
}

FOLDER_TEST(the_valid_entries_of_a_damaged_file_stay_in_use)
{
	folder_put(*state, "numbers", "{\"list\":[1,\"x\",3]}");
	assert_int_equal(2, count_numbers(*state));
	assert_content(*state, "numbers", "{\"list\":[1,3]}");
	assert_content(*state, "numbers.damaged", "{\"list\":[1,\"x\",3]}");
	folder_put(*state, "numbers", "{\"list\":1}");
	assert_int_equal(0, count_numbers(*state));
	assert_content(*state, "numbers.damaged.2", "{\"list\":1}");
}

FOLDER_TEST(the_valid_lines_of_a_damaged_file_stay_in_use)
{
	folder_put(*state, "space", "rubbish\n" PEER_LINE);
	assert_int_equal(1, count_peers(*state, "space"));
	assert_content(*state, "space", PEER_LINE);
	assert_content(*state, "space.damaged", "rubbish\n" PEER_LINE);
}

FOLDER_TEST(a_command_without_a_running_peer_leaves_a_damaged_file_as_it_is)
{
	struct buf list = BUF_INIT(8 * sizeof(struct peer_entry));

	folder_put(*state, "seen", "rubbish\n" PEER_LINE);
	assert_int_equal(0, peer_list_read(*state, "seen", &list));
	assert_int_equal(sizeof(struct peer_entry), list.len);
	assert_content(*state, "seen", "rubbish\n" PEER_LINE);
	buf_deinit(&list);
}

FOLDER_TEST(a_peer_with_a_damaged_list_of_members_has_still_been_in_a_cluster)
{
	assert_int_equal(0, path_write_atomic(path_in(*state, "seen").s, "\0\0\0", 3, 0600, NULL));
	assert_int_equal(0, count_peers(*state, "seen"));
	assert_content(*state, "seen", "");
	assert_true(folder_has(*state, "seen.damaged"));
}

FOLDER_TEST(an_empty_list_and_the_first_line_of_a_balancing_plan_are_no_damage)
{
	char line[PEERID_TEXT_MAX + 8];

	folder_put(*state, "balance", "");
	assert_int_equal(0, count_peers(*state, "balance"));
	snprintf(line, sizeof(line), "%s 0 7\n", peerid_text(&marks_cluster).s);
	folder_put(*state, "balance", line);
	assert_int_equal(1, count_peers(*state, "balance"));
	assert_false(folder_has(*state, "balance.damaged"));
}
