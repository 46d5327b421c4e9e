#include "tests/lib/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/config/env.h"

TEST(white_space_and_marks_around_a_value_are_removed)
{
	static const struct {
		const char *given, *want;
	} cases[] = { { "abc\r", "abc" },
		      { "abc\n", "abc" },
		      { "\xef\xbb\xbf"
			"abc",
			"abc" },
		      { " a b\t", "a b" },
		      { " ", " " }, /* an empty list */
		      { "\"a b\"", "a b" },
		      { "'a'\r", "a" },
		      { "\"a'", "\"a'" },
		      { "\"", "\"" },
		      { "abc", "abc" } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		setenv("CLUSTER_PEERNAME", cases[i].given, 1);
		env_clean();
		assert_string_equal(getenv("CLUSTER_PEERNAME"), cases[i].want);
	}
	unsetenv("CLUSTER_PEERNAME");
}

TEST(a_variable_that_is_set_but_empty_is_unset)
{
	static const char *const empty[] = { "", "\r", "\r\n", "\xef\xbb\xbf", "\"\"", "''" };

	for (size_t i = 0; i < sizeof(empty) / sizeof(empty[0]); i++) {
		setenv("CLUSTER_SECRET", empty[i], 1);
		setenv("CLUSTER_ID", empty[i], 1);
		setenv("IPFS_CLUSTER_PATH", empty[i], 1);
		env_clean();
		assert_null(getenv("CLUSTER_SECRET"));
		assert_null(getenv("CLUSTER_ID"));
		assert_null(getenv("IPFS_CLUSTER_PATH"));
	}
}

TEST(variables_of_other_programs_stay_as_they_are)
{
	setenv("OTHER_CLUSTER_SECRET", " ", 1);
	env_clean();
	assert_string_equal(getenv("OTHER_CLUSTER_SECRET"), " ");
	unsetenv("OTHER_CLUSTER_SECRET");
}

struct said {
	unsigned n;
	char last[512];
};

static void note(void *arg, const char *msg)
{
	struct said *s = arg;

	s->n++;
	snprintf(s->last, sizeof(s->last), "%s", msg);
}

static struct said said_of(const char *name, const char *value)
{
	struct said s = { 0 };

	setenv(name, value, 1);
	env_check_names(note, &s);
	unsetenv(name);
	return s;
}

TEST(a_misspelt_variable_is_named_with_the_closest_known_one)
{
	static const char *const cases[][2] = {
		{ "CLUSTER_CRDT_TRUSTED_PEERS", "CLUSTER_CRDT_TRUSTEDPEERS" },
		{ "CLUSTER_TRUSTEDPEERS", "CLUSTER_CRDT_TRUSTEDPEERS" },
		{ "CLUSTER_PEER_NAME", "CLUSTER_PEERNAME" },
		{ "CLUSTER_HTTP_NODEMULTIADDRESS", "CLUSTER_IPFSHTTP_NODEMULTIADDRESS" },
		{ "CLUSTER_SECRT", "CLUSTER_SECRET" },
		{ "CLUSTER_FUSE_MAX_UNPINS", "CLUSTER_FUSE_MAXUNPINS" },
		{ "CLUSTER_PRIVATE_KEY", "CLUSTER_PRIVATEKEY" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct said s = said_of(cases[i][0], "x");
		char want[256];

		snprintf(want, sizeof(want), "unknown variable %s, ignored; did you mean %s?",
			 cases[i][0], cases[i][1]);
		assert_int_equal(s.n, 1);
		assert_non_null(strstr(s.last, want));
	}
}

TEST(a_name_that_is_like_none_is_reported_without_a_guess)
{
	struct said s = said_of("CLUSTER_SOMETHING_ELSE_ENTIRELY", "x");

	assert_int_equal(s.n, 1);
	assert_null(strstr(s.last, "did you mean"));
}

TEST(known_variables_and_those_of_other_tools_are_not_reported)
{
	static const char *const cases[][2] = {
		{ "CLUSTER_SECRET", "x" },
		{ "CLUSTER_CRDT_BATCHING_MAXBATCHSIZE", "1" },
		{ "CLUSTER_ID", "x" },
		{ "CLUSTER_PRIVATEKEY", "x" },
		{ "CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS", "x" },
		{ "CLUSTER_PEBBLE_PEBBLEOPTIONS_READONLY", "false" },
		{ "CLUSTER_CREDENTIALS", "user:password" }, /* of ipfs-cluster-ctl */
		{ "CLUSTER_SERVICE_HOST", "10.0.0.1" },     /* of Kubernetes */
		{ "CLUSTER_PORT", "tcp://10.0.0.1:9096" },
		{ "CLUSTER_PORT_9096_TCP_ADDR", "10.0.0.1" },
		{ "OTHER", "x" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(said_of(cases[i][0], cases[i][1]).n, 0);
}
