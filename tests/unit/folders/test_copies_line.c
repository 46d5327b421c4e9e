/* The lines that users write to status/copies and status/keep. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "folders/copies/copies_line.h"

static void assert_parsed(const char *text, const char *expected)
{
	struct buf lines = BUF_INIT(0), shown = BUF_INIT(0);
	const struct copies_line *all;

	assert_int_equal(0, copies_lines_parse(text, strlen(text), &lines, NULL));
	all = (const void *)lines.data;
	for (size_t i = 0; i < lines.len / sizeof(*all); i++)
		buf_printf(&shown, "%d:%s;", all[i].copies, all[i].name);
	assert_int_equal(0, buf_terminate(&shown));
	assert_string_equal(expected, (const char *)shown.data);
	buf_deinit(&lines);
	buf_deinit(&shown);
}

static void assert_refused(const char *text, int code, const char *reason)
{
	struct buf lines = BUF_INIT(0);
	struct err e = { 0 };

	assert_int_equal(code, copies_lines_parse(text, strlen(text), &lines, &e));
	assert_non_null(strstr(e.msg, reason));
	buf_deinit(&lines);
}

TEST(a_line_has_a_number_and_perhaps_a_name)
{
	assert_parsed("2 photos\n", "2:photos;");
	assert_parsed("2", "2:;");
	assert_parsed("ALL my  photos\n-1 files/site/\n\n 3\tfiles/\n",
		      "-1:my  photos;-1:site;3:files;");
	assert_parsed("\xef\xbb\xbf"
		      "2 a\r\n1 b\r\n3 a\r\n",
		      "3:a;1:b;");
	assert_parsed("\r\n", "");
}

TEST(other_lines_are_refused_with_the_reason)
{
	assert_refused("1/2 bafy site\n", -EACCES, "cannot be written back");
	assert_refused("0 site\n", -EINVAL, "at least 1");
	assert_refused("-2 site\n", -EINVAL, "\"-2\"");
	assert_refused("4294967298 site\n", -EINVAL, "4294967298");
	assert_refused("2 a\nsite 2\n", -EINVAL, "\"site\"");
	assert_refused("2 site/images\n", -EINVAL, "directly in files/");
}

TEST(the_number_of_lines_and_the_length_of_a_name_are_limited)
{
	struct buf text = BUF_INIT(0);

	for (int i = 0; i <= COPIES_LINES_MAX; i++)
		buf_printf(&text, "1 name%d\n", i);
	buf_terminate(&text);
	assert_refused((const char *)text.data, -EFBIG, "too many lines");
	buf_reset(&text);
	buf_printf(&text, "1 %0*d", NAME_FOLDER_MAX + 1, 0);
	buf_terminate(&text);
	assert_refused((const char *)text.data, -EINVAL, "not a name");
	buf_deinit(&text);
}

/* ---- status/keep ---- */

/* @expected is what status/keep would then print, or the start of the reason for EINVAL. */
static void assert_choices(const char *text, const char *expected)
{
	struct buf lines = BUF_INIT(0), shown = BUF_INIT(0);
	struct err e = { 0 };
	const int r = choice_lines_parse(text, strlen(text), &lines, &e);
	const struct named_choice *all = (const void *)lines.data;

	if (r == -EINVAL)
		buf_printf(&shown, "%.*s", (int)strlen(expected), e.msg);
	for (size_t i = 0; r == 0 && i < lines.len / sizeof(*all); i++) {
		buf_printf(&shown, "%s ", choice_word(all[i].choice));
		assert_int_equal(0, choice_lines_spell_name(all[i].name, &shown));
		buf_byte(&shown, '\n');
	}
	assert_int_equal(0, buf_terminate(&shown));
	assert_string_equal(expected, (const char *)shown.data);
	buf_deinit(&lines);
	buf_deinit(&shown);
}

TEST(a_choice_is_a_word_and_a_name)
{
	assert_choices("NO my  photos \r\n\n Yes\tfiles/docs/\nauto files",
		       "no my  photos\nyes docs\nauto files\n");
	assert_choices("# no a/b\nno #c # d\n #\n", "no #c # d\n");
	assert_choices("no a\nno b\nyes a\n", "yes a\nno b\n");
	assert_choices("no \"My Photos\"", "no My Photos\n");
}

TEST(a_choice_for_any_name_can_be_written_back)
{
	const char *text =
	    "no \"two\\nlines\"\nno \" blank \"\nno a\\new\nno \"\\\"a\\\"\"\nno \"a\" b\n"
	    "no \"\nno \"\\u202e\\u007f\"\n";

	assert_choices(text, text);
}

TEST(other_choices_are_refused_with_the_reason)
{
	assert_choices("no a\nmaybe b\n", "invalid choice \"maybe\"");
	assert_choices("no\n", "a choice has no name");
	assert_choices("no \"\"\n", "a choice has no name");
	assert_choices("no a/b\n", "\"a/b\" is not a name directly in files/: a choice");
	assert_choices("no \"a\\u0000b\"\n", "a name in quotes");
}
