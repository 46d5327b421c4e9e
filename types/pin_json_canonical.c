/*
 * Fast decoder for lines exactly as pin_json_line writes them. Checks that every token has the form
 * that the writer would choose for its value: so each accepted line would be written back as the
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
	struct pin_text mode;
};

static inline bool pin_json_canonical_take(struct cursor *c, const char *s, size_t n)
{
	if ((size_t)(c->end - c->p) < n || memcmp(c->p, s, n) != 0)
		return false;
	c->p += n;
	return true;
}

#define TAKE(c, literal) pin_json_canonical_take(c, literal, sizeof(literal) - 1)

/* Digits without a leading zero. */
static bool take_uint(struct cursor *c, uint64_t *ret)
{
	const char *start = c->p;
	uint64_t v = 0;

	for (; c->p < c->end && *c->p >= '0' && *c->p <= '9'; c->p++)
		if (__builtin_mul_overflow(v, 10u, &v) ||
		    __builtin_add_overflow(v, (unsigned)(*c->p - '0'), &v))
			return false;
	*ret = v;
	return c->p > start && (*start != '0' || c->p == start + 1);
}

static bool take_int32(struct cursor *c, int32_t *ret)
{
	bool negative = TAKE(c, "-");
	uint64_t v;

	if (!take_uint(c, &v) || v > (uint64_t)INT32_MAX + negative || (negative && v == 0))
		return false;
	*ret = (int32_t)(negative ? -(int64_t)v : (int64_t)v);
	return true;
}

/* Length of the text at the cursor that the writer copies, without U+2028 and U+2029. */
static size_t copied_len(const struct cursor *c)
{
	const uint8_t *p = (const uint8_t *)c->p, *end = (const uint8_t *)c->end;
	size_t len;

	for (; p < end; p += len) {
		if (json_plain[*p])
			len = 1;
		else if (*p >= 0x80)
			len = utf8_len(p, (size_t)(end - p));
		else
			break;
		if (len == 0 || (len == 3 && p[0] == 0xe2 && p[1] == 0x80 && (p[2] & 0xfe) == 0xa8))
			break;
	}
	return (size_t)(p - (const uint8_t *)c->p);
}

/* A text with escapes, which is canonical if writing it gives the same bytes. */
static bool take_escaped(struct cursor *c, struct pin_text *ret)
{
	struct scan s = { .text = c->p, .n = (size_t)(c->end - c->p) };
	struct buf again = BUF_INIT(0);
	struct scan_token t;
	char *copy;
	bool same;

	if (scan_string(&s, &t) < 0 || !utf8_valid(t.p, t.n))
		return false;
	copy = pin_alloc(c->pin, t.n); /* no escape is shorter than its value */
	if (!copy)
		return false;
	*ret = (struct pin_text){ copy, scan_unquote(&t, copy) };
	same = json_write_string(&again, ret->p, ret->n) == 0 && again.len == s.at &&
	       memcmp(again.data, c->p, s.at) == 0;
	buf_deinit(&again);
	c->p += s.at;
	return same;
}

/* A quoted string. Without escapes, the result points into the input. */
static bool take_text(struct cursor *c, struct pin_text *ret)
{
	const char *start = c->p;

	if (!TAKE(c, "\""))
		return false;
	*ret = (struct pin_text){ c->p, copied_len(c) };
	c->p += ret->n;
	if (TAKE(c, "\""))
		return true;
	c->p = start;
	return take_escaped(c, ret);
}

/* Returns a quoted token of printable ASCII without its quotes. */
static bool take_token(struct cursor *c, struct pin_text *ret)
{
	const char *quote;

	if (!TAKE(c, "\""))
		return false;
	quote = memchr(c->p, '"', (size_t)(c->end - c->p));
	if (!quote)
		return false;
	*ret = (struct pin_text){ c->p, (size_t)(quote - c->p) };
	c->p = quote + 1;
	return true;
}

static bool take_time(struct cursor *c, int64_t *ret)
{
	const char *s;

	if (TAKE(c, "\"" TIME_UNSET_TEXT "\"")) {
		*ret = PIN_TIME_UNSET;
		return true;
	}
	if ((size_t)(c->end - c->p) < RFC3339_LEN + 2)
		return false;
	s = c->p + 1;
	if (s[-1] != '"' || s[RFC3339_LEN - 1] != 'Z' || s[RFC3339_LEN] != '"' ||
	    rfc3339_parse(s, RFC3339_LEN, ret) < 0)
		return false;
	c->p += RFC3339_LEN + 2;
	/* The epoch means "not set", which the writer shows as the year 1. */
	return *ret != PIN_TIME_UNSET;
}

static bool take_cid(struct cursor *c, struct cid *ret)
{
	struct pin_text t;

	if (TAKE(c, "null"))
		return true;
	if (!take_token(c, &t) || t.n < 2)
		return false;
	if (t.p[0] == 'Q')
		return cid_parse(t.p, t.n, ret, NULL) == 0 && cid_version(ret) == 0;
	if (t.p[0] != 'b')
		return false;
	for (size_t i = 1; i < t.n; i++)
		if (t.p[i] >= 'A' && t.p[i] <= 'Z')
			return false;
	return cid_parse(t.p, t.n, ret, NULL) == 0 && cid_version(ret) == 1;
}

static bool is_name(const struct pin_text *t, const char *name)
{
	return t->n == strlen(name) && memcmp(t->p, name, t->n) == 0;
}

static bool take_type(struct cursor *c, enum pin_type *ret)
{
	struct pin_text t;

	if (!take_token(c, &t))
		return false;
	for (*ret = PIN_TYPE_BAD; *ret < PIN_TYPE_SHARD && !is_name(&t, pin_type_name(*ret));)
		++*ret;
	return is_name(&t, pin_type_name(*ret));
}

/* An address is canonical if formatting it gives the same text. */
static bool canonical_address(const struct multiaddr *a, const struct pin_text *text)
{
	struct buf again = BUF_INIT(0);
	bool ret = multiaddr_format(a, &again) == 0 && again.len == text->n &&
		   memcmp(again.data, text->p, text->n) == 0;

	buf_deinit(&again);
	return ret;
}

static bool take_list(struct cursor *c, const struct pin_field *f)
{
	struct pin *p = c->pin;
	struct pin_text t;

	if (f->number == 0)
		return TAKE(c, "null");
	if (!TAKE(c, "["))
		return false;
	for (uint64_t n = 0; !TAKE(c, "]"); n++) {
		if (n > 0 && !TAKE(c, ","))
			return false;
		/* Peer IDs in base58, the only canonical form. */
		if (f->value.kind == MP_PEERS &&
		    (!take_token(c, &t) || t.n < 2 || (t.p[0] != '1' && t.p[0] != 'Q')))
			return false;
		if (f->value.kind == MP_ADDRESSES && !take_text(c, &t))
			return false;
		if (pin_add_text(p, f, t.p, t.n, NULL) < 0)
			return false;
		if (f->value.kind == MP_PEERS &&
		    peerid_name((const struct peerid *)pin_list(p, f) + n, &t.n))
			return false;
		if (f->value.kind == MP_ADDRESSES &&
		    !canonical_address((const struct multiaddr *)pin_list(p, f) + n, &t))
			return false;
	}
	return true;
}

static bool take_metadata(struct cursor *c, const struct pin_field *f)
{
	struct pin *p = c->pin;

	if (TAKE(c, "null"))
		return true;
	if (!TAKE(c, "{"))
		return false;
	do {
		void *entry;
		struct pin_meta *m;

		if (pin_add(p, f, &entry, NULL) < 0)
			return false;
		m = entry;
		if (!take_text(c, &m->key) || !TAKE(c, ":") || !take_text(c, &m->value) ||
		    (p->n_metadata > 1 && pin_text_compare(&m[-1].key, &m->key) >= 0))
			return false;
	} while (TAKE(c, ","));
	return TAKE(c, "}");
}

static PIN_INLINE bool take_value(struct cursor *c, const struct pin_field *f)
{
	void *at = pin_member(c->pin, f->value.at);

	switch (f->value.kind) {
	case MP_IGNORED:
		return take_token(c, &c->mode);
	case MP_INT32:
		return take_int32(c, at);
	case MP_UINT:
		return take_uint(c, at);
	case MP_SECONDS:
		return take_time(c, at);
	case MP_PIN_TYPE:
		return take_type(c, at);
	case MP_CID:
		return take_cid(c, at);
	case MP_TEXT:
		return take_text(c, at);
	case MP_PAIRS:
		return take_metadata(c, f);
	default:
		return take_list(c, f);
	}
}

bool pin_json_decode_canonical(const char *text, size_t n, struct pin *p)
{
	struct cursor c = { text, text + n, p };

	pin_reset(p);
	if (n > PIN_BYTES_MAX || !TAKE(&c, "{"))
		return false;
#pragma GCC unroll 32
	for (const struct pin_field *f = pin_fields; f < pin_fields_end; f++) {
		const size_t comma = f == pin_fields; /* the first key has none */
		const bool has = pin_json_canonical_take(&c, f->key + comma, f->key_len - comma);

		if ((has && !take_value(&c, f)) || has != pin_has_key(p, f))
			return false;
	}
	return TAKE(&c, "}") && c.p == c.end && is_name(&c.mode, pin_mode_name(pin_mode(p)));
}
