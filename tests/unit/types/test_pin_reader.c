#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/vectors.h"
#include "types/pin_reader.h"
#include "util/base_enc.h"

#define CID "bafkreih3kfjory2b3mxoxxyv45uhj7x6nv24plp2qi5ue4yuflgbtqqcsu"
#define CID_2 "QmUfPxYhQT9QTBSqLBEQVNtzWeinZxRM53bADZBrWwrnqY"
#define PEER "12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p"

/* Data of the callback: the pins as lines, and the number of calls until it returns an error. */
struct sink {
	struct buf lines;
	size_t refuse_at;
	size_t calls;
};

static int take_line(void *arg, const struct pin *p, struct err *e)
{
	struct sink *s = arg;

	if (s->refuse_at && s->calls + 1 == s->refuse_at)
		return err_set(e, -ECANCELED, "enough");
	s->calls++;
	assert_int_equal(0, pin_json_line(p, &s->lines));
	return buf_byte(&s->lines, '\n');
}

/* Feeds copies of exact size, so that the sanitizer detects reads past a piece. */
static int feed(struct pin_reader *r, const char *s, size_t n, struct sink *sink, struct err *e)
{
	char *exact = malloc(n ? n : 1);
	int ret;

	assert_non_null(exact);
	memcpy(exact, s, n);
	ret = pin_reader_feed(r, exact, n, take_line, sink, e);
	free(exact);
	return ret;
}

static int finish(struct pin_reader *r, struct sink *sink, struct err *e)
{
	return pin_reader_finish(r, take_line, sink, e);
}

TEST(every_split_of_a_dump_gives_the_same_pins)
{
	struct buf file = vectors_file("dumps/small/export.json");
	const char *text = (char *)file.data;
	size_t n = file.len;

	for (size_t at = 0; at <= n; at++) {
		struct sink sink = { 0 };
		struct pin_reader r;

		pin_reader_init(&r, "FILE");
		assert_int_equal(0, feed(&r, text, at, &sink, NULL));
		assert_true((pin_reader_peek(&r, NULL, NULL, NULL) == 0) ==
			    (at == 0 || text[at - 1] == '\n' || text[at] == '\n'));
		assert_int_equal(0, feed(&r, text + at, n - at, &sink, NULL));
		assert_int_equal(0, finish(&r, &sink, NULL));
		assert_int_equal(28, r.objects);
		assert_int_equal(n, sink.lines.len);
		assert_memory_equal(text, sink.lines.data, n);
		pin_reader_deinit(&r);
		buf_deinit(&sink.lines);
	}
	buf_deinit(&file);
}

TEST(pieces_of_every_size_give_the_same_pins)
{
	struct buf file = vectors_file("dumps/small/export.json");
	const char *text = (char *)file.data;
	size_t n = file.len;

	for (size_t piece = 1; piece < 1000; piece = piece * 3 / 2 + 1) {
		struct sink sink = { 0 };
		struct pin_reader r;

		pin_reader_init(&r, "FILE");
		for (size_t at = 0; at < n; at += piece)
			assert_int_equal(
			    0, feed(&r, text + at, at + piece < n ? piece : n - at, &sink, NULL));
		assert_int_equal(0, finish(&r, &sink, NULL));
		assert_int_equal(n, sink.lines.len);
		assert_memory_equal(text, sink.lines.data, n);
		pin_reader_deinit(&r);
		buf_deinit(&sink.lines);
	}
	buf_deinit(&file);
}

struct keyed {
	struct buf key, line;
};

struct sorter {
	struct keyed *all;
	size_t n;
};

static int keep_pin(void *arg, const struct pin *p, struct err *e)
{
	struct sorter *s = arg;
	struct keyed *k = &s->all[s->n++];

	*k = (struct keyed){ 0 };
	assert_true(s->n <= 2000);
	assert_int_equal(0, base32_upper_encode(&k->key, p->cid.bytes, p->cid.len));
	assert_int_equal(0, buf_terminate(&k->key));
	assert_int_equal(0, pin_json_line(p, &k->line));
	assert_int_equal(0, buf_byte(&k->line, '\n'));
	return 0;
}

static int by_key(const void *a, const void *b)
{
	const struct keyed *x = a, *y = b;

	return strcmp((char *)x->key.data, (char *)y->key.data);
}

TEST(an_import_exports_as_the_reference_exports_it)
{
	struct sorter s = { .all = calloc(2001, sizeof(*s.all)) };
	struct buf got = BUF_INIT(0);
	struct pin_reader r;
	struct buf in = vectors_file("dumps/medium/import.json");
	struct buf want = vectors_file("dumps/medium/export.json");

	pin_reader_init(&r, "FILE");
	assert_int_equal(0, pin_reader_feed(&r, in.data, in.len, keep_pin, &s, NULL));
	assert_int_equal(0, pin_reader_finish(&r, keep_pin, &s, NULL));
	assert_int_equal(2000, s.n);
	assert_int_equal(0, r.unknown_keys);
	assert_int_equal(0, r.defaulted);
	qsort(s.all, s.n, sizeof(*s.all), by_key);
	for (size_t i = 0; i < s.n; i++) {
		assert_int_equal(0, buf_append(&got, s.all[i].line.data, s.all[i].line.len));
		buf_deinit(&s.all[i].key);
		buf_deinit(&s.all[i].line);
	}
	assert_int_equal(want.len, got.len);
	assert_memory_equal(want.data, got.data, want.len);
	pin_reader_deinit(&r);
	buf_deinit(&got);
	free(s.all);
	buf_deinit(&in);
	buf_deinit(&want);
}

struct default_case {
	const char *json;
	const char *type_and_depth; /* of the line: ..."type":T,"allocations":[],"max_depth":D */
	unsigned defaulted;
};

#define TAIL(t, d) "\"type\":\"" t "\",\"allocations\":[],\"max_depth\":" d ","
#define FACTORS "\"replication_factor_min\":1,\"replication_factor_max\":1,"

TEST(sparse_objects_get_defaults_that_make_a_useful_pin)
{
	static const struct default_case cases[] = {
		{ "{\"cid\":\"" CID "\"}", TAIL("pin", "-1"), 1 },
		{ "{\"cid\":{\"/\":\"" CID "\"},\"type\":2}", TAIL("pin", "-1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\"}", TAIL("pin", "-1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":\"pin\",\"max_depth\":-1}",
		  TAIL("pin", "-1"), 0 },
		{ "{\"cid\":\"" CID "\",\"type\":\"pin\",\"max_depth\":-1}", TAIL("pin", "-1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":\"pin\",\"mode\":\"direct\"}",
		  TAIL("pin", "0"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":\"pin\",\"mode\":\"recursive\"}",
		  TAIL("pin", "-1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID
		  "\",\"type\":\"pin\",\"mode\":\"recursive\",\"max_depth\":0}",
		  TAIL("pin", "0"), 0 },
		{ "{" FACTORS "\"cid\":\"" CID
		  "\",\"type\":\"pin\",\"mode\":\"direct\",\"max_depth\":5}",
		  TAIL("pin", "5"), 0 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":\"pin\",\"max_depth\":null}",
		  TAIL("pin", "-1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":\"\",\"max_depth\":1}",
		  TAIL("pin", "1"), 1 },
		{ "{" FACTORS "\"cid\":\"" CID "\",\"type\":null,\"max_depth\":1}",
		  TAIL("pin", "1"), 1 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct sink sink = { 0 };
		struct pin_reader r;

		pin_reader_init(&r, "FILE");
		assert_int_equal(0, feed(&r, cases[i].json, strlen(cases[i].json), &sink, NULL));
		assert_int_equal(1, r.objects);
		assert_int_equal(0, buf_terminate(&sink.lines));
		if (!strstr((char *)sink.lines.data, cases[i].type_and_depth))
			fail_msg("%s: %s", cases[i].json, (char *)sink.lines.data);
		if (r.defaulted != cases[i].defaulted)
			fail_msg("%s: %u defaulted", cases[i].json, (unsigned)r.defaulted);
		pin_reader_deinit(&r);
		buf_deinit(&sink.lines);
	}
}

TEST(any_white_space_or_none_separates_objects)
{
	static const char text[] =
	    "\n\r\n {\"cid\":\"" CID "\",\"x\":1}{ \"CID\" :\n\t\"" CID_2
	    "\",\"y\":{\"}\":\"{\"},\"z\":\"\\\"}\"}\n\n{\"cid\":\"" CID "\"}";

	for (size_t piece = 1; piece < sizeof(text); piece++) {
		struct sink sink = { 0 };
		struct pin_reader r;
		size_t n = sizeof(text) - 1;

		pin_reader_init(&r, "FILE");
		for (size_t at = 0; at < n; at += piece)
			assert_int_equal(
			    0, feed(&r, text + at, at + piece < n ? piece : n - at, &sink, NULL));
		assert_int_equal(0, finish(&r, &sink, NULL));
		assert_int_equal(3, sink.calls);
		assert_int_equal(3, r.unknown_keys);
		pin_reader_deinit(&r);
		buf_deinit(&sink.lines);
	}
}

struct error_case {
	const char *text;
	const char *message;
	size_t calls; /* pins reported before the error */
};

#define GOOD "{\"cid\":\"" CID "\"}\n"
#define WAY_OUT                                                                                    \
	". Write one CID per line, a table that begins with \"cid,name\", or JSON with the key "   \
	"\"cid\" (ipfs-cluster-ctl --enc=json). This pins every CID in a file: grep -owE "         \
	"'(Qm|baf)[0-9A-Za-z]{40,}' FILE > batch"
#define NO_CID "this object has no \"cid\"" WAY_OUT

/* The message must not depend on how the text is divided. */
static void check_error(const struct error_case *c, size_t piece)
{
	size_t n = strlen(c->text);
	struct sink sink = { 0 };
	struct pin_reader r;
	struct err e = { 0 };
	int ret = 0;

	pin_reader_init(&r, "FILE");
	for (size_t at = 0; ret == 0 && at < n; at += piece)
		ret = feed(&r, c->text + at, at + piece < n ? piece : n - at, &sink, &e);
	if (ret == 0)
		ret = finish(&r, &sink, &e);
	assert_int_equal(-EINVAL, ret);
	if (strcmp(c->message, e.msg) != 0)
		fail_msg("pieces of %zu: %s", piece, e.msg);
	assert_int_equal(c->calls, sink.calls);
	assert_int_equal(-EINVAL, feed(&r, GOOD, strlen(GOOD), &sink, &e));
	assert_int_equal(-EINVAL, finish(&r, &sink, &e));
	assert_int_equal(c->calls, sink.calls);
	pin_reader_deinit(&r);
	buf_deinit(&sink.lines);
}

TEST(errors_name_line_and_column_of_the_dump)
{
	static const struct error_case cases[] = {
		{ GOOD "garbage\n",
		  "line 2, column 1: \"garbage\" is not a CID: not a text form of a CID" WAY_OUT,
		  1 },
		{ "[{\"cid\":\"" CID "\"}",
		  "line 1, column 71: truncated dump: its closing bracket is missing", 0 },
		{ GOOD GOOD "  {\"name\":\"x\"}", "line 3, column 3: " NO_CID, 2 },
		{ GOOD "{\"cid\":null}", "line 2, column 1: " NO_CID, 1 },
		{ GOOD "\n {\"name\":[]}", "line 3, column 10: name: neither a text nor a number",
		  1 },
		{ GOOD "{\"cid\":\"" CID "\"} {\n\"max_depth\":1.5}",
		  "line 3, column 13: max_depth: \"1.5\" is not an integer: write it like 3 or -1",
		  2 },
		{ GOOD "{\"cid\":\"" CID "\"", "line 2, column 1: the dump ends within this object",
		  1 },
		{ "{\"name\":[],\"x\":[{}],\"cid\":\"" CID "\"}",
		  "line 1, column 9: name: neither a text nor a number", 0 },
		{ GOOD "{\"a\":[}}", "line 2, column 7: expected a value, but found '}'", 1 },
		{ GOOD "}", "line 2, column 1: expected the start of a JSON object", 1 },
		{ "[" GOOD GOOD "]", "line 2, column 1: expected ',' or ']', but found '{'", 1 },
		{ "[" GOOD ",]",
		  "line 2, column 2: JSON has no comma after the last entry: remove it", 1 },
		{ GOOD "{\"cid\":\"" CID "\",\"name\":\"caf\xe9\"}",
		  "line 2, column 81: byte 0xe9 is not UTF-8: save the file as UTF-8, or convert "
		  "it with iconv",
		  1 },
		{ "\"a, b\";\"" CID "\";x\n",
		  "line 1, column 70: this row has several cells besides the CID: name the columns "
		  "in a first line, such as \"cid,name\", or use ipfs-cluster-ctl --enc=json",
		  0 },
		{ CID " " CID "\n", "line 1, column 1: several CIDs in a line: write one per line",
		  0 },
		{ "cid;name;expire_ta\n",
		  "line 1, column 1: unknown key \"expire_ta\": did you mean \"expire_at\"?", 0 },
		{ GOOD "{\"cid\":\"" CID "\",\"zz\":1,\"nmae\":\"x\"}",
		  "line 2, column 1: unknown key \"nmae\": did you mean \"name\"?", 1 },
		{ "{\"code\":404,\"message\":\"not found\"}", "line 1, column 1: " NO_CID, 0 },
		{ GOOD "{\"import\":{}}", "line 2, column 1: " NO_CID, 1 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (size_t piece = 1; piece <= strlen(cases[i].text); piece++)
			check_error(&cases[i], piece);
}

TEST(nothing_at_all_is_a_complete_dump_without_pins)
{
	struct sink sink = { 0 };
	struct pin_reader r;

	pin_reader_init(&r, "FILE");
	assert_int_equal(0, feed(&r, "\n \n", 3, &sink, NULL));
	assert_int_equal(0, finish(&r, &sink, NULL));
	assert_int_equal(0, r.objects);
	pin_reader_deinit(&r);
}

TEST(the_callback_can_end_the_feed)
{
	struct sink sink = { .refuse_at = 3 };
	struct pin_reader r;
	struct err e = { 0 };
	struct buf file = vectors_file("dumps/small/export.json");
	const char *text = (char *)file.data;
	size_t n = file.len;

	pin_reader_init(&r, "FILE");
	assert_int_equal(-ECANCELED, feed(&r, text, n, &sink, &e));
	assert_string_equal("enough", e.msg);
	assert_int_equal(2, sink.calls);
	assert_int_equal(-EINVAL, feed(&r, text, n, &sink, NULL));
	assert_int_equal(2, sink.calls);
	pin_reader_deinit(&r);
	buf_deinit(&sink.lines);
	buf_deinit(&file);
}

TEST(an_object_over_the_limit_is_refused)
{
	static const size_t pieces[] = { 1000, 37000, PIN_BYTES_MAX, PIN_BYTES_MAX + 1 };
	size_t n = PIN_BYTES_MAX + 1;
	char *text = malloc(n);

	assert_non_null(text);
	memset(text, ' ', n);
	text[0] = '{';
	text[n - 1] = '}';
	for (size_t i = 0; i < sizeof(pieces) / sizeof(*pieces); i++) {
		size_t piece = pieces[i];
		struct sink sink = { 0 };
		struct pin_reader r;
		struct err e = { 0 };
		int ret = 0;

		pin_reader_init(&r, "FILE");
		for (size_t at = 0; ret == 0 && at < n; at += piece)
			ret = feed(&r, text + at, at + piece < n ? piece : n - at, &sink, &e);
		assert_int_equal(-EFBIG, ret);
		assert_string_equal("line 1, column 1: pin is larger than 1048576 bytes", e.msg);
		pin_reader_deinit(&r);
	}
	free(text);
}

#define MANY 30000 /* entries, in several MiB */
#define KEYS "{\"Keys\":{"

static int count(void *arg, const struct pin *p, struct err *e)
{
	++*(size_t *)arg;
	return 0;
}

/* Reads a listing as Kubo writes it, or a list of CIDs, with @end behind its entries, one per line.
 */
static int read_listing(struct pin_reader *r, size_t piece, const char *begin, const char *end,
			struct err *e)
{
	const char *value = *begin == '[' ? "" : ":{\"Type\":\"recursive\"}";
	struct buf text = BUF_INIT(0);
	size_t pins = 0, most = 0;
	int ret = 0;

	assert_int_equal(0, buf_str(&text, begin));
	for (unsigned i = 0; i < MANY; i++)
		buf_printf(&text, "%s\n\"f01551220%064x\"%s", i ? "," : "", i, value);
	assert_int_equal(0, buf_str(&text, end));
	pin_reader_init(r, "FILE");
	for (size_t at = 0; ret == 0 && at < text.len; at += piece) {
		size_t n = text.len - at < piece ? text.len - at : piece, before = pins;

		ret = pin_reader_feed(r, text.data + at, n, count, &pins, e);
		most = pins - before > most ? pins - before : most;
		assert_true(r->partial.len < 2 * PIN_BYTES_MAX);
	}
	buf_deinit(&text);
	if (ret == 0)
		ret = pin_reader_finish(r, count, &pins, e);
	assert_true(ret == 0 ? pins == MANY : pins > MANY / 2);
	assert_true(piece > PIN_BYTES_MAX || most < MANY / 2);
	return ret;
}

TEST(a_long_list_is_taken_as_it_arrives)
{
	static const size_t pieces[] = { 5000, 145000, 4205000 };
	static const struct {
		const char *begin, *end, *message;
	} cases[] = {
		{ KEYS, "}}\n", "" },
		{ KEYS, "},\"x\":1}\n", "" },
		{ KEYS, "}", "the dump ends within this object" },
		{ KEYS, ",\n\"x\":{}}}", "line 30002, column 5: " },
		{ KEYS, "},\"cid\":\"" CID "\"}", "too long for a pin" },
		{ "[", "]\n", "" },
		{ "[", "", "its closing bracket is missing" },
		{ "[", ",\n\"x\"]", "line 30002, column 1: \"x\" is not a CID" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (size_t round = 0; round < unit_rounds(3); round++) {
			const size_t piece = pieces[(i + round) % 3];
			struct pin_reader r;
			struct err e = { 0 };
			int ret = read_listing(&r, piece, cases[i].begin, cases[i].end, &e);

			if ((ret < 0) != (*cases[i].message != 0) ||
			    !strstr(e.msg, cases[i].message))
				fail_msg("%s: %s", cases[i].end, e.msg);
			pin_reader_deinit(&r);
		}
}

TEST(the_first_object_can_set_options)
{
	static const char text[] =
	    " {\"import\": {\"method\":\"merge\",\"peerset\":\"single\","
	    "\"replication_factor_min\":2,\"replication_factor_max\":12,\"allocations\":[\"" PEER
	    "\",\"" PEER "\"]}}\n" GOOD;
	struct sink sink = { 0 };
	struct pin_reader r;

	pin_reader_init(&r, "FILE");
	assert_int_equal(0, feed(&r, text, strlen(text), &sink, NULL));
	assert_int_equal(1, r.objects);
	assert_int_equal(1, sink.calls);
	assert_int_equal(3, r.options.method);
	assert_int_equal(2, r.options.peerset);
	assert_int_equal(2, r.options.pin.replication_min);
	assert_int_equal(12, r.options.pin.replication_max);
	assert_true(r.options.has_allocations);
	assert_int_equal(2, r.options.pin.n_allocations);
	pin_reader_deinit(&r);
	buf_deinit(&sink.lines);
}

TEST(the_first_object_of_a_list_can_set_options)
{
	static const char text[] = "[{\"import\":{\"method\":\"merge\"}},\"" CID "\"]";
	struct sink sink = { 0 };
	struct pin_reader r;

	pin_reader_init(&r, "FILE");
	assert_int_equal(0, feed(&r, text, strlen(text), &sink, NULL));
	assert_int_equal(1, r.objects);
	assert_int_equal(3, r.options.method);
	pin_reader_deinit(&r);
	buf_deinit(&sink.lines);
}

TEST(options_are_empty_where_not_given)
{
	static const char *const texts[] = { GOOD, "{\"import\":{}}" GOOD };

	for (size_t i = 0; i < 2; i++) {
		struct sink sink = { 0 };
		struct pin_reader r;

		pin_reader_init(&r, "FILE");
		assert_int_equal(0, feed(&r, texts[i], strlen(texts[i]), &sink, NULL));
		assert_int_equal(0, r.options.method);
		assert_int_equal(0, r.options.peerset);
		assert_int_equal(0, r.options.pin.replication_min);
		assert_int_equal(0, r.options.pin.replication_max);
		assert_false(r.options.has_allocations);
		pin_reader_deinit(&r);
		buf_deinit(&sink.lines);
	}
}

TEST(an_option_that_means_nothing_is_refused)
{
	static const struct error_case cases[] = {
		{ "{\"import\":{\"method\":\"move\"}}",
		  "line 1, column 1: import: method \"move\" is unknown: write \"add\", "
		  "\"merge\", \"update\" or \"replace\"",
		  0 },
		{ "{\"import\":{\"peerset\":1}}",
		  "line 1, column 1: import: peerset \"\" is unknown: write \"keep\", \"single\"",
		  0 },
		{ "{\"import\":{\n\"mehtod\":\"merge\"}}",
		  "line 1, column 1: import: unknown key \"mehtod\"", 0 },
		{ "{\"import\":{\"name\":\"x\"}}",
		  "line 1, column 1: import: only replication factors and allocations can be set "
		  "for "
		  "all pins",
		  0 },
		{ "{\"import\":{\"replication_factor_min\":-2}}",
		  "line 1, column 1: import: the replication factors are invalid: min is -2, max "
		  "is 0; use -1 for both, or 1 <= min <= max",
		  0 },
		{ "{\"import\":{\"replication_factor_min\":3,\"replication_factor_max\":2}}",
		  "line 1, column 1: import: the replication factors are invalid: min is "
		  "3, max is 2; use -1 for both, or 1 <= min <= max",
		  0 },
		{ "{\"import\":{},\"cid\":\"" CID "\"}",
		  "line 1, column 1: import: write {\"import\":{...}}, and nothing beside it", 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		check_error(&cases[i], strlen(cases[i].text));
		check_error(&cases[i], 1);
	}
}
