#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/import/batch.h"
#include "util/clock.h"
#include "util/container.h"

#define A "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"
#define B "QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWKPbdG"

/* The change of one line: 1 with the item, 0 for none, or the error. */
static int line(const char *text, struct cluster_item *item, struct err *e)
{
	struct batch *b = batch_new("/tmp");
	struct cluster_request *rq;
	int r;

	assert_non_null(b);
	*item = (struct cluster_item){ 0 };
	r = batch_feed(b, text, strlen(text), e);
	if (r == 0)
		r = batch_finish(b, e);
	if (r == 0 && batch_changes(b) > 0) {
		rq = batch_take(b);
		assert_non_null(rq);
		assert_int_equal(rq->n_items, 1);
		*item = rq->items[0];
		pin_init(&rq->items[0].pin);
		cluster_request_free(rq);
		r = 1;
	}
	batch_free(b);
	return r;
}

static void assert_cid(const struct cluster_item *item, const char *want)
{
	char text[CID_TEXT_MAX + 1];

	cid_format(&item->pin.cid, text);
	assert_string_equal(text, want);
}

/* ---- one line ---- */

TEST(a_line_is_a_pin_or_an_unpin)
{
	static const struct {
		const char *text, *cid;
		bool unpin, touch;
		const char *name;
	} cases[] = {
		{ "+" A, A, false, true, "" },
		{ "  +" B " \r", B, false, true, "" },
		{ "-" B, B, true, false, "" },
		{ "-" A "\t", A, true, false, "" },
		{ "+" A " {}", A, false, false, "" },
		{ "+" A "{\"name\":\"x\"}", A, false, false, "x" },
		{ "+" A " {\"name\":\"a b\"} ", A, false, false, "a b" },
		{ "+" A " {\"cid\":\"" A "\",\"name\":\"+\"}", A, false, false, "+" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct cluster_item item;
		struct err e = { 0 };

		if (line(cases[i].text, &item, &e) != 1)
			fail_msg("%s: %s", cases[i].text, e.msg);
		assert_cid(&item, cases[i].cid);
		assert_int_equal(item.unpin, cases[i].unpin);
		assert_int_equal(item.touch, cases[i].touch);
		assert_int_equal(item.pin.name.n, strlen(cases[i].name));
		if (item.pin.name.n > 0)
			assert_memory_equal(item.pin.name.p, cases[i].name, item.pin.name.n);
		pin_deinit(&item.pin);
	}
}

TEST(a_pin_with_options_keeps_its_metadata)
{
	struct cluster_item item;

	assert_int_equal(line("+" A " {\"metadata\":{\"owner\":\"web\"}}", &item, NULL), 1);
	assert_int_equal(item.pin.n_metadata, 1);
	assert_int_equal(item.pin.metadata[0].value.n, 3);
	assert_memory_equal(item.pin.metadata[0].value.p, "web", 3);
	pin_deinit(&item.pin);
}

TEST(blank_lines_and_comments_are_passed_over)
{
	static const char *const lines[] = { "", " ", "\t\r", ("# +" A), "  #", "#" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		struct cluster_item item;

		assert_int_equal(line(lines[i], &item, NULL), 0);
		pin_deinit(&item.pin);
	}
}

TEST(bad_lines_are_refused_with_the_reason)
{
	static const struct {
		const char *text, *reason;
	} cases[] = {
		{ A " weird " B, "several CIDs" },
		{ A ",name,12", "name the columns" },
		{ A " | name | PIN | Repl. Factor: -1", "--enc=json" },
		{ "+", "is not a CID" },
		{ "- " A, "can mean to pin or to unpin" },
		{ "+foo", "\"foo\" is not a CID" },
		{ "-" A ".txt", "is not a CID" },
		{ "-" A " {}", "unexpected text after" },
		{ "+" A " name", "" },
		{ "+" A " {\"name\":", "" },
		{ "+" A " {} {}", "" },
		{ "+" A " {\"nmae\":\"x\"}", "did you mean" },
		{ "+" A " {\"cid\":\"" B "\"}", "cid" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct cluster_item item;
		struct err e = { 0 };

		if (line(cases[i].text, &item, &e) != -EINVAL)
			fail_msg("%s was taken", cases[i].text);
		if (e.msg[0] == '\0' || !strstr(e.msg, cases[i].reason))
			fail_msg("%s: %s", cases[i].text, e.msg);
		pin_deinit(&item.pin);
	}
}

/* ---- many lines ---- */

static int setup(void **state)
{
	*state = batch_new("/tmp");
	return *state ? 0 : -1;
}

static int teardown(void **state)
{
	batch_free(*state);
	return 0;
}

static int feed(struct batch *b, const char *text, struct err *e)
{
	return batch_feed(b, text, strlen(text), e);
}

TEST_WITH(bytes_may_come_in_any_pieces, setup, teardown)
{
	static const char text[] = "# list\n+" A " {\"name\":\"x\"}\n\n-" B;
	struct cluster_request *rq;

	for (size_t piece = 1; piece < sizeof(text); piece++) {
		for (size_t at = 0; at < strlen(text); at += piece) {
			size_t n = strlen(text) - at < piece ? strlen(text) - at : piece;

			assert_int_equal(batch_feed(*state, text + at, n, NULL), 0);
		}
		assert_int_equal(batch_changes(*state), 1);
		assert_int_equal(batch_check(*state, NULL), 0);
		assert_int_equal(batch_finish(*state, NULL), 0);
		rq = batch_take(*state);
		assert_non_null(rq);
		assert_int_equal(rq->verb, CLUSTER_CHANGE);
		assert_int_equal(rq->n_items, 2);
		assert_cid(&rq->items[0], A);
		assert_memory_equal(rq->items[0].pin.name.p, "x", 1);
		assert_cid(&rq->items[1], B);
		assert_true(rq->items[1].unpin);
		cluster_request_free(rq);
		assert_int_equal(batch_changes(*state), 0);
	}
}

TEST_WITH(a_bad_line_is_named_by_its_number, setup, teardown)
{
	struct err e = { 0 };

	assert_int_equal(feed(*state, "+" A "\n\n+fo", &e), 0);
	assert_int_equal(batch_check(*state, &e), -EINVAL);
	assert_memory_equal(e.msg, "line 3, ", 8);
	e = (struct err){ 0 };
	assert_int_equal(feed(*state, "o\n", &e), -EINVAL);
	assert_memory_equal(e.msg, "line 3, ", 8);
}

TEST_WITH(the_last_line_needs_no_newline_but_must_be_good, setup, teardown)
{
	struct err e = { 0 };

	assert_int_equal(feed(*state, "+" A "\n-nothing", &e), 0);
	assert_int_equal(batch_finish(*state, &e), -EINVAL);
	assert_memory_equal(e.msg, "line 2, ", 8);
}

TEST_WITH(saying_the_same_twice_counts_once, setup, teardown)
{
	assert_int_equal(feed(*state, "+" A "\n-" B "\n+" A "\n-" B "\n", NULL), 0);
	assert_int_equal(batch_changes(*state), 2);
}

TEST(a_cid_with_two_meanings_is_refused)
{
	static const char *const seconds[] = { "-" A "\n", "+" A " {}\n",
					       "+" A "{\"name\":\"y\"}\n" };

	for (size_t i = 0; i < sizeof(seconds) / sizeof(*seconds); i++) {
		struct batch *b = batch_new("/tmp");
		struct err e = { 0 };

		assert_non_null(b);
		assert_int_equal(feed(b, "+" A "\n", &e), 0);
		assert_int_equal(feed(b, seconds[i], &e), -EINVAL);
		assert_non_null(strstr(e.msg, "in another way than line 1"));
		batch_free(b);
	}
}

/* The CID of a raw block whose digest contains @i. */
static void numbered_line(unsigned i, char out[128])
{
	snprintf(out, 128, "+f01551220%056x%08x\n", 7u, i);
}

static void feed_numbered(struct batch *b, unsigned n)
{
	struct err e = { 0 };
	char text[128];

	for (unsigned i = 0; i < n; i++) {
		numbered_line(i, text);
		if (feed(b, text, &e) < 0)
			fail_msg("%s", e.msg);
	}
}

TEST_WITH(up_to_the_limit_the_changes_are_held, setup, teardown)
{
	struct cluster_request *rq;

	feed_numbered(*state, BATCH_HELD_CHANGES);
	assert_int_equal(batch_changes(*state), BATCH_HELD_CHANGES);
	rq = batch_take(*state);
	assert_non_null(rq);
	assert_null(cluster_change_of(rq)->source.next);
	assert_int_equal(rq->n_items, BATCH_HELD_CHANGES);
	cluster_request_free(rq);
}

static int next_of(struct cluster_request *rq, struct cluster_item *item)
{
	struct err e = { 0 };
	int r;

	*item = (struct cluster_item){ 0 };
	pin_init(&item->pin);
	r = cluster_change_of(rq)->source.next(cluster_change_of(rq)->source.arg, item, &e);
	if (r < 0)
		fail_msg("%s", e.msg);
	return r;
}

TEST_WITH(more_come_from_a_source_each_once_and_in_order, setup, teardown)
{
	const unsigned n = BATCH_HELD_CHANGES + 100;
	struct cluster_request *rq;
	struct cluster_item item;
	struct cid want;
	char text[128];

	feed_numbered(*state, n);
	assert_int_equal(feed(*state, "# all of them again\n\n", NULL), 0);
	feed_numbered(*state, n);
	assert_int_equal(feed(*state, "-" A, NULL), 0); /* without a newline */
	assert_int_equal(batch_finish(*state, NULL), 0);
	assert_int_equal(batch_changes(*state), n + 1);
	rq = batch_take(*state);
	assert_non_null(rq);
	assert_int_equal(rq->n_items, 0);
	assert_non_null(cluster_change_of(rq)->source.next);
	assert_int_equal(batch_changes(*state), 0);
	for (unsigned i = 0; i < n; i++) {
		assert_int_equal(next_of(rq, &item), 1);
		numbered_line(i, text);
		assert_int_equal(cid_parse(text + 1, strlen(text) - 2, &want, NULL), 0);
		assert_true(cid_equal(&item.pin.cid, &want));
		pin_deinit(&item.pin);
	}
	assert_int_equal(next_of(rq, &item), 1);
	assert_true(item.unpin);
	pin_deinit(&item.pin);
	assert_int_equal(next_of(rq, &item), 0);
	pin_deinit(&item.pin);
	cluster_request_free(rq);
}

TEST_WITH(a_line_of_a_source_has_nothing_of_the_one_before, setup, teardown)
{
	struct cluster_request *rq;
	struct cluster_item item;

	feed_numbered(*state, BATCH_HELD_CHANGES);
	assert_int_equal(feed(*state, A " direct\n" A " direct\n+" B "\n", NULL), 0);
	rq = batch_take(*state);
	assert_non_null(rq);
	for (unsigned i = 0; i < BATCH_HELD_CHANGES; i++) {
		assert_int_equal(next_of(rq, &item), 1);
		pin_deinit(&item.pin);
	}
	assert_int_equal(next_of(rq, &item), 1);
	assert_int_equal(item.mode, PIN_MODE_DIRECT);
	pin_deinit(&item.pin);
	assert_int_equal(next_of(rq, &item), 1);
	assert_int_equal(item.mode, PIN_MODE_RECURSIVE);
	assert_int_equal(item.keys.given, 0);
	pin_deinit(&item.pin);
	cluster_request_free(rq);
}

TEST_WITH(many_bytes_go_to_the_file_too, setup, teardown)
{
	static const size_t piece = 64 << 10;
	struct cluster_request *rq;
	char *text = malloc(piece);

	assert_non_null(text);
	memset(text, '#', piece);
	text[piece - 1] = '\n';
	assert_int_equal(feed(*state, "+" A "\n", NULL), 0);
	for (size_t at = 0; at < BATCH_HELD_BYTES; at += piece)
		assert_int_equal(batch_feed(*state, text, piece, NULL), 0);
	free(text);
	assert_int_equal(feed(*state, "+" B "\n", NULL), 0);
	rq = batch_take(*state);
	assert_non_null(rq);
	assert_non_null(cluster_change_of(rq)->source.next);
	assert_true(rq->input_bytes > BATCH_HELD_BYTES);
	cluster_request_free(rq);
}

TEST_WITH(a_second_meaning_is_refused_among_many_too, setup, teardown)
{
	struct err e = { 0 };
	char text[128];

	feed_numbered(*state, BATCH_HELD_CHANGES + 1);
	numbered_line(0, text);
	text[0] = '-';
	assert_int_equal(feed(*state, text, &e), -EINVAL);
	assert_non_null(strstr(e.msg, "in another way than line 1"));
}

TEST_WITH(a_line_longer_than_any_pin_is_refused, setup, teardown)
{
	static const size_t piece = 64 << 10;
	struct err e = { 0 };
	char *text = malloc(piece);
	int r = 0;

	assert_non_null(text);
	memset(text, ' ', piece);
	text[0] = '+';
	for (size_t at = 0; r == 0 && at < BATCH_BYTES_MAX; at += piece)
		r = batch_feed(*state, text, piece, &e);
	free(text);
	assert_int_equal(r, -EFBIG);
	assert_non_null(strstr(e.msg, "line 1"));
}

/* ---- output of other programs ---- */

static void check_texts(struct batch *b, const char *text, size_t n, size_t piece, size_t want)
{
	struct err e = { 0 };
	int r = 0;

	for (size_t at = 0; r == 0 && at < n; at += piece)
		r = batch_feed(b, text + at, n - at < piece ? n - at : piece, &e);
	if (r == 0)
		r = batch_finish(b, &e);
	if (r < 0)
		fail_msg("%s: %s", text, e.msg);
	assert_int_equal(batch_changes(b), want);
}

TEST(lists_and_listings_are_batches)
{
	static const struct {
		const char *text;
		size_t n, changes;
		bool touch;
	} cases[] = {
#define CASE(text, changes, touch) { text, sizeof(text) - 1, changes, touch }
		CASE(A "\n/ipfs/" B "\n", 2, true),
		CASE("\xef\xbb\xbf" A "\r\n\r\n" B, 2, true),
		CASE(A "\r" B "\r", 2, true),
		CASE(A " recursive\n" B " indirect\n", 1, true),
		CASE(A " direct a name\n", 1, false),
		CASE("{\"Keys\":{\"" A "\":{\"Type\":\"recursive\",\"Name\":\"\"},\"" B
		     "\":{\"Type\":\"indirect\"}}}\n",
		     1, true),
		CASE("{\"Cid\":\"" A "\",\"Type\":\"direct\"}\n{\"Cid\":\"" B
		     "\",\"Type\":\"recursive\"}\n",
		     2, true),
		CASE("[\n  {\n \"cid\": \"" A "\",\n \"name\": \"x\"}, {\"cid\": \"" B "\"}]", 2,
		     false),
#undef CASE
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (size_t piece = 1; piece <= cases[i].n; piece += 1 + piece / 4) {
			struct batch *b = batch_new("/tmp");
			struct cluster_request *rq;

			assert_non_null(b);
			check_texts(b, cases[i].text, cases[i].n, piece, cases[i].changes);
			rq = batch_take(b);
			assert_non_null(rq);
			assert_int_equal(rq->items[0].touch, cases[i].touch);
			cluster_request_free(rq);
			batch_free(b);
		}
}

TEST(a_listed_pin_has_the_mode_and_name_of_its_line)
{
	struct cluster_item item;

	assert_int_equal(line(A " direct my site ", &item, NULL), 1);
	assert_true(item.partial && !item.touch);
	assert_int_equal(item.mode, PIN_MODE_DIRECT);
	assert_int_equal(item.keys.given, PIN_KEY_MODE | PIN_KEY_NAME);
	assert_int_equal(item.pin.name.n, 7);
	assert_memory_equal(item.pin.name.p, "my site", 7);
	pin_deinit(&item.pin);
}

TEST(only_a_direct_pin_of_a_listing_leaves_a_recursive_pin_alone)
{
	static const struct {
		const char *text;
		bool keeps;
	} cases[] = {
		{ A " direct photos", true },
		{ "{\"Keys\":{\"" A "\":{\"Type\":\"direct\",\"Name\":\"photos\"}}}", true },
		{ "{\"Cid\":\"" A "\",\"Name\":\"photos\",\"Type\":\"direct\"}", true },
		{ A " recursive photos", false },
		{ "+" A " {\"mode\":\"direct\",\"name\":\"photos\"}", false },
		{ "cid,mode,expire_in\n" A ",direct,90d", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct cluster_item item;

		assert_int_equal(line(cases[i].text, &item, NULL), 1);
		assert_int_equal(item.keeps_recursive, cases[i].keeps);
		pin_deinit(&item.pin);
	}
}

/* ---- options ---- */

#define YEAR_2100 "\"2100-01-01T00:00:00Z\""
/* All keys of a stored pin. */
#define COMPLETE                                                                                   \
	"\"replication_factor_min\":1,\"replication_factor_max\":3,\"name\":\"n\","                \
	"\"mode\":\"recursive\",\"shard_size\":0,\"user_allocations\":null,"                       \
	"\"expire_at\":" YEAR_2100 ",\"metadata\":{\"a\":\"1\"},\"pin_update\":null,"              \
	"\"origins\":[],\"cid\":\"" A "\",\"type\":\"pin\",\"allocations\":[],\"max_depth\":-1,"   \
	"\"reference\":null,\"timestamp\":\"2020-01-01T00:00:00Z\""

static void read_accepted(const char *text, struct cluster_item *item)
{
	struct err e = { 0 };

	if (line(text, item, &e) != 1)
		fail_msg("%s: %s", text, e.msg);
}

static void assert_refused(const char *text, const char *reason)
{
	struct cluster_item item;
	struct err e = { 0 };

	if (line(text, &item, &e) != -EINVAL)
		fail_msg("%s was accepted", text);
	if (!strstr(e.msg, reason))
		fail_msg("%s: %s", text, e.msg);
}

TEST(short_forms_override_their_keys_in_any_position)
{
#define SHORT "\"expire_in\":\"1d\",\"replication\":2,\"meta-a\":\"2\""
	static const char *const texts[] = {
		"{" SHORT "," COMPLETE "}",
		"{" COMPLETE "," SHORT "}",
		"+" A " {" SHORT "," COMPLETE "}",
		"{\"cid\":\"" A "\"," SHORT ",\"metadata\":null,\"expire_at\":\"never\"}",
		"expire_in,replication,meta-a,cid,expire_at,replication_factor_min,"
		"replication_factor_max\n1d,2,2," A "," YEAR_2100 ",1,3",
		"cid,replication_factor_min,replication,replication_factor_max,expire_at,expire_in,"
		"meta-a\n" A ",1,2,3," YEAR_2100 ",1d,2",
	};

	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		const int64_t before = clock_now_s();
		struct cluster_item item;

		read_accepted(texts[i], &item);
		assert_in_range(item.pin.expire_at, before + 86399, clock_now_s() + 86400);
		assert_int_equal(item.pin.replication_min, 2);
		assert_int_equal(item.pin.replication_max, 2);
		assert_int_equal(item.pin.n_metadata, 1);
		assert_memory_equal(item.pin.metadata[0].value.p, "2", 1);
		pin_deinit(&item.pin);
	}
}

TEST(a_single_factor_after_replication_still_counts)
{
	static const char *const texts[] = {
		"+" A " {\"replication\":1,\"replication_factor_max\":2}",
		"+" A " {\"replication\":1,\"replication_max\":2}",
		"cid,replication,replication_factor_max\n" A ",1,2",
	};

	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		struct cluster_item item;

		read_accepted(texts[i], &item);
		assert_int_equal(item.pin.replication_min, 1);
		assert_int_equal(item.pin.replication_max, 2);
		pin_deinit(&item.pin);
	}
}

TEST(an_expiry_may_be_never)
{
	struct cluster_item item;

	read_accepted("{\"expire_in\":\"Never\"," COMPLETE "}", &item);
	assert_int_equal(item.pin.expire_at, PIN_TIME_UNSET);
	pin_deinit(&item.pin);
	assert_refused("+" A " {\"timestamp\":\"never\"}", "timestamp");
}

TEST(a_key_that_resembles_an_option_is_refused)
{
	assert_refused("{\"cid\":\"" A "\",\"replicas\":2}", "write \"replication\"");
	assert_refused("{\"cid\":\"" A "\",\"expires_in\":\"1d\"}", "write \"expire_in\"");
	assert_refused("{\"cid\":\"" A "\",\"exprie_in\":\"1d\"}", "write \"expire_in\"");
	assert_refused("[{\"cid\":\"" A "\",\"ttl\":5}]", "the key \"ttl\" would have no effect");
	assert_refused("{" COMPLETE ",\"other\":1,\"nmae\":\"x\"}", "write \"name\"");
	assert_refused("{" COMPLETE ",\"orgins\":[]}", "write \"origins\"");
	assert_refused("{" COMPLETE ",\"title\":\"x\"}", "write \"name\"");
	assert_refused("{\"meta\":{\"a\":\"2\"}," COMPLETE "}", "write \"metadata\"");
	assert_refused("+" A " {" COMPLETE ",\"replication_factor\":2}", "no effect");
}

TEST(other_unknown_keys_of_complete_pins_and_of_services_are_accepted)
{
	static const char *const texts[] = {
		"{" COMPLETE ",\"priority\":1,\"created\":\"today\"}",
		"{" COMPLETE ",\"meta\":{\"b\":\"2\"}}",
		"{\"cid\":\"" A "\",\"origin\":\"web\"}",
		"{\"cid\":\"" A "\",\"name\":\"x\",\"title\":\"y\"}",
		"{\"status\":\"pinned\",\"pin\":{\"cid\":\"" A "\"},\"replicas\":2}",
	};

	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		struct cluster_item item;

		read_accepted(texts[i], &item);
		pin_deinit(&item.pin);
	}
}

/* ---- edits ---- */

TEST(options_after_a_cid_are_an_edit)
{
	static const struct {
		const char *text;
		unsigned given;
		bool if_pinned;
	} cases[] = {
		{ A " {}", 0, false },
		{ A "{\"name\":null}", PIN_KEY_NAME, false },
		{ A "\t{\"name\":\"a,\",\"shard_size\":1}\n# \"", PIN_KEY_NAME | PIN_KEY_SHARD_SIZE,
		  false },
		{ "/ipfs/" A " { \"expire_in\": \"1d\" } ", PIN_KEY_EXPIRE_AT, false },
		{ "=" A " {\"meta-a\":null}", PIN_KEY_METADATA, true },
		{ "=pins/" A ".json {\"name\":\"x/" B ".json {\"}", PIN_KEY_NAME, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct cluster_item item;

		read_accepted(cases[i].text, &item);
		assert_cid(&item, A);
		assert_true(item.keys.is_edit && item.partial && item.replaces && !item.touch);
		assert_int_equal(item.keys.given, cases[i].given);
		assert_int_equal(item.if_pinned, cases[i].if_pinned);
		pin_deinit(&item.pin);
	}
}

TEST(an_edit_refuses_what_it_would_not_do_and_says_what_to_write)
{
	assert_refused(A " {name:x}", "column");
	assert_refused(A " {", "column");
	assert_refused(A "x {\"name\":\"x\"}", A "x\" is not a CID");
	assert_refused(A " {\"expire_in\":\"\"}", "write one, or null");
	assert_refused(A " {\"allocations\":[]}", "write \"user_allocations\"");
	assert_refused(A " {\"max_depth\":0}", "write \"mode\"");
	assert_refused(A " {\"everywhere\":true}", "write \"replication\"");
	assert_refused(A " {\"timestamp\":null}", "+CID {options}");
	assert_refused(A " {\"type\":\"pin\"}", "+CID {options}");
	assert_refused(A " {\"reference\":null}", "+CID {options}");
	assert_refused(A " {\"pin_update\":\"" B "\"}", "+CID {options}");
	assert_refused(A " {\"metadata\":{\"pinfs.cid\":null}}", "belongs to files/");
	assert_refused(A " {\"meta-a\":{}}", "neither a text nor a number");
	assert_refused(A " {\"name\":\"x\",\"title\":\"y\"}", "no effect");
	assert_refused(A " {\"replicas\":2}", "did you mean \"replication\"");
	assert_refused(A " {\"plan\":\"pro\"}", "unknown key \"plan\": for a label, write");
	assert_refused(A " {\"cid\":\"" B "\"}", "another cid");
	assert_refused("=" A, "write =CID {options} or -=CID");
	assert_refused("=" A " name", "write =CID {options} or -=CID");
	assert_refused("+=" A " {}", "write =CID {options} or -=CID");
	assert_refused("?=" A " {}", "write =CID {options} or -=CID");
	assert_refused("?" A ".json", "write ?CID {}");
}

TEST(different_edits_of_one_pin_are_refused_and_equal_ones_count_once)
{
	struct cluster_item item;

	read_accepted(A " {\"expire_in\":\"1d\"}\n" A ".json {\"expire_in\":\"24h\"}", &item);
	pin_deinit(&item.pin);
	assert_refused(A " {\"name\":null}\n" A " {\"expire_at\":null}", "all options in one line");
	assert_refused(A " {\"metadata\":null}\n" A " {\"metadata\":{}}", "in another way");
	assert_refused(A " {\"user_allocations\":[\"a\"]}\n" A " {\"user_allocations\":[\"b\"]}",
		       "in another way");
}

TEST(an_option_in_place_of_a_name_is_refused_with_the_edit)
{
	assert_refused(A " expire_in=90d", "write " A " {\"expire_in\":\"90d\"}");
	assert_refused(A "\texpire-in=2 weeks", "{\"expire_in\":\"2 weeks\"}");
	assert_refused(A " expire_at=never", "{\"expire_at\":\"never\"}");
	assert_refused(A " expire_at=2100-01-01T00:00:00Z", "{\"expire_at\":" YEAR_2100 "}");
	assert_refused(A " replication=2", "{\"replication\":2}");
	assert_refused(A " replication=-1", "{\"replication\":\"-1\"}");
}

TEST(all_other_text_beside_a_cid_is_a_name)
{
	static const struct {
		const char *text, *name;
	} cases[] = {
#define AFTER(separator, name) { A separator name, name }
		AFTER(" ", "{draft} report"),
		AFTER(" ", "{3F2504E0-4F89}"),
		AFTER(" ", "=x"),
		AFTER(" ", "name=x"),
		AFTER(" ", "replicas=2"),
		AFTER(" ", "replication="),
		AFTER(" ", "replication = 2"),
		AFTER(" ", "replication=-7"),
		AFTER(" ", "replication_factor_min=1"),
		AFTER(" ", "expire_in=soon"),
		AFTER(" ", "expire_in=90d draft"),
		AFTER(" recursive ", "expire_in=90d"),
		AFTER(" recursive ", "{\"a\":1}"),
		AFTER(",", "expire_in=90d"),
		AFTER(",", "set {a:b}"),
		AFTER(" ", A ".json"),
		AFTER(" ", "pins/" B ".json"),
		AFTER(": ", "dir/" B ".json"),
		AFTER(",", "/pins/" B ".json"),
		{ "pins/" B ".json " A, "pins/" B ".json" },
		{ "/x  " A " /" B ".json", "/x /" B ".json" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct cluster_item item;

		read_accepted(cases[i].text, &item);
		assert_cid(&item, A);
		assert_false(item.keys.is_edit);
		assert_int_equal(item.pin.name.n, strlen(cases[i].name));
		assert_memory_equal(item.pin.name.p, cases[i].name, item.pin.name.n);
		pin_deinit(&item.pin);
	}
}

/* ---- paths ---- */

TEST(the_path_of_a_pin_stands_for_its_cid_in_each_kind_of_line)
{
	static const char *const folders[] = {
		"",
		"./",
		"pins/",
		"../pins/",
		"status/by/error/",
		"pinfs/pins/",
		"/mnt/my pins/",
		"by-name/my site/",
		"by-name/a, b; {c}.json/",
		"by-name/" B "/",
		"./-draft/",
		"/mnt/by-name/copy of " B " here/",
	};
	static const char *const forms[][2] = { { "", "" },     { "+", "" },   { "-", "" },
						{ "-=", "" },   { "", " {}" }, { "=", " {}" },
						{ "+", " {}" }, { "?", " {}" } };

	for (size_t i = 0; i < ARRAY_LEN(folders) * ARRAY_LEN(forms); i++) {
		const char *const *form = forms[i % ARRAY_LEN(forms)];
		struct cluster_item by_path, by_cid;
		char text[256];

		snprintf(text, sizeof(text), "%s%s" A ".json%s", form[0],
			 folders[i / ARRAY_LEN(forms)], form[1]);
		read_accepted(text, &by_path);
		snprintf(text, sizeof(text), "%s" A "%s", form[0], form[1]);
		read_accepted(text, &by_cid);
		assert_true(pin_equal_but_time(&by_path.pin, &by_cid.pin));
		assert_int_equal(by_path.unpin, *form[0] == '-');
		assert_int_equal(by_path.if_pinned, strchr(form[0], '=') != NULL);
		assert_int_equal(by_path.keys.is_edit, by_cid.keys.is_edit);
		assert_int_equal(by_path.reverts, by_cid.reverts);
		assert_int_equal(by_path.touch, by_cid.touch);
		pin_deinit(&by_path.pin);
		pin_deinit(&by_cid.pin);
	}
}

TEST(other_lines_that_end_in_the_file_of_a_pin_are_refused)
{
	assert_refused("-draft/" A ".json", "begin the path with");
	assert_refused("site/" A ".json", "begin the path with");
	assert_refused("-rw-r--r-- 1 root root 400 Jan  4 22:00 /mnt/pins/" A ".json", "unclear");
	assert_refused("/ipfs/" B "/" A ".json", "a file within a CID");
	assert_refused("/ipns/example.org/" A ".json", "IPNS");
	assert_refused("https://example.org/pins/" A ".json", "is not a CID");
	assert_refused(A ".json  " B ".json", "is not a CID");
	assert_refused("pins/" A ".json:    \"name\": \"site\",", "is not a CID");
}
