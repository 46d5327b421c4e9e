#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "fs/written_name.h"

/* @expected has the names, each followed by "|". */
static void expect_names(const char *text, size_t n, const char *expected)
{
	struct buf names = BUF_INIT(0);
	struct err e = { 0 };

	assert_int_equal(0, written_name_read(text, n, &names, &e));
	for (size_t i = 0; i < names.len; i++)
		if (names.data[i] == '\0')
			names.data[i] = '|';
	assert_int_equal(0, buf_terminate(&names));
	assert_string_equal(expected, (char *)names.data);
	buf_deinit(&names);
}
#define EXPECT_NAMES(text, expected) expect_names(text, sizeof(text) - 1, expected)

TEST(a_name_may_have_any_line_ending_and_encoding)
{
	EXPECT_NAMES("films", "films|");
	EXPECT_NAMES("my films\n", "my films|");
	EXPECT_NAMES("\xef\xbb\xbf"
		     "films\r\n\r\n",
		     "films|");
	EXPECT_NAMES("\xff\xfeh\0i\0\r\0\n\0", "hi|");
}

TEST(an_empty_line_is_no_name)
{
	EXPECT_NAMES("", "");
	EXPECT_NAMES("\r\n", "");
}

TEST(a_name_may_be_written_as_a_path)
{
	EXPECT_NAMES("films/\n", "films|");
	EXPECT_NAMES("files/films/\n", "films|");
	EXPECT_NAMES("files/\n", "files|");
	EXPECT_NAMES("files/files\n", "files|");
}

TEST(the_most_literal_name_comes_first)
{
	EXPECT_NAMES("files/films~versions/\n", "films~versions|films|");
	EXPECT_NAMES(" films \n", " films |films|");
	EXPECT_NAMES("a\\nb\n", "a\\nb|a\nb|");
}

TEST(only_the_escapes_of_listings_are_resolved)
{
	EXPECT_NAMES("\\t\\x1b\\u202e\n", "\\t\\x1b\\u202e|\t\x1b\xe2\x80\xae|");
	EXPECT_NAMES("\\x41\\x2f\\x00\\u0041\\ud800\\q\\x\\\n",
		     "\\x41\\x2f\\x00\\u0041\\ud800\\q\\x\\|");
}

TEST(other_paths_and_several_lines_are_refused)
{
	static const char *const texts[] = { "films/old\n", "/\n", "files/films~versions/2026\n",
					     "films\ntaxes\n", "fi\xfflms\n" };

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		struct buf names = BUF_INIT(0);
		struct err e = { 0 };

		assert_int_equal(-EINVAL,
				 written_name_read(texts[i], strlen(texts[i]), &names, &e));
		assert_int_equal(-EINVAL, e.code);
		assert_int_equal(0, names.len);
		buf_deinit(&names);
	}
}
