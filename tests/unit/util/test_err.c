#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/err.h"

TEST(set_returns_the_code_and_keeps_the_words)
{
	struct err e = { 0 };

	assert_int_equal(-EINVAL, err_set(&e, -EINVAL, "bad %s %d", "thing", 3));
	assert_int_equal(-EINVAL, e.code);
	assert_string_equal("bad thing 3", e.msg);
}

TEST(wrap_puts_the_context_in_front)
{
	struct err e = { 0 };

	err_set(&e, -ENOENT, "no file");
	assert_int_equal(-ENOENT, err_wrap(&e, -EIO, "pin %d", 7));
	assert_int_equal(-ENOENT, e.code);
	assert_string_equal("pin 7: no file", e.msg);
	err_wrap(&e, -EIO, "import");
	assert_string_equal("import: pin 7: no file", e.msg);
}

TEST(a_copy_keeps_the_cause_and_a_context_keeps_the_quoted_text)
{
	struct err e = { 0 }, copy;

	err_set_cause(&e, -ENOENT, ERR_NOT_PINNED, "Kubo says: no");
	e.quoted_at = strlen("Kubo says: ");
	assert_int_equal(-EIO, err_copy(&copy, -EIO, &e));
	assert_int_equal(ERR_NOT_PINNED, copy.cause);
	err_wrap(&copy, -EIO, "pin %d", 7);
	assert_int_equal(ERR_OTHER, copy.cause);
	assert_string_equal("no", copy.msg + copy.quoted_at);
	err_wrap(&copy, -EIO, "%500s", "a context that leaves no room");
	assert_int_equal(0, copy.quoted_at);
	err_set(&e, -EIO, "another error");
	assert_int_equal(ERR_OTHER, e.cause);
	assert_int_equal(0, e.quoted_at);
}

TEST(wrap_of_an_unset_error_gives_the_text_of_its_code)
{
	struct err e = { 0 };
	char want[128];

	snprintf(want, sizeof(want), "import: %s", strerror(EIO));
	assert_int_equal(-EIO, err_wrap(&e, -EIO, "import"));
	assert_int_equal(-EIO, e.code);
	assert_string_equal(want, e.msg);
}

TEST(sys_appends_the_text_of_the_code)
{
	struct err e = { 0 };
	char want[128];

	snprintf(want, sizeof(want), "opening x: %s", strerror(EACCES));
	assert_int_equal(-EACCES, err_sys(&e, -EACCES, "opening %s", "x"));
	assert_int_equal(-EACCES, e.code);
	assert_string_equal(want, e.msg);
}

TEST(nobody_has_to_listen)
{
	assert_int_equal(-EPERM, err_set(NULL, -EPERM, "x"));
	assert_int_equal(-EPERM, err_wrap(NULL, -EPERM, "x"));
	assert_int_equal(-EPERM, err_sys(NULL, -EPERM, "x"));
}

TEST(long_messages_are_cut_at_their_end)
{
	char text[2000];
	struct err e = { 0 };

	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	err_set(&e, -EINVAL, "%s", text);
	assert_int_equal(sizeof(e.msg) - 1, strlen(e.msg));
	err_wrap(&e, -EINVAL, "place");
	assert_int_equal(sizeof(e.msg) - 1, strlen(e.msg));
	assert_memory_equal("place: xxx", e.msg, 10);
}
