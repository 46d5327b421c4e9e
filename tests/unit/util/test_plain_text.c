#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "tests/lib/pieces.h"
#include "util/plain_text.h"
#include "util/utf8.h"

#define TEXT(literal) literal, sizeof(literal) - 1

struct sample {
	const char *p;
	size_t n;
	const char *want; /* the expected text, or the error message */
};

static const struct sample texts[] = {
	{ TEXT(""), "" },
	{ TEXT("a"), "a" },
	{ TEXT("a\nb\n"), "a\nb\n" },
	{ TEXT("a\r\nb\r\n"), "a\nb\n" },
	{ TEXT("a\rb\r"), "a\nb\n" },
	{ TEXT("\r\n\r\n\n\r\r"), "\n\n\n\n\n" },
	{ TEXT("\xef\xbb\xbf"), "" },
	{ TEXT("\xef\xbb\xbf{\"name\":\"\u00e9\u20ac\U0001f600\"}"),
	  "{\"name\":\"\u00e9\u20ac\U0001f600\"}" },
	{ TEXT("\u20ac\r\u20ac"), "\u20ac\n\u20ac" },
	{ TEXT("\xff\xfe{\0}\0\r\0\n\0"), "{}\n" },
	{ TEXT("\xfe\xff\0{\0}\0\r\0\n"), "{}\n" },
	{ TEXT("\xff\xfe"), "" },
	{ TEXT("{\0}\0"), "{}" },
	{ TEXT("\0{\0}"), "{}" },
	{ TEXT("{\0\xac\x20=\xd8\0\xde}\0"), "{\u20ac\U0001f600}" },
	{ TEXT("\xff\xfe{\0}\0\n"), "{}\n" },
	{ TEXT("PK and BZh are only words"), "PK and BZh are only words" },
	{ TEXT("<!-- a comment in Markdown -->"), "<!-- a comment in Markdown -->" },
};

static const struct sample refused[] = {
	{ TEXT("ab\ncaf\xe9\n"), "line 2, column 4: byte 0xe9 is not UTF-8" },
	{ TEXT("\u20ac\u20ac\xe2\x82"), "line 1, column 3: byte 0xe2 is not UTF-8" },
	{ TEXT("a\r\n\r\r\xff"), "line 4, column 1: byte 0xff is not UTF-8" },
	{ TEXT("\xff\xfe{\0\0\xdc"), "line 1, column 2: invalid UTF-16" },
	{ TEXT("name\0\0\0"), "line 1, column 5: binary data" },
	{ TEXT("\xff\xfe{\0\0\0"), "line 1, column 2: binary data" },
	{ TEXT("\xff\xfe{\0\0\xd8}\0"), "line 1, column 2: invalid UTF-16" },
	{ TEXT("{\0\0\xd8"),
	  "line 1, column 2: incomplete character at the end of the UTF-16 text" },
	{ TEXT("\xff\xfe{\0}"),
	  "line 1, column 2: incomplete character at the end of the UTF-16 text" },
	{ TEXT("\xff\xfe\0\0{\0\0\0"), "UTF-32" },
	{ TEXT("\x1f\x8b\x08\0"), "gzip -dc FILE" },
	{ TEXT("\x28\xb5\x2f\xfd\0"), "zstd -dc FILE" },
	{ TEXT("\xfd"
	       "7zXZ\0\0"),
	  "xz -dc FILE" },
	{ TEXT("BZh91AY&SY\0"), "bzip2 -dc FILE" },
	{ TEXT("PK\x03\x04\0"), "as CSV" },
	{ TEXT("<!DOCTYPE html>\n<html>"), "a web page" },
	{ TEXT("\x11\xa2\x65roots\x80\x67version\x01"), "archive/restore" },
	{ TEXT("\x8c\x01\xa2\x67version\x01\x65roots"), "archive/restore" },
	{ TEXT("\x0a\xa1\x67version\x02"), "archive/restore" },
	{ TEXT("5\xa2\x65uro"), "line 1, column 2: byte 0xa2 is not UTF-8" },
	{ TEXT("<html><head>"), "a web page" },
};

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

TEST(text_is_decoded_from_every_encoding)
{
	for (size_t i = 0; i < COUNT(texts); i++) {
		struct buf out = BUF_INIT(0);
		struct err e = { 0 };

		if (plain_text_decode(texts[i].p, texts[i].n, &out, &e) < 0)
			fail_msg("text %zu: %s", i, e.msg);
		if (out.len != strlen(texts[i].want) ||
		    (out.len > 0 && memcmp(out.data, texts[i].want, out.len) != 0))
			fail_msg("text %zu: \"%.*s\"", i, (int)out.len, (char *)out.data);
		buf_deinit(&out);
	}
}

TEST(what_is_no_text_is_refused_with_its_place)
{
	for (size_t i = 0; i < COUNT(refused); i++) {
		struct buf out = BUF_INIT(0);
		struct err e = { 0 };

		assert_int_equal(buf_str(&out, "before"), 0);
		assert_int_equal(plain_text_decode(refused[i].p, refused[i].n, &out, &e), -EINVAL);
		if (!strstr(e.msg, refused[i].want))
			fail_msg("text %zu: %s", i, e.msg);
		assert_int_equal(out.len, 6);
		buf_deinit(&out);
	}
}

TEST(a_limit_of_the_output_holds)
{
	struct buf out = BUF_INIT(3);
	struct err e = { 0 };

	assert_int_equal(plain_text_decode("abcd", 4, &out, &e), -EFBIG);
	assert_int_equal(plain_text_decode("abc", 3, &out, &e), 0);
	buf_deinit(&out);
}

TEST(clean_text_is_not_copied)
{
	static const char text[] = "{\"name\":\"\u20ac\"}\n";
	struct plain_text t;
	const char *ret;
	size_t n;

	plain_text_init(&t);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(plain_text_feed(&t, text, strlen(text), &ret, &n, NULL), 0);
		assert_ptr_equal(ret, text);
		assert_int_equal(n, strlen(text));
	}
	assert_int_equal(t.pos.line, 4);
	plain_text_deinit(&t);
}

/* ---- pieces ---- */

static int decode_pieces(const char *p, size_t n, uint32_t *seed, struct buf *out, struct err *e)
{
	struct plain_text t;
	const char *text;
	size_t len;
	int r = 0;

	plain_text_init(&t);
	while (r == 0 && n > 0) {
		size_t piece = pieces_next(seed, n < 5 ? n : 5);

		r = plain_text_feed(&t, p, piece, &text, &len, e);
		assert_int_equal(buf_append(out, text, len), 0);
		p += piece;
		n -= piece;
	}
	if (r == 0) {
		r = plain_text_finish(&t, &text, &len, e);
		assert_int_equal(buf_append(out, text, len), 0);
	}
	plain_text_deinit(&t);
	return r;
}

static void check_pieces(const char *p, size_t n, uint32_t *seed)
{
	struct buf whole = BUF_INIT(0), pieces = BUF_INIT(0);
	struct err e_whole = { 0 }, e_pieces = { 0 };
	int r = plain_text_decode(p, n, &whole, &e_whole);

	if (decode_pieces(p, n, seed, &pieces, &e_pieces) != r ||
	    strcmp(e_whole.msg, e_pieces.msg) != 0)
		fail_msg("\"%s\" whole, \"%s\" in pieces", e_whole.msg, e_pieces.msg);
	if (r == 0 && (whole.len != pieces.len ||
		       (whole.len > 0 && memcmp(whole.data, pieces.data, whole.len) != 0)))
		fail_msg("another text in pieces");
	buf_deinit(&whole);
	buf_deinit(&pieces);
}

TEST(the_samples_are_the_same_in_pieces)
{
	uint32_t seed = 14;

	for (int round = 0; round < 200; round++) {
		for (size_t i = 0; i < COUNT(texts); i++)
			check_pieces(texts[i].p, texts[i].n, &seed);
		for (size_t i = 0; i < COUNT(refused); i++)
			check_pieces(refused[i].p, refused[i].n, &seed);
	}
}

static size_t put_unit(char *out, bool little, uint32_t unit)
{
	out[little ? 0 : 1] = (char)unit;
	out[little ? 1 : 0] = (char)(unit >> 8);
	return 2;
}

static size_t put_rune(char *out, unsigned encoding, uint32_t rune)
{
	size_t n;

	if (encoding == 0)
		return utf8_put(out, rune);
	if (rune < 0x10000)
		return put_unit(out, encoding == 1, rune);
	n = put_unit(out, encoding == 1, 0xd800 + ((rune - 0x10000) >> 10));
	return n + put_unit(out + n, encoding == 1, 0xdc00 + ((rune - 0x10000) & 0x3ff));
}

/* Random text in any encoding, with any line ends and occasional invalid bytes. */
TEST(where_a_text_is_cut_never_matters)
{
	static const uint32_t runes[] = { 'a', '{', '\r', '\n', 0xe9, 0x20ac, 0xfeff, 0x1f600 };
	uint32_t seed = 4711;

	for (int round = 0; round < 20000; round++) {
		unsigned encoding = pieces_random(&seed) % 3;
		size_t n = 0, count = pieces_random(&seed) % 12;
		char text[64];

		if (pieces_random(&seed) % 2)
			n = put_rune(text, encoding, 0xfeff);
		n += put_rune(text + n, encoding, '{');
		while (count-- > 0)
			n += put_rune(text + n, encoding, runes[pieces_random(&seed) % 8]);
		if (pieces_random(&seed) % 4 == 0)
			text[pieces_random(&seed) % n] = (char)pieces_random(&seed);
		check_pieces(text, n, &seed);
	}
}
