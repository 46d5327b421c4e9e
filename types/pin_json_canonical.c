/*
 * Fast decoder for lines exactly as pin_json_line writes them. Checks that every token has the form
 * that the encoder would choose for its value: so each accepted line would be written back as the
 * same bytes, and the general decoder gives the same result.
 */
#include <string.h>

#include "types/json_scan.h"
#include "types/pin_field.h"
#include "types/pin_json.h"
#include "util/json_write.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define TIME_UNSET_TEXT "0001-01-01T00:00:00Z"

struct cursor {
	const char *p, *end;
	struct pin *pin;
	struct peer_ids *ids;
	struct pin_text mode;
};

static inline bool pin_json_canonical_take(struct cursor *cursor, const char *text, size_t n)
{
	if ((size_t)(cursor->end - cursor->p) < n || memcmp(cursor->p, text, n) != 0)
		return false;
	cursor->p += n;
	return true;
}

#define TAKE(c, literal) pin_json_canonical_take(c, literal, sizeof(literal) - 1)

/* Parses a decimal number without a leading zero. */
static bool take_uint(struct cursor *cursor, uint64_t *ret)
{
	const char *start = cursor->p;
	uint64_t value = 0;

	for (; cursor->p < cursor->end && *cursor->p >= '0' && *cursor->p <= '9'; cursor->p++)
		if (__builtin_mul_overflow(value, 10u, &value) ||
		    __builtin_add_overflow(value, (unsigned)(*cursor->p - '0'), &value))
			return false;
	*ret = value;
	return cursor->p > start && (*start != '0' || cursor->p == start + 1);
}

static bool take_int32(struct cursor *cursor, int32_t *ret)
{
	bool negative = TAKE(cursor, "-");
	uint64_t value;

	if (!take_uint(cursor, &value) || value > (uint64_t)INT32_MAX + negative ||
	    (negative && value == 0))
		return false;
	*ret = (int32_t)(negative ? -(int64_t)value : (int64_t)value);
	return true;
}

/* Returns the length of the text at the cursor that the encoder would copy without escapes. The
 * encoder escapes U+2028 and U+2029. */
static size_t copied_len(const struct cursor *cursor)
{
	const uint8_t *at = (const uint8_t *)cursor->p, *end = (const uint8_t *)cursor->end;
	size_t len;

	for (; at < end; at += len) {
		if (json_plain[*at])
			len = 1;
		else if (*at >= 0x80)
			len = utf8_len(at, (size_t)(end - at));
		else
			break;
		if (len == 0 ||
		    (len == 3 && at[0] == 0xe2 && at[1] == 0x80 && (at[2] & 0xfe) == 0xa8))
			break;
	}
	return (size_t)(at - (const uint8_t *)cursor->p);
}

/* Parses a string with escapes. It is canonical if encoding its value gives the same bytes. */
static bool take_escaped(struct cursor *cursor, struct pin_text *ret)
{
	struct scan scan = { .text = cursor->p, .n = (size_t)(cursor->end - cursor->p) };
	struct buf again = BUF_INIT(0);
	struct scan_token token;
	char *copy;
	bool same;

	if (scan_string(&scan, &token) < 0 || !utf8_valid(token.p, token.n))
		return false;
	copy = pin_alloc(cursor->pin, token.n); /* no escape is shorter than its value */
	if (!copy)
		return false;
	*ret = (struct pin_text){ copy, scan_unquote(&token, copy) };
	same = json_write_string(&again, ret->p, ret->n) == 0 && again.len == scan.at &&
	       memcmp(again.data, cursor->p, scan.at) == 0;
	buf_deinit(&again);
	cursor->p += scan.at;
	return same;
}

/* Parses a quoted string. If it has no escapes, the result points into the input. */
static bool take_text(struct cursor *cursor, struct pin_text *ret)
{
	const char *start = cursor->p;

	if (!TAKE(cursor, "\""))
		return false;
	*ret = (struct pin_text){ cursor->p, copied_len(cursor) };
	cursor->p += ret->n;
	if (TAKE(cursor, "\""))
		return true;
	cursor->p = start;
	return take_escaped(cursor, ret);
}

/* Returns a quoted token of printable ASCII without its quotes. */
static bool take_token(struct cursor *cursor, struct pin_text *ret)
{
	const char *quote;

	if (!TAKE(cursor, "\""))
		return false;
	quote = memchr(cursor->p, '"', (size_t)(cursor->end - cursor->p));
	if (!quote)
		return false;
	*ret = (struct pin_text){ cursor->p, (size_t)(quote - cursor->p) };
	cursor->p = quote + 1;
	return true;
}

static bool take_time(struct cursor *cursor, int64_t *ret)
{
	const char *text;

	if (TAKE(cursor, "\"" TIME_UNSET_TEXT "\"")) {
		*ret = PIN_TIME_UNSET;
		return true;
	}
	if ((size_t)(cursor->end - cursor->p) < RFC3339_LEN + 2)
		return false;
	text = cursor->p + 1;
	if (text[-1] != '"' || text[RFC3339_LEN - 1] != 'Z' || text[RFC3339_LEN] != '"' ||
	    rfc3339_parse(text, RFC3339_LEN, ret) < 0)
		return false;
	cursor->p += RFC3339_LEN + 2;
	/* The epoch means "not set", which the encoder shows as the year 1. */
	return *ret != PIN_TIME_UNSET;
}

static bool take_cid(struct cursor *cursor, struct cid *ret)
{
	uint8_t lower_case = 'a' - 'A';
	struct pin_text text;

	if (TAKE(cursor, "null"))
		return true;
	if (!take_token(cursor, &text) || text.n < 2)
		return false;
	if (text.p[0] == 'Q')
		return cid_parse(text.p, text.n, ret, NULL) == 0 && cid_version(ret) == 0;
	if (text.p[0] != 'b')
		return false;
	/* Capital letters are the only digits of base32 that lack this bit. */
	for (size_t i = 0; i < text.n; i++)
		lower_case &= (uint8_t)text.p[i];
	return lower_case && cid_parse(text.p, text.n, ret, NULL) == 0 && cid_version(ret) == 1;
}

static bool is_name(const struct pin_text *text, const char *name)
{
	return text->n == strlen(name) && memcmp(text->p, name, text->n) == 0;
}

static bool take_type(struct cursor *cursor, enum pin_type *ret)
{
	struct pin_text text;

	if (!take_token(cursor, &text))
		return false;
	for (*ret = PIN_TYPE_BAD; *ret < PIN_TYPE_SHARD && !is_name(&text, pin_type_name(*ret));)
		++*ret;
	return is_name(&text, pin_type_name(*ret));
}

/* An address is canonical if formatting it gives the same text. */
static bool canonical_address(const struct multiaddr *address, const struct pin_text *text)
{
	struct buf again = BUF_INIT(0);
	bool ret = multiaddr_format(address, &again) == 0 && again.len == text->n &&
		   memcmp(again.data, text->p, text->n) == 0;

	buf_deinit(&again);
	return ret;
}

/* Peer IDs are canonical only in base58. */
static bool take_peer(struct cursor *cursor, struct peerid *ret)
{
	struct pin_text text;

	return take_token(cursor, &text) && text.n >= 2 && (text.p[0] == '1' || text.p[0] == 'Q') &&
	       peer_ids_parse(cursor->ids, text.p, text.n, ret) == 0;
}

static bool take_address(struct cursor *cursor, struct multiaddr *ret)
{
	struct pin_text text;

	return take_text(cursor, &text) && multiaddr_parse(text.p, text.n, ret, NULL) >= 0 &&
	       canonical_address(ret, &text);
}

static bool take_list(struct cursor *cursor, const struct pin_field *field)
{
	if (field->number == 0)
		return TAKE(cursor, "null");
	if (!TAKE(cursor, "["))
		return false;
	for (uint64_t n = 0; !TAKE(cursor, "]"); n++) {
		void *entry;

		if ((n > 0 && !TAKE(cursor, ",")) || pin_add(cursor->pin, field, &entry, NULL) < 0)
			return false;
		if (field->value.kind == MP_PEERS ? !take_peer(cursor, entry)
						  : !take_address(cursor, entry))
			return false;
	}
	return true;
}

static bool take_metadata(struct cursor *cursor, const struct pin_field *field)
{
	struct pin *pin = cursor->pin;

	if (TAKE(cursor, "null"))
		return true;
	if (!TAKE(cursor, "{"))
		return false;
	do {
		void *entry;
		struct pin_meta *meta;

		if (pin_add(pin, field, &entry, NULL) < 0)
			return false;
		meta = entry;
		if (!take_text(cursor, &meta->key) || !TAKE(cursor, ":") ||
		    !take_text(cursor, &meta->value) ||
		    (pin->n_metadata > 1 && pin_text_compare(&meta[-1].key, &meta->key) >= 0))
			return false;
	} while (TAKE(cursor, ","));
	return TAKE(cursor, "}");
}

static PIN_INLINE bool take_value(struct cursor *cursor, const struct pin_field *field)
{
	void *at = pin_member(cursor->pin, field->value.at);

	switch (field->value.kind) {
	case MP_IGNORED:
		return take_token(cursor, &cursor->mode);
	case MP_INT32:
		return take_int32(cursor, at);
	case MP_UINT:
		return take_uint(cursor, at);
	case MP_SECONDS:
		return take_time(cursor, at);
	case MP_PIN_TYPE:
		return take_type(cursor, at);
	case MP_CID:
		return take_cid(cursor, at);
	case MP_TEXT:
		return take_text(cursor, at);
	case MP_PAIRS:
		return take_metadata(cursor, field);
	default:
		return take_list(cursor, field);
	}
}

bool pin_json_decode_canonical_with(const char *text, size_t n, struct peer_ids *ids,
				    struct pin *pin)
{
	struct cursor cursor = { text, text + n, pin, ids };

	pin_reset(pin);
	if (n > PIN_BYTES_MAX || !TAKE(&cursor, "{"))
		return false;
#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++) {
		const size_t comma = field == pin_fields; /* the first key has no comma */
		const bool has =
		    pin_json_canonical_take(&cursor, field->key + comma, field->key_len - comma);

		if ((has && !take_value(&cursor, field)) || has != pin_has_key(pin, field))
			return false;
	}
	return TAKE(&cursor, "}") && cursor.p == cursor.end &&
	       is_name(&cursor.mode, pin_mode_name(pin_mode(pin)));
}

bool pin_json_decode_canonical(const char *text, size_t n, struct pin *pin)
{
	return pin_json_decode_canonical_with(text, n, NULL, pin);
}
