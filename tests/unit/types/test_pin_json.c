#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>

#include "tests/lib/vectors.h"
#include "types/pin_json.h"
#include "types/pin_pb.h"

#define CID "bafkreih3kfjory2b3mxoxxyv45uhj7x6nv24plp2qi5ue4yuflgbtqqcsu"
#define PEER "12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p"

/* The pin as a line; the caller frees it. */
static char *line_of(const struct pin *p)
{
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, pin_json_line(p, &out));
	assert_int_equal(0, buf_terminate(&out));
	return (char *)out.data;
}

static int decode(const char *text, size_t n, struct pin *p, struct pin_json_keys *keys,
		  struct err *e)
{
	enum pin_mode mode;

	return pin_json_decode(text, n, p, &mode, keys, e);
}

/* Inputs that the reference rejects although they are clear, or takes for another value. */
static const struct {
	const char *name;
	int result;
} deviations[] = {
	{ "cid-object-slash", 0 },          /* in old dumps */
	{ "bad-peer", 0 },                  /* It is a name, which the cluster looks up. */
	{ "cid-with-ipfs-prefix", 0 },      /* as people copy it */
	{ "float-int", 0 },                 /* -1.0 */
	{ "type-empty-string", 0 },         /* same as absent */
	{ "type-null", 0 },                 /* same as absent */
	{ "type-unknown-string", -EINVAL }, /* the reference makes it bad-type, */
	{ "type-all", -EINVAL },            /* shard-pin, */
	{ "mode-unknown", -EINVAL },        /* recursive, */
	{ "lone-surrogate", -EINVAL },      /* U+FFFD */
};

static bool deviates(const char *name, int r)
{
	for (size_t i = 0; i < sizeof(deviations) / sizeof(*deviations); i++) {
		if (strcmp(deviations[i].name, name) != 0)
			continue;
		if (r != deviations[i].result)
			fail_msg("%s: %d", name, r);
		return true;
	}
	return false;
}

TEST(import_lines_read_as_the_reference_reads_them)
{
	json_t *root = vectors_load("cluster-pins.json"), *v;
	struct pin_json_keys keys;
	struct pin p;
	size_t i;

	pin_init(&p);
	json_array_foreach (vectors_array(root, "read_json"), i, v) {
		const char *name = vectors_str(v, "name"), *in = vectors_str(v, "json_in");
		struct err e = { 0 };
		int r = decode(in, strlen(in), &p, &keys, &e);
		uint8_t want[4096];
		struct buf pb = BUF_INIT(0);
		size_t n;
		char *line;

		if (deviates(name, r))
			continue;
		if (json_object_get(v, "error")) {
			if (r != -EINVAL || strncmp(e.msg, "line 1, column ", 15) != 0)
				fail_msg("%s: %d %s", name, r, e.msg);
			continue;
		}
		if (r < 0)
			fail_msg("%s: %s", name, e.msg);
		line = line_of(&p);
		assert_string_equal(vectors_str(v, "json_state"), line);
		n = vectors_hex(v, "protobuf_hex", want, sizeof(want));
		assert_int_equal(0, pin_pb_encode(&p, &pb));
		assert_int_equal(n, pb.len);
		assert_memory_equal(want, pb.data, n);
		buf_deinit(&pb);
		free(line);
	}
	pin_deinit(&p);
	json_decref(root);
}

/* Checks that both decoders and the writer agree about @text; returns whether it is canonical. */
static bool check_agreement(const char *text, size_t n, struct pin *fast, struct pin *general)
{
	struct pin_json_keys keys;
	struct err e = { 0 };
	int r = decode(text, n, general, &keys, &e);
	bool canonical = pin_json_decode_canonical(text, n, fast), same = false;
	struct buf line = BUF_INIT(0);

	if (r == 0 && pin_json_line(general, &line) == 0)
		same = line.len == n && memcmp(line.data, text, n) == 0;
	if (canonical) {
		if (r < 0)
			fail_msg("canonical but refused: %s: %.*s", e.msg, (int)n, text);
		assert_true(pin_equal_but_time(fast, general));
		assert_true(fast->timestamp == general->timestamp);
	}
	if (canonical != same)
		fail_msg("%s but %s the same line: %.*s", canonical ? "canonical" : "refused",
			 same ? "writes" : "does not write", (int)n, text);
	buf_deinit(&line);
	return canonical;
}

TEST(exported_lines_are_canonical)
{
	static const char *const files[] = { "dumps/small/export.json",
					     "dumps/medium/export.json" };
	struct pin fast, general;

	pin_init(&fast);
	pin_init(&general);
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		struct buf file = vectors_file(files[i]);
		char *save = NULL, *l = strtok_r((char *)file.data, "\n", &save);

		for (; l; l = strtok_r(NULL, "\n", &save))
			assert_true(check_agreement(l, strlen(l), &fast, &general));
		buf_deinit(&file);
	}
	pin_deinit(&fast);
	pin_deinit(&general);
}

/* Deletes, doubles and replaces every byte by characters that matter in JSON. */
static void mutate(const char *text, size_t n, struct pin *fast, struct pin *general)
{
	static const char with[] = "\"\\{}[],: 09-.aAZTu/<&\n\x01\x7f\xc3\xe2";
	char *copy = malloc(n + 2);

	assert_non_null(copy);
	for (size_t at = 0; at < n; at++) {
		memcpy(copy, text, at);
		memcpy(copy + at, text + at + 1, n - at - 1);
		check_agreement(copy, n - 1, fast, general);
		memcpy(copy + at + 1, text + at, n - at);
		copy[at] = text[at];
		check_agreement(copy, n + 1, fast, general);
		memcpy(copy, text, n);
		for (size_t i = 0; i < sizeof(with) - 1; i++) {
			copy[at] = with[i];
			check_agreement(copy, n, fast, general);
		}
	}
	free(copy);
}

TEST(canonical_is_what_writes_back_to_the_same_bytes)
{
	static const char *const names[] = { "everything", "name-escapes", "metadata-sorted",
					     "shard-pin-depth-1", "all-zero-values" };
	json_t *root = vectors_load("cluster-pins.json"), *v;
	struct pin fast, general;
	size_t i, mutated = 0;

	pin_init(&fast);
	pin_init(&general);
	json_array_foreach (vectors_array(root, "write"), i, v) {
		const char *text = vectors_str(v, "json_after_roundtrip");

		assert_true(check_agreement(text, strlen(text), &fast, &general));
		for (size_t k = 0; k < sizeof(names) / sizeof(*names); k++) {
			if (strcmp(names[k], vectors_str(v, "name")) != 0)
				continue;
			mutate(text, strlen(text), &fast, &general);
			mutated++;
		}
		text = vectors_str(v, "input_json");
		check_agreement(text, strlen(text), &fast, &general);
	}
	assert_int_equal(sizeof(names) / sizeof(*names), mutated);
	pin_deinit(&fast);
	pin_deinit(&general);
	json_decref(root);
}

struct name_case {
	const char *json; /* length of the name with its quotes */
	const char *value;
	size_t n;
};

TEST(escapes_are_read)
{
	static const struct name_case cases[] = {
		{ "\"\\ud83d\\ude00\"", "\U0001f600", 4 },
		{ "\"\\uD83D\\uDE00x\\ud83d\\ude00\"", "\U0001f600x\U0001f600", 9 },
		{ "\"\\u0000x\"", "\0x", 2 },
		{ "\"\\/\\b\\f\\n\\r\\t\\\"\\\\\"", "/\b\f\n\r\t\"\\", 8 },
		{ "\"\\u00e9\\u20ac\\\\ud800\"", "\u00e9\u20ac\\ud800", 11 },
		{ "\"\"", "", 0 },
	};
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		char text[128];
		int n = snprintf(text, sizeof(text), "{\"name\":%s}", cases[i].json);

		assert_int_equal(0, decode(text, (size_t)n, &p, &keys, NULL));
		if (p.name.n != cases[i].n ||
		    (p.name.n > 0 && memcmp(p.name.p, cases[i].value, cases[i].n) != 0))
			fail_msg("%s", text);
	}
	pin_deinit(&p);
}

/* Go would write U+FFFD instead. */
TEST(damaged_text_is_refused_with_its_place)
{
	static const char *const cases[] = {
		"a\377b",   "\xed\xa0\x80",   "\xe2\x80",   "\\ud800",
		"\\udc00x", "\\ud800\\ud800", "\\ud83d\\n", "\\ud800\\u0041",
	};
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct err e = { 0 };
		char text[128];
		int n = snprintf(text, sizeof(text), "{\"name\":\"%s\"}", cases[i]);

		if (decode(text, (size_t)n, &p, &keys, &e) != -EINVAL ||
		    strncmp(e.msg, "line 1, column 1", 16) != 0)
			fail_msg("%s: %s", text, e.msg);
	}
	pin_deinit(&p);
}

struct line_case {
	const char *json;
	const char *tail; /* a part of the resulting line; NULL: rejected */
};

/* Each document is in memory of its exact size, so that the sanitizer detects reads past it. */
static void check_lines(const struct line_case *cases, size_t n_cases)
{
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < n_cases; i++) {
		size_t n = strlen(cases[i].json);
		char *exact = malloc(n), *line;
		struct err e = { 0 };
		int r;

		assert_non_null(exact);
		memcpy(exact, cases[i].json, n);
		r = decode(exact, n, &p, &keys, &e);
		free(exact);
		if (!cases[i].tail) {
			if (r != -EINVAL || !e.msg[0])
				fail_msg("accepted: %s", cases[i].json);
			continue;
		}
		if (r < 0)
			fail_msg("%s: %s", cases[i].json, e.msg);
		line = line_of(&p);
		if (!strstr(line, cases[i].tail))
			fail_msg("%s: not %s", line, cases[i].tail);
		free(line);
	}
	pin_deinit(&p);
}

TEST(values_follow_the_rules_of_the_reference)
{
	static const struct line_case cases[] = {
		{ "{}", "\"type\":\"bad-type\"" },
		{ " \t\r\n{ } ", "\"mode\":\"direct\"" },
		{ "{\"shard_size\":18446744073709551615}", ":18446744073709551615," },
		{ "{\"shard_size\":18446744073709551616}", NULL },
		{ "{\"shard_size\":-1}", NULL },
		{ "{\"max_depth\":2147483648}", NULL },
		{ "{\"max_depth\":-2147483648}", "\"max_depth\":-2147483648" },
		{ "{\"max_depth\":-9223372036854775808}", NULL },
		{ "{\"max_depth\":1e1}", "\"max_depth\":10" },
		{ "{\"max_depth\":1.5}", NULL },
		{ "{\"max_depth\":\"1,000\"}", NULL },
		{ "{\"max_depth\":01}", NULL },
		{ "{\"max_depth\":-}", NULL },
		{ "{\"max_depth\":\" 1 \"}", "\"max_depth\":1" },
		{ "{\"name\":1}", "\"name\":\"1\"" },
		{ "{\"name\":[1]}", NULL },
		{ "{\"name\":\"a\",\"name\":null}", "\"name\":\"a\"" },
		{ "{\"name\":\"a\",\"NAME\":\"b\"}", "\"name\":\"b\"" },
		{ "{\"allocation\u017f\":[\"" PEER "\"]}", "\"allocations\":[\"" PEER "\"]" },
		{ "{\"\\u006eame\":\"x\"}", "\"name\":\"x\"" },
		{ "{\"mode\":3}", NULL },
		{ "{\"mode\":null}", "\"mode\":\"direct\"" },
		{ "{\"type\":2}", "\"type\":\"pin\"" },
		{ "{\"type\":16}", "\"type\":\"shard-pin\"" },
		{ "{\"type\":30}", NULL },
		{ "{\"type\":\" Meta-Pin\"}", "\"type\":\"meta-pin\"" },
		{ "{\"type\":\"foo\"}", NULL },
		{ "{\"type\":\"direct\",\"mode\":\"recursive\"}", NULL },
		{ "{\"type\":3}", NULL },
		{ "{\"type\":-2}", NULL },
		{ "{\"type\":true}", NULL },
		{ "{\"cid\":null}", "\"cid\":null" },
		{ "{\"cid\":\"\"}", NULL },
		{ "{\"cid\":{\"/\":\"" CID "\"}}", "\"cid\":\"" CID "\"" },
		{ "{\"cid\":{}}", NULL },
		{ "{\"cid\":{\"x\":\"" CID "\"}}", NULL },
		{ "{\"reference\":\"" CID "\",\"reference\":null}", "\"reference\":null" },
		{ "{\"reference\":\"\"}", "\"reference\":null" },
		{ "{\"metadata\":{\"b\":\"1\",\"a\":null,\"b\":\"2\"}}",
		  "\"metadata\":{\"a\":\"\",\"b\":\"2\"}" },
		{ "{\"metadata\":{\"a\":\"1\"},\"metadata\":null}", "\"metadata\":null" },
		{ "{\"metadata\":{\"a\":\"1\"},\"metadata\":null,\"Metadata\":{\"b\":\"\"}}",
		  "\"metadata\":{\"b\":\"\"}" },
		{ "{\"metadata\":{}}", "\"metadata\":null" },
		{ "{\"metadata\":{\"a\":1}}", "\"metadata\":{\"a\":\"1\"}" },
		{ "{\"metadata\":{\"a\":{}}}", NULL },
		{ "{\"metadata\":[]}", NULL },
		{ "{\"meta-a\":\"1\",\"META_b\":2,\"Meta C\":true,\"meta-d\":{}}",
		  "\"metadata\":{\"C\":\"true\",\"a\":\"1\",\"b\":\"2\"}" },
		{ "{\"allocations\":[\"" PEER "\"],\"allocations\":null}", "\"allocations\":[]" },
		{ "{\"allocations\":[\"" PEER "\"],\"allocations\":[]}", "\"allocations\":[]" },
		{ "{\"allocations\":[null]}", NULL },
		{ "{\"allocations\":\"" PEER "\"}", NULL },
		{ "{\"user_allocations\":[\"" PEER "\"]}", "\"user_allocations\":null" },
		{ "{\"user_allocations\":[\"a name\"]}", "\"user_allocations\":null" },
		{ "{\"origins\":[\"/ip4/1.2.3.4\",\"/ip4/1.2.3.5\"]}",
		  "\"origins\":[\"/ip4/1.2.3.4\",\"/ip4/1.2.3.5\"]" },
		{ "{\"origins\":[\"nowhere\"]}", NULL },
		{ "{\"timestamp\":\"1970-01-01T00:00:00Z\"}", "0001-01-01T00:00:00Z" },
		{ "{\"timestamp\":\"1969-12-31T23:59:59.5Z\"}", "1969-12-31T23:59:59Z" },
		{ "{\"timestamp\":5}", NULL },
		{ "{\"timestamp\":1700000000}", "2023-11-14T22:13:20Z" },
		{ "{\"timestamp\":\"\"}", "0001-01-01T00:00:00Z" },
		{ "{\"timestamp\":\"2023-11-14 22:13:20 UTC\"}", "2023-11-14T22:13:20Z" },
		{ "{\"timestamp\":\"2023-11-14\"}", NULL },
		{ "{\"expire_at\":\"9999-12-31T23:59:59-01:00\"}", NULL },
		{ "{\"unknown\":[[{\"a\":[1,2e400,true,{}]}],\"\\u0000\"]}", "\"name\":\"\"" },
	};

	check_lines(cases, sizeof(cases) / sizeof(*cases));
}

TEST(syntax_is_strict)
{
	static const char *const bad[] = {
		"",
		" ",
		"null",
		"{",
		"}",
		"[]",
		"\"x\"",
		"{\"a\"}",
		"{\"a\":}",
		"{\"a\":1,}",
		"{,}",
		"{\"a\":1 \"b\":2}",
		"{\"a\":[1,]}",
		"{\"a\":[,1]}",
		"{\"a\":[1 2]}",
		"{\"a\":nul}",
		"{\"a\":True}",
		"{\"a\":+1}",
		"{\"a\":.5}",
		"{\"a\":1.}",
		"{\"a\":1e}",
		"{\"a\":0x1}",
		"{\"a\":\"\\x\"}",
		"{\"a\":\"\\u12\"}",
		"{\"a\":\"",
		"{\"a\":\"\\",
		"{\"a\":\"\n\"}",
		"{'a':1}",
		"{a:1}",
		"{} {}",
		"{}x",
		"{\"a\":1}}",
		"{\"a\":[}",
		"{\"a\":{]}",
		"\xef\xbb\xbf{}",
		"{\"a\":/**/1}",
		"{\"a\":\"\\u123g\"}",
		"{\"a\":NaN}",
		"{\"a\":00}",
		"{\"a\":-01}",
	};
	struct line_case one = { 0 };

	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		one.json = bad[i];
		check_lines(&one, 1);
	}
}

/* Uses jansson as an oracle: the decoder must accept and reject the same syntax, except for the
 * known differences. */
TEST(syntax_agrees_with_the_json_library)
{
	static const char text[] = "{\"zz\":[1,-0.5e+3,{\"k\":\"v\\n\\u00e9\"},true,null,[]],"
				   "\"yy\":{\"a\":{},\"b\":[false]}}";
	static const char with[] = "\"\\{}[],: 019-+.eEtufn/";
	struct pin_json_keys keys;
	size_t accepted = 0;
	struct pin p;

	pin_init(&p);
	for (size_t at = 0; at < sizeof(text) - 1; at++) {
		for (size_t i = 0; i < sizeof(with) - 1; i++) {
			char copy[sizeof(text)];
			json_t *parsed;
			int r;

			memcpy(copy, text, sizeof(text));
			copy[at] = with[i];
			parsed = json_loads(copy, JSON_ALLOW_NUL, NULL);
			r = decode(copy, sizeof(text) - 1, &p, &keys, NULL);
			if ((r == 0) != (parsed != NULL))
				fail_msg("%s: %d", copy, r);
			accepted += r == 0;
			json_decref(parsed);
		}
	}
	assert_true(accepted > 100);
	pin_deinit(&p);
}

TEST(nesting_is_limited)
{
	struct pin_json_keys keys;
	struct err e = { 0 };
	char text[4096];
	struct pin p;
	size_t n;

	pin_init(&p);
	for (size_t depth = 511; depth <= 513; depth++) {
		n = (size_t)sprintf(text, "{\"zz\":");
		memset(text + n, '[', depth);
		memset(text + n + depth, ']', depth);
		n += 2 * depth;
		text[n++] = '}';
		assert_int_equal(depth <= 512 ? 0 : -EINVAL, decode(text, n, &p, &keys, &e));
	}
	assert_string_equal("line 1, column 519: too many nested arrays and objects", e.msg);
	pin_deinit(&p);
}

TEST(errors_name_key_line_and_column)
{
	static const struct {
		const char *json, *message;
	} cases[] = {
		{ "{\"name\": {}}", "line 1, column 10: name: neither a text nor a number" },
		{ "{\n  \"max_depth\": -1.5\n}", "line 2, column 16: max_depth: \"-1.5\" is not an "
						 "integer: write it like 3 or -1" },
		{ "{\"mode\":\"weird\"}", "line 1, column 9: mode: \"weird\" is not a mode: write "
					  "\"recursive\" or \"direct\"" },
		{ "{\"expire_at\":\"31.12.2026\"}", "line 1, column 14: expire_at: \"31.12.2026\" "
						    "is unclear: its time zone is missing: write "
						    "2026-12-31T00:00:00Z for UTC" },
		{ "{\n\n\"zz\":[1,\n 2 3]}",
		  "line 4, column 4: expected ',' or ']', but found '3'" },
		{ "{", "line 1, column 2: expected a string, but the text ends" },
		{ "{'name':'x'}",
		  "line 1, column 2: JSON has no such quotation marks: write \"text\"" },
		{ "{“name”: “x”}",
		  "line 1, column 2: JSON has no such quotation marks: write \"text\"" },
		{ "{\"a\":\"\x01\"}", "line 1, column 7: expected an escape, but found byte 0x01" },
		{ "[1]", "line 1, column 1: expected an object, but found '['" },
	};
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct pin p;
	struct err e;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(-EINVAL,
				 decode(cases[i].json, strlen(cases[i].json), &p, &keys, &e));
		assert_string_equal(cases[i].message, e.msg);
	}
	assert_int_equal(-EINVAL, pin_json_decode_entry("{\n7}", 4, 10, 20, &p, &mode, &keys, &e));
	assert_string_equal("line 11, column 1: expected a string, but found '7'", e.msg);
	assert_int_equal(-EINVAL, pin_json_decode_entry("{7}", 3, 10, 20, &p, &mode, &keys, &e));
	assert_string_equal("line 10, column 21: expected a string, but found '7'", e.msg);
	pin_deinit(&p);
}

TEST(keys_given_and_unknown_are_told)
{
	static const struct {
		const char *json;
		unsigned given, unknown;
		const char *first, *nearest;
	} cases[] = {
		{ "{}", 0, 0, "", "" },
		{ "{\"CID\":\"" CID "\",\"mode\":\"direct\"}", PIN_KEY_CID | PIN_KEY_MODE, 0, "",
		  "" },
		{ "{\"name\":null,\"cid\":null,\"type\":null}", 0, 0, "", "" },
		{ "{\"nmae\":1,\"zzz\":2}", 0, 2, "nmae", "name" },
		{ "{\"replication_min\":1}", PIN_KEY_REPLICATION_MIN, 0, "", "" },
		{ "{\"Expires_At\":1}", 0, 1, "Expires_At", "expire_at" },
		{ "{\"allocatiofs\":1}", 0, 1, "allocatiofs", "allocations" },
		{ "{\"code\":1}", 0, 1, "code", "" },
		{ "{\"\":1}", 0, 1, "", "" },
		{ "{\"completely_different\":1}", 0, 1, "completely_different", "" },
		{ "{\"1234567890123456789012345678901234567890123456789012345678901\u20ac\":1}", 0,
		  1, "1234567890123456789012345678901234567890123456789012345678901", "" },
	};
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(0, decode(cases[i].json, strlen(cases[i].json), &p, &keys, NULL));
		assert_int_equal(cases[i].given, keys.given);
		assert_int_equal(cases[i].unknown, keys.unknown);
		assert_string_equal(cases[i].first, keys.first_unknown);
		assert_string_equal(cases[i].nearest, keys.nearest);
	}
	pin_deinit(&p);
}

TEST(a_whole_line_gives_every_key)
{
	json_t *root = vectors_load("cluster-pins.json");
	json_t *v = json_array_get(vectors_array(root, "write"), 0);
	const char *text = vectors_str(v, "json_after_roundtrip");
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	assert_int_equal(0, decode(text, strlen(text), &p, &keys, NULL));
	/* Null means the same as a missing key. */
	assert_int_equal(PIN_KEY_ALL & ~(PIN_KEY_USER_ALLOCATIONS | PIN_KEY_METADATA |
					 PIN_KEY_PIN_UPDATE | PIN_KEY_REFERENCE),
			 keys.given);
	assert_int_equal(PIN_KEY_ALL, keys.present);
	pin_deinit(&p);
	json_decref(root);
}

TEST(mode_is_handed_out_beside_the_depth)
{
	static const struct {
		const char *json;
		enum pin_mode mode;
	} cases[] = {
		{ "{}", PIN_MODE_RECURSIVE },
		{ "{\"mode\":\"direct\",\"max_depth\":-1}", PIN_MODE_DIRECT },
		{ "{\"mode\":\"recursive\",\"max_depth\":0}", PIN_MODE_RECURSIVE },
		{ "{\"mode\":\"Direct\"}", PIN_MODE_DIRECT },
		{ "{\"mode\":\"\"}", PIN_MODE_RECURSIVE },
		{ "{\"type\":\"direct\"}", PIN_MODE_DIRECT },
	};
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(0, pin_json_decode(cases[i].json, strlen(cases[i].json), &p, &mode,
						    &keys, NULL));
		assert_int_equal(cases[i].mode, mode);
	}
	pin_deinit(&p);
}

TEST(the_document_has_one_value_a_line)
{
	static const char want[] = "{\n"
				   "    \"replication_factor_min\": 1,\n"
				   "    \"replication_factor_max\": 2,\n"
				   "    \"name\": \"a,[]{}: \\\"\\\\\",\n"
				   "    \"mode\": \"recursive\",\n"
				   "    \"shard_size\": 0,\n"
				   "    \"user_allocations\": null,\n"
				   "    \"expire_at\": \"0001-01-01T00:00:00Z\",\n"
				   "    \"metadata\": {\n"
				   "        \"k\": \"v\",\n"
				   "        \"l\": \"\"\n"
				   "    },\n"
				   "    \"pin_update\": null,\n"
				   "    \"origins\": [],\n"
				   "    \"cid\": \"" CID "\",\n"
				   "    \"type\": \"pin\",\n"
				   "    \"allocations\": [\n"
				   "        \"" PEER "\"\n"
				   "    ],\n"
				   "    \"max_depth\": -1,\n"
				   "    \"reference\": null,\n"
				   "    \"timestamp\": \"2023-11-14T22:13:20Z\"\n"
				   "}\n";
	struct buf out = BUF_INIT(0);
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	assert_int_equal(0, decode(want, sizeof(want) - 1, &p, &keys, NULL));
	assert_int_equal(0, pin_json_document(&p, &out));
	assert_int_equal(0, buf_terminate(&out));
	assert_string_equal(want, (char *)out.data);
	pin_deinit(&p);
	buf_deinit(&out);
}

TEST(a_failure_leaves_the_output_as_it_was)
{
	struct buf out = BUF_INIT(0), small = BUF_INIT(300);
	struct pin p;

	pin_init(&p);
	assert_int_equal(0, buf_str(&out, "xy"));
	assert_int_equal(0, buf_str(&small, "xy"));
	assert_int_equal(-EFBIG, pin_json_line(&p, &small));
	assert_int_equal(-EFBIG, pin_json_document(&p, &small));
	p.timestamp = INT64_MAX;
	assert_int_equal(-ERANGE, pin_json_line(&p, &out));
	assert_int_equal(-ERANGE, pin_json_document(&p, &out));
	p.timestamp = -62135596801;
	assert_int_equal(-ERANGE, pin_json_line(&p, &out));
	assert_int_equal(2, out.len);
	assert_int_equal(2, small.len);
	buf_deinit(&out);
	buf_deinit(&small);
}

/* The writer asserts that its upper bound for the length holds. */
TEST(the_longest_pin_fits_its_bound)
{
	static char controls[500];
	struct buf out = BUF_INIT(0);
	struct pin_json_keys keys;
	struct pin p, again;
	char *line;

	pin_init(&p);
	pin_init(&again);
	memset(controls, 1, sizeof(controls));
	p.cid = (struct cid){ .len = CID_BYTES_MAX, .bytes = { 1, 0x55, 0, 0xfb, 0x07 } };
	p.reference = p.pin_update = p.cid;
	p.type = PIN_TYPE_CLUSTERDAG;
	p.replication_min = p.replication_max = p.max_depth = INT32_MIN;
	p.shard_size = INT64_MAX; /* the decoder reads it back */
	p.expire_at = p.timestamp = 253402300799;
	p.name = (struct pin_text){ controls, sizeof(controls) };
	p.n_allocations = p.n_metadata = p.n_origins = 50;
	p.allocations = pin_alloc(&p, 50 * sizeof(*p.allocations));
	p.metadata = pin_alloc(&p, 50 * sizeof(*p.metadata));
	p.origins = pin_alloc(&p, 50 * sizeof(*p.origins));
	assert_true(p.allocations && p.metadata && p.origins);
	for (size_t i = 0; i < 50; i++) {
		p.allocations[i] = (struct peerid){ .len = PEERID_BYTES_MAX, .bytes = { 0, 62 } };
		memset(p.allocations[i].bytes + 2, 0xff, 62);
		p.metadata[i] = (struct pin_meta){ { controls, i }, { controls, 50 - i } };
		assert_int_equal(0, multiaddr_parse("/ip4/1.2.3.4", 12, &p.origins[i], NULL));
	}
	line = line_of(&p);
	assert_int_equal(0, decode(line, strlen(line), &again, &keys, NULL));
	assert_true(pin_equal_but_time(&p, &again) && p.timestamp == again.timestamp);
	p.shard_size = UINT64_MAX;
	assert_int_equal(0, pin_json_document(&p, &out));
	free(line);
	pin_deinit(&p);
	pin_deinit(&again);
	buf_deinit(&out);
}

TEST(large_documents_and_lists_are_refused)
{
	struct buf text = BUF_INIT(0);
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i <= PIN_LIST_MAX; i++)
		assert_int_equal(
		    0, buf_printf(&text, "%s\"k%zu\":\"\"", i ? "," : "{\"metadata\":{", i));
	assert_int_equal(0, buf_str(&text, "}}"));
	assert_int_equal(-EFBIG, decode((char *)text.data, text.len, &p, &keys, NULL));
	buf_reset(&text);
	assert_int_equal(0, buf_str(&text, "{}"));
	while (text.len < PIN_BYTES_MAX)
		assert_int_equal(0, buf_byte(&text, ' '));
	assert_int_equal(0, decode((char *)text.data, text.len, &p, &keys, NULL));
	assert_int_equal(0, buf_byte(&text, ' '));
	assert_int_equal(-EFBIG, decode((char *)text.data, text.len, &p, &keys, NULL));
	pin_deinit(&p);
	buf_deinit(&text);
}

/* {"@key":[@n times @item]} */
static void list_text(struct buf *text, const char *key, const char *item, size_t n)
{
	buf_reset(text);
	assert_int_equal(0, buf_printf(text, "{\"%s\":[", key));
	for (size_t i = 0; i < n; i++)
		assert_int_equal(0, buf_printf(text, "%s\"%s\"", i ? "," : "", item));
	assert_int_equal(0, buf_str(text, "]}"));
}

TEST(lists_have_a_longest_length)
{
	static const struct {
		const char *key, *item, *message;
	} cases[] = {
		{ "allocations", PEER, "allocations: more than 4096 entries" },
		{ "user_allocations", PEER, "user_allocations: more than 4096 entries" },
		{ "origins", "/ip4/1.2.3.4", "origins: more than 4096 entries" },
	};
	struct buf text = BUF_INIT(0);
	struct pin_json_keys keys;
	struct pin p;

	pin_init(&p);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct err e = { 0 };

		list_text(&text, cases[i].key, cases[i].item, PIN_LIST_MAX);
		assert_int_equal(0, decode((char *)text.data, text.len, &p, &keys, NULL));
		assert_int_equal(PIN_LIST_MAX,
				 p.n_allocations + p.n_user_allocations + p.n_origins);
		list_text(&text, cases[i].key, cases[i].item, PIN_LIST_MAX + 1);
		assert_int_equal(-EFBIG, decode((char *)text.data, text.len, &p, &keys, &e));
		assert_non_null(strstr(e.msg, cases[i].message));
	}
	pin_deinit(&p);
	buf_deinit(&text);
}
