/*
 * Writes into memory known to be large enough: before a value of any length, room for it and for
 * all fixed parts is made.
 */
#include "types/pin_json.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "types/global_pin_json.h"
#include "types/pin_field.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define TIME_UNSET_TEXT "\"0001-01-01T00:00:00Z\""
#define SHOWN_MAX 100 /* bytes of a wrong text that a message repeats */

/* All keys, numbers, times, brackets and quotes of a line. */
#define FIXED_MAX (PIN_FIELDS_MAX * (PIN_FIELD_KEY_MAX + RFC3339_LEN + 4))
#define PEER_MAX (PEERID_TEXT_MAX + 3) /* text, quotes and comma */

struct writer {
	struct buf *out;
	struct peer_texts *texts;
	int error;
};

static char *pin_json_write_put(char *to, const char *s, size_t n)
{
	memcpy(to, s, n);
	return to + n;
}

#define PUT(to, literal) pin_json_write_put(to, literal, sizeof(literal) - 1)

static char *put_name(char *to, const char *name)
{
	*to++ = '"';
	return PUT(stpcpy(to, name), "\"");
}

/* Makes room for @n bytes besides the fixed parts. NULL: failed. */
static char *make_room(struct writer *w, char *to, size_t n)
{
	w->out->len = (size_t)(to - (char *)w->out->data);
	if (w->out->cap - w->out->len >= FIXED_MAX + n)
		return to;
	w->error = buf_reserve(w->out, FIXED_MAX + n);
	return w->error < 0 ? NULL : (char *)w->out->data + w->out->len;
}

/* After the buffer was written to. */
static char *go_on(struct writer *w, int error)
{
	w->error = error;
	return error < 0 ? NULL : make_room(w, (char *)w->out->data + w->out->len, 0);
}

static char *put_time(struct writer *w, char *to, int64_t t)
{
	if (t == PIN_TIME_UNSET)
		return PUT(to, TIME_UNSET_TEXT);
	*to++ = '"';
	w->error = rfc3339_format(t, to);
	return w->error < 0 ? NULL : PUT(to + RFC3339_LEN, "\"");
}

static char *put_cid(struct writer *w, char *to, const struct cid *c)
{
	to = make_room(w, to, CID_TEXT_MAX);
	if (!to)
		return NULL;
	*to++ = '"';
	to += cid_format(c, to);
	return PUT(to, "\"");
}

static char *put_peers(struct writer *w, char *to, const struct peerid *v, size_t n)
{
	to = n ? make_room(w, to, n * PEER_MAX) : PUT(to, "[");
	for (size_t i = 0; to && i < n; i++) {
		*to++ = i ? ',' : '[';
		*to++ = '"';
		if (w->texts) {
			size_t len;
			const char *text = peer_texts_get(w->texts, &v[i], &len);

			to = pin_json_write_put(to, text, len);
		} else {
			to += peerid_format(&v[i], to);
		}
		*to++ = '"';
	}
	return to ? PUT(to, "]") : NULL;
}

static char *put_metadata(struct writer *w, char *to, const struct pin_meta *v, size_t n)
{
	for (size_t i = 0; to && i < n; i++) {
		to = make_room(w, to, JSON_STRING_MAX(v[i].key.n) + JSON_STRING_MAX(v[i].value.n));
		if (!to)
			return NULL;
		*to++ = i ? ',' : '{';
		to = json_put_string(to, v[i].key.p, v[i].key.n);
		*to++ = ':';
		to = json_put_string(to, v[i].value.p, v[i].value.n);
	}
	return to ? PUT(to, "}") : NULL;
}

/* Returns the end of the text; NULL: failed. */
static PIN_INLINE char *put_value(struct writer *w, char *to, const struct pin *p,
				  const struct pin_field *f)
{
	const void *at = (const char *)p + f->value.at;
	const uint64_t n = pin_number(p, f);

	switch (f->value.kind) {
	case MP_IGNORED:
		return put_name(to, pin_mode_name(pin_mode(p)));
	case MP_INT32:
		return json_put_int(to, (int64_t)n);
	case MP_UINT:
		return json_put_uint(to, n);
	case MP_SECONDS:
		return put_time(w, to, (int64_t)n);
	case MP_PIN_TYPE:
		return put_name(to, pin_type_name(p->type));
	case MP_CID:
		return n ? put_cid(w, to, at) : PUT(to, "null");
	case MP_TEXT:
		to = make_room(w, to, JSON_STRING_MAX(n));
		return to ? json_put_string(to, pin_list(p, f), n) : NULL;
	case MP_PEERS:
		return f->number ? put_peers(w, to, pin_list(p, f), n) : PUT(to, "null");
	case MP_ADDRESSES: /* appended to the buffer, because their texts can have any length */
		if (n == 0)
			return PUT(to, "[]");
		w->out->len = (size_t)(to - (char *)w->out->data);
		return go_on(w, global_pin_json_addresses(pin_list(p, f), n, w->out));
	default:
		return n ? put_metadata(w, to, pin_list(p, f), n) : PUT(to, "null");
	}
}

int pin_json_line_with(const struct pin *p, struct peer_texts *texts, struct buf *out)
{
	struct writer w = { .out = out, .texts = texts };
	const size_t start = out->len;
	char *to = go_on(&w, 0);

#pragma GCC unroll 32
	for (const struct pin_field *f = pin_fields; f < pin_fields_end; f++)
		if (to && pin_has_key(p, f)) {
			memcpy(to, f->key, f->key_len);
			to = put_value(&w, to + f->key_len, p, f);
		}
	if (to) {
		*to++ = '}';
		out->data[start] = '{'; /* in place of the comma */
	}
	out->len = to ? (size_t)(to - (char *)out->data) : start;
	return w.error;
}

int pin_json_line(const struct pin *p, struct buf *out)
{
	return pin_json_line_with(p, NULL, out);
}

int pin_json_change(const struct pin *before, const struct pin *after, struct buf *out)
{
	const struct pin *const pins[] = { before, after };
	static const char *const keys[] = { ",\"before\":", ",\"after\":" };
	char text[CID_TEXT_MAX + 1];
	size_t start = out->len;
	int r =
	    json_write_member(out, "cid", text, cid_format(&(after ? after : before)->cid, text));

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(pins); i++) {
		r = buf_str(out, keys[i]);
		if (r == 0)
			r = pins[i] ? pin_json_line(pins[i], out) : buf_str(out, "null");
	}
	if (r == 0)
		r = buf_byte(out, '\n');
	if (r < 0)
		out->len = start;
	return r;
}

int pin_json_document(const struct pin *p, struct buf *out)
{
	struct buf line = BUF_INIT(0);
	size_t start = out->len, len;
	int r;

	r = pin_json_line(p, &line);
	if (r < 0)
		goto out;
	len = pin_json_document_len(p, line.len);
	r = buf_reserve(out, len);
	if (r < 0)
		goto out;
	r = json_write_indented(out, (const char *)line.data, line.len);
	if (r < 0)
		goto out;
	r = buf_byte(out, '\n');
	assert(r < 0 || out->len == start + len);
out:
	buf_deinit(&line);
	return r;
}

/* Bytes that the indentation adds to a list of @n entries. */
static size_t list_indent(size_t n, size_t per_entry)
{
	size_t one = 1 + 2 * JSON_INDENT_WIDTH + per_entry;

	return n ? n * one + 1 + JSON_INDENT_WIDTH : 0;
}

size_t pin_json_document_len(const struct pin *p, size_t line)
{
	size_t ret = line + 2;

	for (const struct pin_field *f = pin_fields; f < pin_fields_end; f++) {
		if (pin_has_key(p, f)) /* newline, indentation, blank after ":" */
			ret += 1 + JSON_INDENT_WIDTH + 1;
		if (f->value.n && f->value.kind != MP_TEXT && f->number)
			ret += list_indent(pin_number(p, f), f->value.kind == MP_PAIRS);
	}
	return ret;
}

static int check_text(const char *s, size_t n, struct err *e)
{
	if (utf8_valid(s, n))
		return 0;
	return err_set(e, -EINVAL,
		       "the text \"%.*s\" is not UTF-8: convert it, for example by iconv",
		       (int)(n < SHOWN_MAX ? n : SHOWN_MAX), s);
}

static int check_all_texts(const struct pin *pin, struct err *e)
{
	int r;

	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++) {
		if (field->value.kind != MP_TEXT)
			continue;
		r = check_text(pin_list(pin, field), pin_number(pin, field), e);
		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < pin->n_metadata; i++) {
		r = check_text(pin->metadata[i].key.p, pin->metadata[i].key.n, e);
		if (r < 0)
			return r;
		r = check_text(pin->metadata[i].value.p, pin->metadata[i].value.n, e);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Escapes can make the stored document longer than the written one. */
int pin_json_check(const struct pin *p, struct err *e)
{
	struct buf line = BUF_INIT(0);
	size_t n;
	int r;

	if (p->n_metadata > PIN_LIST_MAX)
		return err_set(e, -EFBIG, "the pin has more than %d entries of metadata",
			       PIN_LIST_MAX);
	r = check_all_texts(p, e);
	if (r < 0)
		return r;
	r = pin_json_line(p, &line);
	n = line.len;
	buf_deinit(&line);
	if (r < 0)
		return r;
	if (pin_json_document_len(p, n) > PIN_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "the pin is too large: its JSON document would be over 1 MiB");
	return 0;
}
