#include "tests/lib/unit.h"

#include <errno.h>
#include <pwd.h>

#include "daemon/config/home.h"
#include "tests/lib/folder.h"

static void assert_path(const char *path, const char *want)
{
	char *got = NULL;

	assert_int_equal(home_expand(path, &got, NULL), 0);
	assert_string_equal(got, want);
	free(got);
}

TEST(a_tilde_at_the_start_is_the_home_folder)
{
	setenv("HOME", "/home/someone", 1);
	assert_path("~", "/home/someone");
	assert_path("~/conf", "/home/someone/conf");
	assert_path("~root", getpwnam("root")->pw_dir);
	assert_path("a/~/b", "a/~/b");
	assert_path("./~", "./~");
	assert_path("", "");
}

TEST(a_variable_that_nothing_expanded_is_the_home_folder)
{
	setenv("HOME", "/home/someone", 1);
	assert_path("$HOME", "/home/someone");
	assert_path("$HOME/data", "/home/someone/data");
	assert_path("${HOME}/data", "/home/someone/data");
	assert_path("$HOMES/data", "$HOMES/data");
	assert_path("/srv/$HOME", "/srv/$HOME");
}

TEST(an_unknown_user_is_named)
{
	struct err e = { 0 };
	char *got = NULL;

	assert_int_equal(home_expand("~no-such-user/x", &got, &e), -EINVAL);
	assert_non_null(strstr(e.msg, "~no-such-user"));
}

/* Earlier versions created such a folder. */
TEST_WITH(a_folder_named_tilde_counts_where_only_that_exists, folder_make, folder_remove)
{
	char old[4096];

	assert_non_null(getcwd(old, sizeof(old)));
	assert_int_equal(chdir(*state), 0);
	setenv("HOME", "home", 1);
	assert_int_equal(mkdir("~", 0700), 0);
	assert_int_equal(mkdir("~/conf", 0700), 0);
	assert_path("~/conf", "~/conf");
	assert_int_equal(mkdir("home", 0700), 0);
	assert_int_equal(mkdir("home/conf", 0700), 0);
	assert_path("~/conf", "home/conf");
	assert_int_equal(chdir(old), 0);
}
