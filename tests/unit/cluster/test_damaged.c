/* The lines of status/damaged that come from the error texts of pins. */
#include "tests/lib/unit.h"

#include "cluster/damage/damaged.h"
#include "tracker/core/partial.h"
#include "types/damage_report.h"

#define PIN "bafkqaaa"

static void check_line(const char *error, const char *line)
{
	struct buf out = BUF_INIT(0);
	struct cid cid;

	assert_int_equal(0, cid_parse(PIN, strlen(PIN), &cid, NULL));
	assert_int_equal(0, damaged_write_stored(&cid, error, strlen(error), &out));
	assert_int_equal(0, buf_terminate(&out));
	assert_string_equal(line, (const char *)out.data);
	buf_deinit(&out);
}

TEST(the_error_text_gives_back_the_block_and_the_path)
{
	static const char *const cases[][2] = {
		{ "", PIN " bafkb .\n" },
		{ "a", PIN " bafkb a\n" },
		{ "two\nlines", PIN " bafkb two\\nlines\n" },
		{ "a: the block x is wrong or lost",
		  PIN " bafkb a: the block x is wrong or lost\n" },
	};
	char error[STATUS_ERROR_MAX];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		partial_damage_error(cases[i][0], "bafkb", error);
		check_line(error, cases[i][1]);
	}
}

TEST(an_error_text_that_names_no_damaged_block_gives_no_line)
{
	check_line("", "");
	check_line("the block bafkb is wrong or lost", "");
	check_line(STATUS_DAMAGED "blocks are wrong or lost, and are being fetched again", "");
	check_line(STATUS_DAMAGED "the block is wrong or lost", "");
}

static bool accepts_path(const char *path)
{
	struct damage_report_hole hole = { .path = path, .path_len = (uint16_t)strlen(path) };
	struct buf holes = BUF_INIT(0), all = BUF_INIT(0);
	struct damage_report_copy copy = { .n_awaited = 0 };
	bool is_valid;

	cid_of_block(CODEC_RAW, "", 0, &hole.cid);
	cid_copy(&copy.cid, &hole.cid);
	assert_int_equal(0, damage_report_add_hole(&holes, &hole));
	copy.holes = (struct damage_report){ .data = holes.data, .len = holes.len };
	assert_int_equal(0, damage_report_add_copy(&all, &copy));
	is_valid =
	    damage_report_is_valid((struct damage_report){ .data = all.data, .len = all.len });
	buf_deinit(&holes);
	buf_deinit(&all);
	return is_valid;
}

TEST(another_peer_cannot_name_a_missing_file_outside_its_folder)
{
	assert_true(accepts_path("") && accepts_path("old/..3.jpg"));
	assert_false(accepts_path("../../Documents"));
	assert_false(accepts_path("old/.."));
	assert_false(accepts_path("/"));
}
