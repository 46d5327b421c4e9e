/*
 * Parsing of a pin's document: whether it is complete, and what it says. The text may have any
 * of the encodings of util/plain_text.h.
 */
#include "cluster/context/request.h"
#include "fs/ops/pins.h"
#include "util/json_place.h"
#include "util/plain_text.h"

/* ---- is the document complete? ---- */

static bool is_space(char byte)
{
	return byte == ' ' || byte == '\t' || byte == '\n' || byte == '\r';
}

static enum document_shape examine(const char *text, size_t n, const char **reason)
{
	struct json_place at = { 0 };
	bool seen = false;

	for (size_t i = 0; i < n; i++) {
		char byte = text[i];

		if (!at.in_string && is_space(byte))
			continue;
		if (at.depth == 0 && (seen || byte != '{')) {
			*reason = seen ? "unexpected data after the JSON object"
				       : "a pin's document must be a JSON object, beginning with {";
			return DOCUMENT_BAD;
		}
		seen = true;
		json_place_step(&at, byte);
	}
	return seen && at.depth == 0 ? DOCUMENT_WHOLE : DOCUMENT_CUT;
}

enum document_shape document_shape(const char *data, size_t n, const char **reason)
{
	enum document_shape ret;
	struct plain_text plain;
	const char *text;
	size_t len;
	int r;

	plain_text_init(&plain);
	r = plain_text_feed(&plain, data, n, &text, &len, NULL);
	/* One character does not reveal the encoding, but whether a document can begin with it. */
	if (r == 0 && plain.encoding == PLAIN_UNDECIDED && n > 0 && *data != 0 &&
	    (uint8_t)*data < 0x80)
		ret = examine(data, n, reason);
	else
		ret = examine(text, len, reason);
	plain_text_deinit(&plain);
	/* Further bytes do not correct an encoding error: the parser reports its position. */
	return r < 0 && ret == DOCUMENT_CUT ? DOCUMENT_WHOLE : ret;
}

/* In UTF-16, each other byte is a zero. */
bool document_blank(const char *text, size_t n)
{
	while (n > 0 && (is_space(*text) || *text == 0))
		text++, n--;
	return n == 0;
}

/* ---- parsing ---- */

int document_parse(const struct cid *cid, const void *bytes, size_t n, struct cluster_item *item,
		   struct err *e)
{
	struct buf text = BUF_INIT(0);
	int r = plain_text_decode(bytes, n, &text, e);

	if (r == 0)
		r = pin_json_decode_document((const char *)text.data, text.len, 1, 1, cid,
					     &item->pin, &item->mode, &item->keys, e);
	buf_deinit(&text);
	return r;
}
