/* The same pins in all formats that known programs write. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/pieces.h"
#include "types/pin_reader.h"

#define A "bafkreih3kfjory2b3mxoxxyv45uhj7x6nv24plp2qi5ue4yuflgbtqqcsu"
#define B "QmUfPxYhQT9QTBSqLBEQVNtzWeinZxRM53bADZBrWwrnqY"
#define PEER "12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p"

/* The pins read, each as "CID name min max depth type;". */
static int describe(void *arg, const struct pin *p, struct err *e)
{
	char cid[CID_TEXT_MAX + 1];

	cid_format(&p->cid, cid);
	return buf_printf(arg, "%s %.*s %d %d %d %s;", strcmp(cid, A) == 0 ? "A" : "B",
			  (int)p->name.n, p->name.n ? p->name.p : "", p->replication_min,
			  p->replication_max, p->max_depth, pin_type_name(p->type));
}

static int read_all(const char *text, size_t n, size_t most, struct pin_reader *r, struct buf *out,
		    struct err *e)
{
	uint32_t seed = (uint32_t)most;
	int ret = 0;

	pin_reader_init(r, "FILE");
	while (ret == 0 && n > 0) {
		size_t piece = pieces_next(&seed, n < most ? n : most);

		ret = pin_reader_feed(r, text, piece, describe, out, e);
		text += piece;
		n -= piece;
	}
	if (ret == 0)
		ret = pin_reader_finish(r, describe, out, e);
	return ret == 0 ? buf_terminate(out) : ret;
}

struct form {
	const char *name, *text, *want;
	unsigned skipped, listed;
};

#define FULL "A x -1 -1 -1 pin;B y 1 2 -1 pin;"
#define BARE "A  0 0 -1 pin;B  0 0 0 pin;"

static const struct form forms[] = {
	{ "ipfs pin remote ls", B "\tqueued\t\n" A "\tpinned\tmy blog\n",
	  "B  0 0 -1 pin;A my blog 0 0 -1 pin;", 0, 2 },
	{ "ipfs-cluster-service 0.3.2 to 0.4",
	  "[\n    {\n        \"cid\": \"" A
	  "\",\n        \"name\": \"x\",\n        \"allocations\": [],\n"
	  "        \"replication_factor_min\": -1,\n        \"replication_factor_max\": -1\n    "
	  "},\n"
	  "    {\n        \"cid\": \"" B
	  "\",\n        \"name\": \"y\",\n        \"allocations\": [\n"
	  "            \"" PEER "\"\n        ],\n        \"replication_factor_min\": 1,\n"
	  "        \"replication_factor_max\": 2\n    }\n]\n",
	  FULL, 0, 0 },
	{ "its state file of version 0.3.0",
	  "{\n  \"Version\": 2,\n  \"PinMap\": {\n    \"" A "\": {\n      \"cid\": \"" A
	  "\",\n      \"allocations\": null,\n      \"everywhere\": true,\n"
	  "      \"replication_factor\": -1\n    },\n    \"" B "\": {\n      \"cid\": \"" B
	  "\",\n      \"allocations\": [\"" PEER
	  "\"],\n      \"replication_factor\": 1\n    }\n  }\n}",
	  "A  -1 -1 -1 pin;B  1 1 -1 pin;", 0, 0 },
	{ "0.5 to 0.9",
	  "[{\"replication_factor_min\":-1,\"replication_factor_max\":-1,\"name\":\"x\",\"shard_"
	  "size\":0,"
	  "\"cid\":\"" A "\",\"type\":2,\"allocations\":[],\"max_depth\":-1,\"reference\":\"\"},"
	  "{\"replication_factor_min\":1,\"replication_factor_max\":2,\"name\":\"y\",\"shard_"
	  "size\":0,"
	  "\"cid\":\"" B "\",\"type\":2,\"allocations\":[\"" PEER
	  "\"],\"max_depth\":-1,\"reference\":\"\"}]",
	  FULL, 0, 0 },
	{ "0.10 to 0.14",
	  "{\"replication_factor_min\":-1,\"replication_factor_max\":-1,\"name\":\"x\",\"mode\":"
	  "\"recursive\",\"shard_size\":0,\"user_allocations\":null,\"expire_at\":\"0001-01-01T00:"
	  "00:00Z\","
	  "\"metadata\":null,\"pin_update\":null,\"cid\":{\"/\":\"" A
	  "\"},\"type\":2,\"allocations\":[],\"max_depth\":-1,\"reference\":null}\n"
	  "{\"replication_factor_min\":1,\"replication_factor_max\":2,\"name\":\"y\",\"cid\":{\"/"
	  "\":\"" B "\"},\"type\":2,\"allocations\":[\"" PEER
	  "\"],\"max_depth\":-1,\"reference\":null}\n",
	  FULL, 0, 0 },
	{ "ipfs-cluster-ctl --enc=json status",
	  "{\"cid\":\"" A "\",\"name\":\"x\",\"allocations\":[],\"origins\":[],"
	  "\"created\":\"2023-11-14T22:13:20Z\",\"metadata\":null,\"peer_map\":{\"" PEER
	  "\":{\"peername\":\"p\",\"status\":\"pinned\",\"timestamp\":\"2023-11-14T22:13:21.5Z\","
	  "\"error\":\"\",\"attempt_count\":0,\"priority_pin\":false}}}\n"
	  "{\"cid\":\"" B "\",\"name\":\"\",\"peer_map\":{\"" PEER
	  "\":{\"status\":\"unpinned\"},\"x\":{"
	  "\"status\":\"cluster_error\"}}}\n",
	  "A x 0 0 -1 pin;", 1, 1 },
	{ "ipfs pin ls", A " recursive\n" B " direct\n" A " indirect\n", BARE, 1, 2 },
	{ "ipfs pin ls --names", A " recursive my  site\n" B " direct\n",
	  "A my  site 0 0 -1 pin;B  0 0 0 pin;", 0, 2 },
	{ "ipfs pin ls --enc=json",
	  "{\"Keys\":{\"" A "\":{\"Type\":\"recursive\",\"Name\":\"\"},\"" B
	  "\":{\"Type\":\"direct\",\"Name\":\"\"},\"" A "\":{\"Type\":\"indirect\"}}}\n",
	  BARE, 1, 2 },
	{ "ipfs pin ls --stream --enc=json",
	  "{\"Cid\":\"" A "\",\"Type\":\"recursive\"}\n{\"Cid\":\"" B "\",\"Type\":\"direct\"}\n"
	  "{\"Cid\":\"" B "\",\"Type\":\"indirect through " A "\"}\n",
	  BARE, 1, 2 },
	{ "a list of CIDs", "# mine\n\n" A " # site\n /ipfs/" B "/ ",
	  "A  0 0 -1 pin;B  0 0 -1 pin;", 0, 2 },
	{ "jq without -r, or a column of a spreadsheet", "\"" A "\"\r\n\"/ipfs/" B "\"\r\n",
	  "A  0 0 -1 pin;B  0 0 -1 pin;", 0, 2 },
	{ "files with marks, one behind the other",
	  "\ufeff{\"cid\":\"" A "\"}\n\ufeff{\"cid\":\"" B "\",\"mode\":\"Direct\"}", BARE, 0, 0 },
};

TEST(every_form_gives_its_pins)
{
	static const size_t pieces[] = { 1, 2, 3, 7, 50, 4000 };

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++)
		for (size_t k = 0; k < sizeof(pieces) / sizeof(*pieces); k++) {
			struct buf out = BUF_INIT(0);
			struct pin_reader r;
			struct err e = { 0 };

			if (read_all(forms[i].text, strlen(forms[i].text), pieces[k], &r, &out,
				     &e) < 0)
				fail_msg("%s: %s", forms[i].name, e.msg);
			if (strcmp(forms[i].want, (char *)out.data) != 0)
				fail_msg("%s: %s", forms[i].name, (char *)out.data);
			assert_int_equal(r.indirect + r.unpinned, forms[i].skipped);
			assert_int_equal(r.listed, forms[i].listed);
			pin_reader_deinit(&r);
			buf_deinit(&out);
		}
}

/* Converts ASCII text to UTF-16 with CR LF. */
static void widen(const char *text, struct buf *out)
{
	assert_int_equal(buf_append(out, "\xff\xfe", 2), 0);
	for (; *text; text++) {
		if (*text == '\n')
			assert_int_equal(buf_append(out, "\r\0", 2), 0);
		assert_int_equal(buf_append(out, (char[]){ *text, 0 }, 2), 0);
	}
}

/* Each form also with a single-byte newline, which a tool without UTF-16 support has appended. */
TEST(every_form_is_read_in_utf_16)
{
	for (size_t i = 0; i + 2 < 2 * sizeof(forms) / sizeof(*forms); i++) {
		struct buf out = BUF_INIT(0), wide = BUF_INIT(0);
		struct pin_reader r;
		struct err e = { 0 };

		widen(forms[i / 2].text, &wide);
		assert_int_equal(0, buf_append(&wide, "\n", i % 2));
		if (read_all((char *)wide.data, wide.len, 999, &r, &out, &e) < 0)
			fail_msg("%s: %s", forms[i / 2].name, e.msg);
		assert_string_equal(forms[i / 2].want, (char *)out.data);
		pin_reader_deinit(&r);
		buf_deinit(&wide);
		buf_deinit(&out);
	}
}

/* A truncated listing must not be taken for a smaller one. */
TEST(a_cut_listing_is_refused)
{
	static const char *const cut[] = {
		"{\"Keys\":{\"" A "\":{\"Type\":\"recursive\"}",
		"{\"Keys\":{\"" A "\":{\"Type\":\"recursive\"},",
		"{\"Keys\":{\"" A "\":{\"Type\":\"recursive\"}}",
		"{\"Keys\":{\"" A "\":{\"Type\":\"recu",
		"{\"Keys\":{\"" A,
		"{\"Keys\":{",
		"[{\"cid\":\"" A "\"}",
		"[{\"cid\":\"" A "\"},",
		"[",
	};

	for (size_t i = 0; i < sizeof(cut) / sizeof(*cut); i++) {
		struct buf out = BUF_INIT(0);
		struct pin_reader r;
		struct err e = { 0 };

		if (read_all(cut[i], strlen(cut[i]), 5, &r, &out, &e) != -EINVAL)
			fail_msg("%s was taken", cut[i]);
		pin_reader_deinit(&r);
		buf_deinit(&out);
	}
}

/* A truncated CID is invalid. */
TEST(the_last_line_of_a_list_needs_no_newline)
{
	static const char text[] = B "\n" A " recursive";

	for (size_t n = 2; n < sizeof(text); n++) {
		size_t second = strlen(B) + 1, end = second + strlen(A);
		bool want = n == strlen(B) || n == second || n == end || n == end + 1 ||
			    n > end + 1; /* a name */
		struct buf out = BUF_INIT(0);
		struct pin_reader r;

		pin_reader_init(&r, "FILE");
		assert_int_equal(pin_reader_feed(&r, text, n, describe, &out, NULL), 0);
		if ((pin_reader_finish(&r, describe, &out, NULL) == 0) != want)
			fail_msg("%.*s", (int)n, text);
		pin_reader_deinit(&r);
		buf_deinit(&out);
	}
}

/* ---- files that look alike ---- */

TEST(lists_of_other_programs_are_not_mistaken)
{
	static const struct {
		const char *text, *want; /* @want: the pins, or the reason of the refusal */
	} cases[] = {
		{ "{\"cid\":\"" A "\",\"name\":\"x\",\"files\":[]}", "A x 0 0 -1 pin;" },
		{ "{\"Pins\":[\"" A "\"]}", "A  0 0 -1 pin;" },
		{ "{\"hash\":\"9f86\",\"cid\":\"" A "\"}", "A  0 0 -1 pin;" },
		{ "{\"value\":[{\"cid\":\"" A "\",\"type\":\"image/jpeg\"}]}", "A  0 0 -1 pin;" },
		{ "{\"cid\":\"" A "\",\"type\":\"image/jpeg\",\"max_depth\":1}", "is not a type" },
		{ "{\"rows\":[{\"ipfs_pin_hash\":\"" A "\",\"date_unpinned\":\"2023-01-01\"}]}",
		  "" },
		{ "{\"ipfs_pin_hash\":\"" A
		  "\",\"metadata\":{\"keyvalues\":{\"a\":\"1\"},\"name\":\"x\"}}",
		  "A x 0 0 -1 pin;" },
		{ "{\"ipfs_pin_hash\":\"" A "\",\"metadata\":{\"name\":null,\"cid\":\"" B
		  "\",\"expire_at\":\"never\",\"keyvalues\":{\"a\":\"1\"}}}",
		  "A  0 0 -1 pin;" },
		{ "{\"results\":[{\"status\":\"pinned\",\"pin\":{\"cid\":\"" A
		  "\",\"meta\":{\"keyvalues\":{\"a\":\"1\"}}}}]}",
		  "A  0 0 -1 pin;" },
		{ A "\tdirect\n", "A  0 0 0 pin;" },
		{ "{\"cid\":\"" A "\",\"name\":\"/docs\",\"size\":3}", "A /docs 0 0 -1 pin;" },
		{ "{\"Name\":\"p/1\",\"Hash\":\"" A "\",\"Size\":\"3\"}\n"
		  "{\"Name\":\"p\",\"Hash\":\"" B "\",\"Size\":\"9\"}\n",
		  "B p 0 0 -1 pin;" },
		{ "Name,IPFS CID,Type\nx," A ",image/png\n", "A x 0 0 -1 pin;" },
		{ "cid,name\n" A ",x\nname,cid\ny," B "\n", "A x 0 0 -1 pin;B y 0 0 -1 pin;" },
		{ "cid,size\n" A ",12\n", "which column has the names" },
		{ "cid,metadata\n" A ",12\n", "write each entry as meta-KEY" },
		{ "My pins:\n" A "\n", "A  0 0 -1 pin;" },
		{ "My pins:\n", "no CID" },
		{ "[x](https://gateway.ipfs.io/ipfs/" A ")\n", "A x 0 0 -1 pin;" },
		{ "- [x](/ipfs/" A ") [y](/ipfs/" B ")\n", "several CIDs" },
		{ "pinned " A " recursively\n", "A  0 0 -1 pin;" },
		{ "added " A " p/1\nadded " B " p\n", "B p 0 0 -1 pin;" },
		{ "added " A " " A "\n", "A  0 0 -1 pin;" },
		{ "{\"Name\":\"" A "\",\"Hash\":\"" A "\",\"Size\":\"3\"}\n", "A  0 0 -1 pin;" },
		{ "added " A " pq/1\nadded " B " p\n", "its own line is missing" },
		{ "k51qzi5uqu5dlvj2baxnqndepeb86cbk3ng7n3i46uzyxzyqj2xjonzllnv0v8\n",
		  "an IPNS name" },
		{ "/ipfs/" A "/a.jpg\n", "a file within a CID" },
		{ A ":\n  > peer : PINNED\n", "ipfs-cluster-ctl --enc=json" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (size_t most = 1; most <= 64; most *= 4) {
			struct buf out = BUF_INIT(0);
			struct pin_reader r;
			struct err e = { 0 };
			int ret =
			    read_all(cases[i].text, strlen(cases[i].text), most, &r, &out, &e);
			const char *got = ret < 0 ? e.msg : (const char *)out.data;

			if (ret < 0 ? !strstr(got, cases[i].want) : strcmp(got, cases[i].want) != 0)
				fail_msg("%s: %s", cases[i].text, got);
			pin_reader_deinit(&r);
			buf_deinit(&out);
		}
}

/* Otherwise, a batch would leave the mode of an existing pin as it is. */
TEST(a_mode_in_a_list_is_given)
{
	static const char *const lines[] = { A " recursive\n", "pinned " A " recursively\n",
					     "pinned " A " directly\n" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		struct buf out = BUF_INIT(0);
		struct pin_reader r;

		assert_int_equal(0, read_all(lines[i], strlen(lines[i]), 64, &r, &out, NULL));
		assert_int_equal(PIN_KEY_MODE, r.keys.given);
		pin_reader_deinit(&r);
		buf_deinit(&out);
	}
}

/* An entry as POST /add writes it for a pin on all peers. */
#define ADDED(name, cid) "{\"name\":\"" name "\",\"cid\":\"" cid "\",\"size\":3}"
#define EMPTY "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
#define PIN(cid, name) cid " " name " 0 0 -1 pin;"

TEST(the_json_of_add_pins_a_folder_but_not_its_files)
{
	static const struct {
		const char *text, *want;
		unsigned skipped;
	} cases[] = {
		{ ADDED("p/1", A) "\n" ADDED("p/q/2", A) "\n" ADDED("p", B) "\n", PIN("B", "p"),
		  2 },
		{ "[" ADDED("p/1", A) "," ADDED("p", B) "]\n", PIN("B", "p"), 1 },
		{ ADDED("p/1", A) ADDED("p", B) ADDED("q/1", B) ADDED("q", A),
		  PIN("B", "p") PIN("A", "q"), 2 },
		{ "{\n  \"name\": \"p/0\",\n  \"cid\": \"" EMPTY "\"\n}\n"
		  "{\"name\":\"p\",\"cid\":\"" B "\",\"size\":9,\"warning\":\"x\"}",
		  PIN("B", "p"), 1 },
		/* These are lists of pins. */
		{ ADDED("p/1", A) ADDED("p/2", B), PIN("A", "p/1") PIN("B", "p/2") },
		{ "[" ADDED("p/1", A) "," ADDED("q/1", B) "]", PIN("A", "p/1") PIN("B", "q/1") },
		{ ADDED("p/1", A) ADDED("q", B), PIN("B", "q") PIN("A", "p/1") },
		{ "{\"name\":\"p/1\",\"cid\":\"" A "\"}{\"name\":\"p\",\"cid\":\"" B "\"}",
		  PIN("A", "p/1") PIN("B", "p") },
		{ "{\"files\":[" ADDED("p/1", A) "," ADDED("p", B) "]}",
		  PIN("A", "p/1") PIN("B", "p") },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (size_t most = 1; most <= 256; most *= 4) {
			const char *text = cases[i].text;
			struct buf out = BUF_INIT(0);
			struct pin_reader r;

			assert_int_equal(read_all(text, strlen(text), most, &r, &out, NULL), 0);
			assert_string_equal((char *)out.data, cases[i].want);
			assert_int_equal(r.indirect, cases[i].skipped);
			pin_reader_deinit(&r);
			buf_deinit(&out);
		}
}

TEST(a_peek_reports_held_entries_and_keeps_them)
{
	static const char text[] = ADDED("p/1", A) "\n";
	struct buf out = BUF_INIT(0);
	struct pin_reader r;

	pin_reader_init(&r, "FILE");
	assert_int_equal(pin_reader_feed(&r, text, strlen(text), describe, &out, NULL), 0);
	assert_int_equal(pin_reader_peek(&r, describe, &out, NULL), 0);
	assert_int_equal(pin_reader_entries(&r), 1);
	assert_int_equal(pin_reader_finish(&r, describe, &out, NULL), 0);
	assert_int_equal(buf_terminate(&out), 0);
	assert_string_equal((char *)out.data, PIN("A", "p/1") PIN("A", "p/1"));
	pin_reader_deinit(&r);
	buf_deinit(&out);
}

TEST(more_files_than_can_be_held_need_the_entry_of_their_folder)
{
	struct buf text = BUF_INIT(0), out = BUF_INIT(0);
	struct pin_reader r;
	struct err e = { 0 };
	uint64_t files = 0;

	for (; text.len <= PIN_HELD_BYTES; files++)
		assert_int_equal(buf_str(&text, ADDED("p/1", A) "\n"), 0);
	assert_int_equal(read_all((char *)text.data, text.len, 1 << 16, &r, &out, &e), -EINVAL);
	assert_non_null(strstr(e.msg, "its own line is missing"));
	pin_reader_deinit(&r);
	assert_int_equal(buf_str(&text, ADDED("p", B)), 0);
	assert_int_equal(read_all((char *)text.data, text.len, 1 << 16, &r, &out, NULL), 0);
	assert_string_equal((char *)out.data, PIN("B", "p"));
	assert_int_equal(r.indirect, files);
	pin_reader_deinit(&r);
	buf_deinit(&text);
	buf_deinit(&out);
}
