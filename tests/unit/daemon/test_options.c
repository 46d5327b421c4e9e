#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/options.h"
#include "tests/lib/folder.h"

#define WORDS_MAX 12

/* A command line of words separated by bars. The parser splits lists in place, so the text
 * belongs to the caller. */
struct line {
	char text[512];
	char *argv[WORDS_MAX + 1];
	int argc;
};

static int parse(struct line *l, const char *text, struct options *ret, struct err *e)
{
	char *at = l->text, *word;

	snprintf(l->text, sizeof(l->text), "pinfs|%s", text);
	l->argc = 0;
	while ((word = strsep(&at, "|")))
		l->argv[l->argc++] = word;
	l->argv[l->argc] = NULL;
	return options_parse(l->argc, l->argv, ret, e);
}

TEST(init_takes_what_the_reference_takes)
{
	struct options o;
	struct err e = { 0 };
	struct line l;

	if (parse(&l, "--init|--force|--randomports|--custom-secret|--consensus|crdt", &o, &e) < 0)
		fail_msg("%s", e.msg);
	assert_int_equal(o.command, COMMAND_INIT);
	assert_true(o.force && o.random_ports && o.custom_secret);
	assert_int_equal(o.consensus, CONFIG_CRDT);
	options_clear(&o);
	assert_int_equal(parse(&l, "--init", &o, &e), 0);
	assert_false(o.force || o.random_ports || o.custom_secret || o.http_rights);
	options_clear(&o);
	assert_int_equal(parse(&l, "--init|--http-rights|mount", &o, &e), 0);
	assert_string_equal(o.http_rights, "mount");
	options_clear(&o);
	assert_int_equal(parse(&l, "--init|--http-rights|none", &o, &e), -EINVAL);
	assert_string_equal(e.msg, "--http-rights: must be mount or all");
	options_clear(&o);
}

TEST(init_makes_raft_peers_unless_raft_was_left_out)
{
	struct options o;
	struct err e = { 0 };
	struct line l;
	int r = parse(&l, "--init|--consensus|raft", &o, &e);

#ifdef WITHOUT_RAFT
	assert_int_equal(r, -ENOTSUP);
	assert_non_null(strstr(e.msg, "built without raft"));
#else
	assert_int_equal(r, 0);
	assert_int_equal(o.consensus, CONFIG_RAFT);
	options_clear(&o);
#endif
}

TEST(peers_are_a_list_and_may_be_named_one_by_one)
{
	static const char *const want[] = { "/a", "/b", "/c", "/d" };
	struct options o;
	struct line l;

	assert_int_equal(
	    parse(&l, "--bootstrap|/a|--peers| /b , /c |--peers||--init|--peers|/d", &o, NULL), 0);
	assert_int_equal(o.n_bootstrap, 4);
	for (size_t i = 0; i < 4; i++)
		assert_string_equal(o.bootstrap[i], want[i]);
	options_clear(&o);
	/* An empty entry is not an address, which --init reports. */
	assert_int_equal(parse(&l, "--init|--peers|/a,", &o, NULL), 0);
	assert_int_equal(o.n_bootstrap, 2);
	assert_string_equal(o.bootstrap[1], "");
	options_clear(&o);
}

TEST(too_many_peers_are_refused)
{
	char list[256] = "--init|--peers|a";
	struct options o;
	struct err e = { 0 };
	struct line l;

	for (int i = 0; i < 63; i++)
		strcat(list, ",a");
	assert_int_equal(parse(&l, list, &o, NULL), 0);
	options_clear(&o);
	strcat(list, ",a");
	assert_int_equal(parse(&l, list, &o, &e), -EINVAL);
	assert_string_equal(e.msg, "too many peer addresses: the limit is 64");
	options_clear(&o);
}

TEST(options_of_init_go_with_init)
{
	static const struct {
		const char *line, *message;
	} cases[] = {
		{ "--force", "option --force is valid only with --init" },
		{ "--peers|/a|/mnt", "option --peers is valid only with --init" },
		{ "--check|--randomports", "option --randomports is valid only with --init" },
		{ "--http-rights|all", "option --http-rights is valid only with --init" },
		{ "--custom-secret|-f", "option --custom-secret is valid only with --init" },
		{ "--new-secret", "option --new-secret is valid only with --init" },
		{ "--consensus|crdt", "option --consensus is valid only with --init" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct err e = { 0 };
		struct options o;
		struct line l;

		assert_int_equal(parse(&l, cases[i].line, &o, &e), -EINVAL);
		assert_string_equal(e.msg, cases[i].message);
		options_clear(&o);
	}
}

TEST(wrong_lines_are_usage_errors)
{
	static const char *const lines[] = { "--nonsense",   "--init|--consensus|foo",
					     "--init|/mnt",  "--init|--peers",
					     "/a|/b|/c",     "-o",
					     "state|export", "state|import|/a.json" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		struct err e = { 0 };
		struct options o;
		struct line l;

		if (parse(&l, lines[i], &o, &e) != -EINVAL || e.msg[0] == '\0')
			fail_msg("%s was accepted", lines[i]);
		options_clear(&o);
	}
}

TEST(a_wrong_option_is_named)
{
	static const char *const cases[][2] = {
		{ "--foreground|/mnt", "unknown option --foreground" },
		{ "-f|-x|/mnt", "unknown option -x" },
		{ "-fx", "unknown option -x" },
		{ "--init|--peers", "option --peers requires an argument" },
		{ "-o", "option -o requires an argument" },
		{ "--init=x", "option --init takes no argument" },
		{ "--foo=bar", "unknown option --foo" },
		{ "/a|/b|/c", "unexpected argument /c" },
		{ "--init|/mnt", "unexpected argument /mnt" },
		{ "-o|config=", "-o config= requires a folder" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct err e = { 0 };
		struct options o;
		struct line l;

		assert_int_equal(parse(&l, cases[i][0], &o, &e), -EINVAL);
		assert_string_equal(e.msg, cases[i][1]);
		options_clear(&o);
	}
}

TEST(peers_may_stand_between_spaces_and_line_ends)
{
	static const char *const lines[] = { "--init|--peers|/a /b", "--init|--peers|/a,\n/b\n",
					     "--bootstrap|/a\t/b" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		struct options o;
		struct line l;

		assert_int_equal(parse(&l, lines[i], &o, NULL), 0);
		assert_int_equal(o.n_bootstrap, 2);
		assert_string_equal(o.bootstrap[0], "/a");
		assert_string_equal(o.bootstrap[1], "/b");
		options_clear(&o);
	}
}

TEST(a_tilde_that_no_shell_expanded_is_the_home_folder)
{
	struct options o;
	struct line l;

	setenv("HOME", "/home/someone", 1);
	assert_int_equal(parse(&l, "-o|config=~/conf|~/pinfs", &o, NULL), 0);
	assert_string_equal(o.config, "/home/someone/conf");
	assert_string_equal(o.mountpoint, "/home/someone/pinfs");
	options_clear(&o);
}

TEST_WITH(a_source_without_a_slash_counts_where_it_is_the_folder_of_a_peer, folder_make,
	  folder_remove)
{
	char text[256];
	struct options o;
	struct line l;

	snprintf(text, sizeof(text), "%s|/mnt", (char *)*state);
	folder_put(*state, "other", "");
	assert_int_equal(0, parse(&l, text, &o, NULL));
	assert_null(o.config);
	options_clear(&o);
	folder_put(*state, CONFIG_FILE, "{}");
	assert_int_equal(0, parse(&l, text, &o, NULL));
	assert_string_equal(o.config, *state);
	options_clear(&o);
}

TEST(a_source_without_a_slash_is_a_mere_name)
{
	struct options o;
	struct line l;

	assert_int_equal(0, parse(&l, "pinfs|/mnt", &o, NULL));
	assert_null(o.config);
	assert_string_equal(o.mountpoint, "/mnt");
	options_clear(&o);
	assert_int_equal(0, parse(&l, "./cluster|/mnt", &o, NULL));
	assert_string_equal(o.config, "./cluster");
	options_clear(&o);
}

TEST(a_mount_may_be_told_as_in_fstab)
{
	struct options o;
	struct line l;

	assert_int_equal(
	    parse(&l, "/etc/pinfs|/mnt|-o|rw,relatime,nofail,x-a=b,ro,write=staff,allow_other", &o,
		  NULL),
	    0);
	assert_int_equal(o.command, COMMAND_MOUNT);
	assert_string_equal(o.config, "/etc/pinfs");
	assert_string_equal(o.mountpoint, "/mnt");
	assert_string_equal(o.write, "staff");
	assert_true(o.read_only);
	assert_string_equal((char *)o.fuse.data, "allow_other");
	options_clear(&o);
}

TEST(a_missing_folder_without_a_slash_is_a_mistyped_command)
{
	static const struct {
		const char *line;
		int r;
	} cases[] = { { "version", -EINVAL },
		      { "--check|help", -EINVAL },
		      { "./daemon", 0 },
		      { "/mnt", 0 },
		      { "pinfs", 0 },
		      { "~", 0 },
		      { "-f", 0 },
		      { "--export|daemon", 0 } };

	setenv("HOME", "/home/ann", 1);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct options o;
		struct line l;

		assert_int_equal(parse(&l, cases[i].line, &o, NULL), cases[i].r);
		options_clear(&o);
	}
}
