#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/pinsvc/query.h"
#include "util/container.h"

#define CID "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"

/* ---- the body ---- */

static int read_pin(const char *text, struct cluster_item *item, struct err *e)
{
	*item = (struct cluster_item){ 0 };
	*e = (struct err){ 0 };
	pin_init(&item->pin);
	return pinsvc_pin_read(text, strlen(text), item, e);
}

TEST(a_pin_object_is_decoded_completely)
{
	struct cluster_item item;
	struct err e;

	assert_int_equal(0, read_pin("{\"cid\":\"" CID "\",\"name\":\"a \\u00e4\","
				     "\"origins\":[\"/ip4/127.0.0.1/tcp/4001\"],"
				     "\"meta\":{\"b\":\"2\",\"a\":\"\"}}",
				     &item, &e));
	assert_int_equal(PIN_TYPE_DATA, item.pin.type);
	assert_int_equal(PIN_MODE_RECURSIVE, item.mode);
	assert_int_equal(4, item.pin.name.n);
	assert_memory_equal("a \xc3\xa4", item.pin.name.p, 4);
	assert_int_equal(1, item.pin.n_origins);
	assert_int_equal(2, item.pin.n_metadata);
	assert_memory_equal("a", item.pin.metadata[0].key.p, 1);
	assert_int_equal(0, item.pin.metadata[0].value.n);
	pin_deinit(&item.pin);

	assert_int_equal(0,
			 read_pin("{\"cid\":\"" CID "\",\"name\":null,\"meta\":null}", &item, &e));
	assert_int_equal(0, item.pin.name.n);
	pin_deinit(&item.pin);
}

TEST(an_error_names_the_invalid_key_of_a_pin)
{
	static const char *const v[][2] = {
		{ "", "" },
		{ "[]", "expected an object" },
		{ "{}", "cid is missing" },
		{ "{\"cid\":null}", "cid is missing" },
		{ "{\"cid\":7}", "cid: " },
		{ "{\"cid\":\"" CID "\",\"more\":[1]}", "unknown key \"more\"" },
		{ "{\"cid\":\"x\"}", "cid: " },
		{ "{\"cid\":\"" CID "\",\"name\":{}}", "name" },
		{ "{\"cid\":\"" CID "\",\"origins\":\"/ip4/1.2.3.4\"}", "origins" },
		{ "{\"cid\":\"" CID "\",\"origins\":[7]}", "origins" },
		{ "{\"cid\":\"" CID "\",\"origins\":[\"here\"]}", "origins" },
		{ "{\"cid\":\"" CID "\",\"meta\":[]}", "meta" },
		{ "{\"cid\":\"" CID "\",\"meta\":{\"a\":[]}}", "meta" },
	};

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		struct cluster_item item;
		struct err e;

		assert_int_equal(-EINVAL, read_pin(v[i][0], &item, &e));
		if (!strstr(e.msg, v[i][1]))
			fail_msg("%s: %s", v[i][0], e.msg);
		pin_deinit(&item.pin);
	}
}

TEST(a_name_has_at_most_255_characters)
{
	char text[1024] = "{\"cid\":\"" CID "\",\"name\":\"";
	struct cluster_item item;
	size_t n = strlen(text);
	struct err e;

	for (int i = 0; i < PINSVC_NAME_MAX; i++)
		n += (size_t)sprintf(text + n, "\xc3\xa4");
	strcpy(text + n, "\"}");
	assert_int_equal(0, read_pin(text, &item, &e));
	pin_deinit(&item.pin);
	strcpy(text + n, "x\"}");
	assert_int_equal(-EINVAL, read_pin(text, &item, &e));
	pin_deinit(&item.pin);
}

/* ---- the query ---- */

static int read_query(const char *text, struct http_query *q, struct pinsvc_query *ret)
{
	struct err e = { 0 };
	int r;

	assert_int_equal(0, http_query_parse(text, q));
	r = pinsvc_query_read(q, ret, &e);
	assert_true((r < 0) == (e.code < 0));
	return r;
}

TEST(the_limit_has_an_upper_bound)
{
	static const struct {
		const char *text;
		unsigned limit;
	} v[] = { { "", PINSVC_LIMIT_DEFAULT },
		  { "limit=1", 1 },
		  { "limit=5000", PINSVC_LIMIT_MAX },
		  { "limit=99999999999999999999999", PINSVC_LIMIT_MAX } };
	struct pinsvc_query x;
	struct http_query q;

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		assert_int_equal(0, read_query(v[i].text, &q, &x));
		assert_int_equal(v[i].limit, x.limit);
		pinsvc_query_clear(&x);
		http_query_clear(&q);
	}
}

/* Otherwise a listing reads all pins. */
TEST(an_empty_filter_for_metadata_is_none)
{
	static const struct {
		const char *text;
		size_t keys;
	} v[] = { { "", 0 }, { "meta={}", 0 }, { "meta[a]=1&meta={\"b\":\"2\"}", 2 } };
	struct pinsvc_query x;
	struct http_query q;

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		assert_int_equal(0, read_query(v[i].text, &q, &x));
		assert_int_equal(v[i].keys, json_object_size(x.meta));
		assert_int_equal(v[i].keys > 0, x.meta != NULL);
		pinsvc_query_clear(&x);
		http_query_clear(&q);
	}
}

TEST(an_invalid_query_is_refused)
{
	static const char *const v[] = {
		"limit=0",          "limit=-1", "limit=x", "match=fuzzy",    "status=pinned,done",
		"before=yesterday", "after=1",  "meta=x",  "meta={\"a\":1}", "cid=x"
	};
	struct pinsvc_query x;
	struct http_query q;

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		assert_int_equal(-EINVAL, read_query(v[i], &q, &x));
		pinsvc_query_clear(&x);
		http_query_clear(&q);
	}
}

static bool matches(const char *text, const struct pin *pin)
{
	struct pinsvc_query x;
	struct http_query q;
	bool ret;

	assert_int_equal(0, read_query(text, &q, &x));
	ret = pinsvc_query_match(&x, pin);
	pinsvc_query_clear(&x);
	http_query_clear(&q);
	return ret;
}

TEST(pins_are_found_by_name_and_metadata)
{
	struct pin_meta meta[] = { { { "app", 3 }, { "one", 3 } }, { { "b", 1 }, { "", 0 } } };
	const struct pin pin = { .name = { "My Photos", 9 }, .metadata = meta, .n_metadata = 2 };
	const struct pin unnamed = { 0 };

	assert_true(matches("", &pin));
	assert_true(matches("name=My+Photos", &pin));
	assert_false(matches("name=my+photos", &pin));
	assert_false(matches("name=My", &pin));
	assert_true(matches("name=my+photos&match=iexact", &pin));
	assert_true(matches("name=Photo&match=partial", &pin));
	assert_false(matches("name=photo&match=partial", &pin));
	assert_true(matches("name=PHOTO&match=ipartial", &pin));
	assert_false(matches("name=photos2&match=ipartial", &pin));
	assert_false(matches("name=x&match=partial", &unnamed));
	assert_true(matches("meta={\"app\":\"one\"}", &pin));
	assert_true(matches("meta={\"app\":\"one\",\"b\":\"\"}", &pin));
	assert_false(matches("meta={\"app\":\"two\"}", &pin));
	assert_false(matches("meta={\"c\":\"\"}", &pin));
	assert_false(matches("meta={\"b\":\"\"}", &unnamed));
}

TEST(names_are_compared_ignoring_case_in_any_alphabet)
{
	const struct pin pin = { .name = { "Gr\xc3\xbc\xc3\x9f"
					   "e \xd0\x9f",
					   10 } };

	assert_true(matches("name=GR%C3%9C%C3%9FE+%D0%BF&match=iexact", &pin));
	assert_true(matches("name=%D0%BF&match=ipartial", &pin));
	assert_false(matches("name=%D0%BF&match=partial", &pin));
}

TEST(times_are_read_with_all_their_digits)
{
	struct pinsvc_time t;

	assert_int_equal(0, pinsvc_time_parse("2023-11-14T23:13:20.803237002+01:00", &t));
	assert_int_equal(1700000000, t.s);
	assert_int_equal(803237002, t.ns);
	assert_int_equal(0, pinsvc_time_parse("2023-11-14T22:13:21.5Z", &t));
	assert_int_equal(1700000001, t.s);
	assert_int_equal(500000000, t.ns);
	assert_int_equal(-EINVAL, pinsvc_time_parse("2023-11-14", &t));
}
