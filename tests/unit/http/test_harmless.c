#include "tests/lib/unit.h"

#include "http/harmless.h"
#include "util/container.h"

#define UNFILTERED (HTTP_KIND_VALUE | HTTP_KIND_SERIES)
#define READS (UNFILTERED | HTTP_KIND_SELECTION)
#define ALL (READS | HTTP_KIND_PIN | HTTP_KIND_UNPIN | HTTP_KIND_COMMAND)

/* Asserts that exactly the @kinds of routes ignore the first parameter of the query. */
static void assert_ignored_by(unsigned kinds, const char *query)
{
	unsigned ignoring = 0;
	struct http_query q;

	assert_int_equal(0, http_query_parse(query, &q));
	for (unsigned kind = HTTP_KIND_VALUE; kind <= HTTP_KIND_COMMAND; kind <<= 1)
		if (harmless_judge(kind, &q, &q.v[0], NULL) == HARMLESS_YES)
			ignoring |= kind;
	http_query_clear(&q);
	if (ignoring != kinds)
		fail_msg("%s is ignored by the kinds %#x, not %#x", query, ignoring, kinds);
}

TEST(all_routes_ignore_what_asks_for_nothing)
{
	static const char *const v[] = { "_=x",         "t=1",      "_t=1.5",    "0.42",
					 "noCache",     "quiet",    "wait=true", "wait_timeout=1s",
					 "local=false", "offset=0", "page=1",    "filter=",
					 "enc=json" };

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		assert_ignored_by(ALL, v[i]);
}

TEST(an_unknown_name_is_ignored_only_where_the_path_determines_the_reply)
{
	static const char *const v[] = { "copies=3", "owner",         "t=direct", "_method=DELETE",
					 "quie",     "quiet|quieter", "1=2" };

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		assert_ignored_by(UNFILTERED, v[i]);
}

TEST(a_filter_that_excludes_something_is_refused)
{
	assert_ignored_by(HTTP_KIND_VALUE, "offset=5");
	assert_ignored_by(HTTP_KIND_VALUE, "status=error");
	assert_ignored_by(HTTP_KIND_VALUE, "cid=x");
	assert_ignored_by(HTTP_KIND_VALUE | HTTP_KIND_UNPIN, "name=x");
}

TEST(a_route_that_pins_ignores_an_option_that_it_lacks_only_with_the_default_value)
{
	assert_ignored_by(UNFILTERED | HTTP_KIND_PIN | HTTP_KIND_UNPIN, "replication-min=0");
	assert_ignored_by(UNFILTERED | HTTP_KIND_PIN | HTTP_KIND_UNPIN, "expire-in=");
	assert_ignored_by(UNFILTERED | HTTP_KIND_UNPIN, "replication-min=2");
	assert_ignored_by(UNFILTERED | HTTP_KIND_UNPIN, "expire-in=1h");
}

TEST(a_switch_is_ignored_in_the_position_in_which_the_route_works)
{
	assert_ignored_by(UNFILTERED | HTTP_KIND_PIN, "pin=true");
	assert_ignored_by(UNFILTERED | HTTP_KIND_PIN, "pin=false&no-pin=1");
	assert_ignored_by(UNFILTERED, "pin=false");
	assert_ignored_by(UNFILTERED, "pin=true&no-pin=true");
	assert_ignored_by(UNFILTERED, "pin=perhaps");
	assert_ignored_by(ALL & ~HTTP_KIND_SELECTION, "recursive");
	assert_ignored_by(ALL & ~HTTP_KIND_SELECTION, "recursive=false&mode=direct");
	assert_ignored_by(UNFILTERED, "recursive=false");
	assert_ignored_by(ALL & ~HTTP_KIND_SELECTION, "dry-run=false");
	assert_ignored_by(UNFILTERED, "dry-run");
	assert_ignored_by(READS | HTTP_KIND_PIN, "local");
}
