#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/context/request.h"
#include "fs/internal.h"
#include "fs/ops/pins.h"

#define CID "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"

static void shapes(const char *const *texts, size_t n, enum document_shape want)
{
	for (size_t i = 0; i < n; i++) {
		const char *reason = NULL;

		if (document_shape(texts[i], strlen(texts[i]), &reason) != want)
			fail_msg("%s: not of shape %d", texts[i], want);
		if (want == DOCUMENT_BAD && !reason)
			fail_msg("%s: bad without a reason", texts[i]);
	}
}
#define SHAPES(texts, want) shapes(texts, sizeof(texts) / sizeof(*(texts)), want)

static int parse(const char *text, struct cluster_item *item, struct err *e)
{
	struct cid cid;

	assert_int_equal(cid_parse(CID, strlen(CID), &cid, NULL), 0);
	return document_parse(&cid, text, strlen(text), item, e);
}

TEST(a_document_is_whole_when_its_object_ends)
{
	static const char *const texts[] = {
		"{}",
		"{}\n",
		" \t\r\n{ }  \n\n",
		"{\"name\":\"x\"}",
		"{\"a\":{\"b\":[1,{}]}}",
		"{\"name\":\"}\"}",
		"{\"name\":\"\\\"}\"}",
		"{\"name\":\"\\\\\"}",
		"{\"name\":\"[{\"}",
	};

	SHAPES(texts, DOCUMENT_WHOLE);
}

TEST(a_document_is_cut_until_then)
{
	static const char *const texts[] = {
		"",
		" \n",
		"{",
		"{\"name\":\"x\"",
		"{\"name\":\"x}",
		"{\"a\":[1,2}",
		"{\"a\":\"\\\"}",
		"{\"a\":{}",
	};

	SHAPES(texts, DOCUMENT_CUT);
}

TEST(what_is_no_object_or_has_more_behind_it_is_bad)
{
	static const char *const texts[] = {
		"x", "[]", "\"{}\"", "{}{}", "{} x", "{}\n}", "1",
	};

	SHAPES(texts, DOCUMENT_BAD);
}

TEST(the_write_of_a_long_text_that_is_no_object_fails)
{
	static struct fs fs;
	static char text[5000];
	struct call c = { .fs = &fs, .refused = true /* records no reason */ };
	struct handle *h;

	list_init(&fs.handles);
	list_init(&fs.users);
	handle_index_init(&fs.writers);
	h = handle_new(&fs, FUSE_ROOT_ID, O_WRONLY);
	assert_non_null(h);
	assert_int_equal(0, handle_count(&c, h));
	h->fresh = true;
	memset(text, 'x', sizeof(text));
	assert_int_equal(-EINVAL, document_write(&c, h, text, sizeof(text), 0));
	handle_unref(h);
}

/* Documents as Notepad, PowerShell and old Macs save them. */
static const struct saved {
	const char *p;
	size_t n;
} saved[] = {
#define SAVED(text)                                                                                \
	{                                                                                          \
		text, sizeof(text) - 1                                                             \
	}
	SAVED("\xef\xbb\xbf{\"name\":\"x\"}\r\n"),
	SAVED("{\r\"name\":\"x\"}\r"),
	SAVED("\xff\xfe{\0\"\0n\0a\0m\0e\0\"\0:\0\"\0x\0\"\0}\0\r\0\n\0"),
	SAVED("\xfe\xff\0{\0\"\0n\0a\0m\0e\0\"\0:\0\"\0x\0\"\0}\0\n"),
	SAVED("{\0\"\0n\0a\0m\0e\0\"\0:\0\"\0x\0\"\0}\0\r\0\n\0"),
#undef SAVED
};

TEST(a_document_is_whole_at_its_end_in_every_encoding)
{
	for (size_t i = 0; i < sizeof(saved) / sizeof(*saved); i++) {
		const struct saved *s = &saved[i];
		const char *reason = NULL;
		size_t at = 0;

		while (at < s->n && document_shape(s->p, at, &reason) == DOCUMENT_CUT)
			at++;
		assert_null(reason);
		assert_int_equal(document_shape(s->p, at, &reason), DOCUMENT_WHOLE);
		if (at < s->n - 4 || at == s->n)
			fail_msg("text %zu is whole at byte %zu of %zu", i, at, s->n);
		assert_int_equal(document_shape(s->p, s->n, &reason), DOCUMENT_WHOLE);
		assert_true(document_blank(s->p + at, s->n - at));
		assert_false(document_blank("\n{", 2));
	}
}

TEST(a_document_says_the_same_in_every_encoding)
{
	for (size_t i = 0; i < sizeof(saved) / sizeof(*saved); i++) {
		struct cluster_item item = { 0 };
		struct err e = { 0 };
		struct cid cid;

		pin_init(&item.pin);
		cid_parse(CID, strlen(CID), &cid, NULL);
		if (document_parse(&cid, saved[i].p, saved[i].n, &item, &e) < 0)
			fail_msg("text %zu: %s", i, e.msg);
		assert_int_equal(item.pin.name.n, 1);
		assert_memory_equal(item.pin.name.p, "x", 1);
		pin_deinit(&item.pin);
	}
}

/* In Latin-1: the WRITE is refused, and the message names the byte. */
TEST(a_wrong_byte_is_refused_at_once)
{
	static const char text[] = "{\n\"name\":\"caf\xe9\"";
	struct cluster_item item = { 0 };
	const char *reason = NULL;
	struct err e = { 0 };

	pin_init(&item.pin);
	assert_int_equal(document_shape(text, strlen(text), &reason), DOCUMENT_WHOLE);
	assert_int_equal(parse(text, &item, &e), -EINVAL);
	assert_non_null(strstr(e.msg, "line 2, column 12: byte 0xe9 is not UTF-8"));
	pin_deinit(&item.pin);
}

TEST(the_cid_of_the_name_is_taken)
{
	static const char *const texts[] = { "{}", "{\"cid\":\"" CID "\"}" };

	for (size_t i = 0; i < 2; i++) {
		struct cluster_item item = { 0 };
		struct cid cid;

		pin_init(&item.pin);
		cid_parse(CID, strlen(CID), &cid, NULL);
		assert_int_equal(parse(texts[i], &item, NULL), 0);
		assert_true(cid_equal(&item.pin.cid, &cid));
		pin_deinit(&item.pin);
	}
}

TEST(bad_documents_are_refused_with_the_reason)
{
	static const struct {
		const char *text, *reason;
	} cases[] = {
		{ "{\"cid\":\"QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWKPbdG\"}", "name" },
		{ "{\"nam\":\"x\"}", "did you mean \"name\"" },
		{ "{\"name\":[]}", "name" },
		{ "{\"mode\":\"indirect\"}", "part of another pin" },
		{ "{\"name\"}", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct cluster_item item = { 0 };
		struct err e = { 0 };

		pin_init(&item.pin);
		if (parse(cases[i].text, &item, &e) != -EINVAL)
			fail_msg("%s was taken", cases[i].text);
		if (e.msg[0] == '\0' || !strstr(e.msg, cases[i].reason))
			fail_msg("%s: %s", cases[i].text, e.msg);
		pin_deinit(&item.pin);
	}
}
