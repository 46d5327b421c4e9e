#include "tests/lib/unit.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "http/pin_options.h"
#include "http/rest/add_lines.h"
#include "http/rest/rest.h"

static int read_options(const char *text, struct http_query *q, struct add_options *ret,
			struct err *e)
{
	assert_int_equal(http_query_parse(text, q), 0);
	return add_options_read(q, ret, e);
}

TEST(options_have_the_defaults_of_the_reference)
{
	struct http_query q;
	struct add_options o;
	struct err e = { 0 };

	assert_int_equal(read_options("", &q, &o, &e), 0);
	assert_string_equal(o.kubo.chunker, "size-262144");
	assert_string_equal(o.kubo.hash, "sha2-256");
	assert_true(o.stream && o.kubo.pin && !o.no_pin);
	assert_false(o.kubo.raw_leaves || o.wrap || o.kubo.trickle || o.kubo.car);
	http_query_clear(&q);
}

TEST(version_1_implies_raw_leaves_unless_given)
{
	struct http_query q;
	struct add_options o;
	struct err e = { 0 };

	assert_int_equal(read_options("cid-version=1", &q, &o, &e), 0);
	assert_true(o.kubo.raw_leaves);
	http_query_clear(&q);
	assert_int_equal(read_options("cid-version=1&raw-leaves=F", &q, &o, &e), 0);
	assert_false(o.kubo.raw_leaves);
	http_query_clear(&q);
}

TEST(an_error_names_the_invalid_option)
{
	static const char *const bad[][2] = {
		{ "shard=true", "shard" },
		{ "layout=x", "layout" },
		{ "format=x", "format" },
		{ "progress=perhaps", "progress" },
		{ "cid-version=x", "cid-version" },
		{ "mode=direct", "mode" },
		{ "format=car&wrap-with-directory=1", "wrap" },
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct http_query q;
		struct add_options o;
		struct err e = { 0 };

		assert_int_equal(read_options(bad[i][0], &q, &o, &e), -EINVAL);
		assert_non_null(strstr(e.msg, bad[i][1]));
		http_query_clear(&q);
	}
}

TEST(an_unknown_cid_version_is_an_error_of_its_own)
{
	struct http_query q;
	struct add_options o;
	struct err e = { 0 };

	assert_int_equal(read_options("cid-version=2", &q, &o, &e), -EOPNOTSUPP);
	http_query_clear(&q);
}

static void assert_reason(const char *text, const char *expected)
{
	struct err e;

	err_set(&e, -EINVAL, "%s", text);
	rest_set_reason(&e);
	assert_string_equal(e.msg, expected);
}

TEST(reasons_have_the_words_of_the_reference)
{
	struct err e;

	err_set_cause(&e, -EINVAL, ERR_EXPIRED, "any words");
	rest_set_reason(&e);
	assert_string_equal(e.msg, "pin.ExpireAt set before current time");
	assert_reason("import failed after block \"a\": unexpected EOF", "unexpected EOF");
	assert_reason(
	    "import failed at block \"a\": mismatch in content integrity, expected: b, got: c",
	    "mismatch in content integrity, name: b, data: c");
	assert_reason("no space left on device", "no space left on device");
}

static void read_lines(struct add_lines *l, struct buf *out)
{
	int r;

	assert_int_equal(add_lines_end(l), 0);
	while ((r = add_lines_next(l, out)) == 1)
		continue;
	assert_int_equal(r, 0);
}

TEST(values_are_returned_in_order)
{
	static const char cid[] = "QmX4Pgvi62L3h6hxrJPUVhssLgdYjHEeGif5kSAe3iTJSK";
	static const char peer[] = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";
	struct buf expected = BUF_INIT(0), out = BUF_INIT(0);
	struct add_lines l;
	struct peerid id;
	char name[16];
	struct kubo_added a = { .name = name, .size = 7 };

	assert_int_equal(cid_parse(cid, strlen(cid), &a.cid, NULL), 0);
	assert_int_equal(peerid_parse(peer, strlen(peer), &id, NULL), 0);
	add_lines_init(&l, "/tmp", false);
	for (int i = 0; i < 4000; i++) {
		snprintf(name, sizeof(name), "<%d>", i);
		assert_int_equal(add_lines_report(&l, &a), 0);
		assert_int_equal(buf_printf(&expected,
					    "{\"name\":\"<%d>\",\"cid\":\"%s\","
					    "\"size\":7,\"allocations\":[\"%s\"]}\n",
					    i, cid, peer),
				 0);
	}
	assert_true(l.values.len > SPOOL_HEAP);
	assert_int_equal(add_lines_set_peers(&l, &id, 1), 0);
	read_lines(&l, &out);
	assert_int_equal(out.len, expected.len);
	assert_memory_equal(out.data, expected.data, out.len);
	add_lines_deinit(&l);
	buf_deinit(&expected);
	buf_deinit(&out);
}

TEST(only_the_last_progress_of_a_file_is_kept)
{
	static const char expected[] = "[{\"name\":\"a\",\"cid\":null,\"bytes\":2},"
				       "{\"name\":\"a\",\"cid\":\"bafkqaaa\"}]\n";
	struct kubo_added a = { .name = "a", .bytes = 1 };
	struct buf out = BUF_INIT(0);
	struct add_lines l;

	add_lines_init(&l, "/tmp", true);
	assert_int_equal(add_lines_report(&l, &a), 0);
	a.bytes = 2;
	assert_int_equal(add_lines_report(&l, &a), 0);
	a.bytes = 0;
	assert_int_equal(cid_parse("bafkqaaa", 8, &a.cid, NULL), 0);
	assert_int_equal(add_lines_report(&l, &a), 0);
	read_lines(&l, &out);
	assert_int_equal(out.len, strlen(expected));
	assert_memory_equal(out.data, expected, out.len);
	add_lines_deinit(&l);
	buf_deinit(&out);
}
