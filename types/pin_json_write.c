/* Encodes pins as JSON. Single writes need no bounds check: before each value of variable length,
 * the encoder reserves room for that value and for all fixed parts. */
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
#define SHOWN_MAX 100 /* the most bytes of an invalid text that a message quotes */

/* The most bytes that the keys, numbers, times, brackets and quotes of a line take. */
#define FIXED_MAX (PIN_FIELDS_MAX * (PIN_FIELD_KEY_MAX + RFC3339_LEN + 4))
#define PEER_MAX (PEERID_TEXT_MAX + 3) /* text, quotes and comma */

struct encoder {
	struct buf *out;
	struct peer_texts *texts;
	int error;
};

static char *pin_json_write_put(char *to, const char *text, size_t n)
{
	memcpy(to, text, n);
	return to + n;
}

#define PUT(to, literal) pin_json_write_put(to, literal, sizeof(literal) - 1)

static char *put_name(char *to, const char *name)
{
	*to++ = '"';
	while (*name)
		*to++ = *name++;
	return PUT(to, "\"");
}

/* Reserves @n bytes besides the fixed parts. Returns the write position, or NULL on failure. */
static char *make_room(struct encoder *encoder, char *to, size_t n)
{
	encoder->out->len = (size_t)(to - (char *)encoder->out->data);
	if (encoder->out->cap - encoder->out->len >= FIXED_MAX + n)
		return to;
	encoder->error = buf_reserve(encoder->out, FIXED_MAX + n);
	return encoder->error < 0 ? NULL : (char *)encoder->out->data + encoder->out->len;
}

/* Resumes writing after an append to the buffer, whose result was @error. Returns the write
 * position, or NULL on failure. */
static char *go_on(struct encoder *encoder, int error)
{
	encoder->error = error < 0 ? error : buf_reserve(encoder->out, FIXED_MAX);
	return encoder->error < 0 ? NULL : (char *)encoder->out->data + encoder->out->len;
}

static char *put_time(struct encoder *encoder, char *to, int64_t seconds)
{
	if (seconds == PIN_TIME_UNSET)
		return PUT(to, TIME_UNSET_TEXT);
	*to++ = '"';
	encoder->error = rfc3339_format(seconds, to);
	return encoder->error < 0 ? NULL : PUT(to + RFC3339_LEN, "\"");
}

static char *put_cid(struct encoder *encoder, char *to, const struct cid *cid)
{
	to = make_room(encoder, to, CID_TEXT_MAX);
	if (!to)
		return NULL;
	*to++ = '"';
	to += cid_format(cid, to);
	return PUT(to, "\"");
}

static char *put_peers(struct encoder *encoder, char *to, const struct peerid *peers, size_t n)
{
	to = n ? make_room(encoder, to, n * PEER_MAX) : PUT(to, "[");
	for (size_t i = 0; to && i < n; i++) {
		*to++ = i ? ',' : '[';
		*to++ = '"';
		if (encoder->texts) {
			size_t len;
			const char *text = peer_texts_get(encoder->texts, &peers[i], &len);

			to = pin_json_write_put(to, text, len);
		} else {
			to += peerid_format(&peers[i], to);
		}
		*to++ = '"';
	}
	return to ? PUT(to, "]") : NULL;
}

static char *put_metadata(struct encoder *encoder, char *to, const struct pin_meta *metadata,
			  size_t n)
{
	for (size_t i = 0; to && i < n; i++) {
		to = make_room(encoder, to,
			       JSON_STRING_MAX(metadata[i].key.n) +
				   JSON_STRING_MAX(metadata[i].value.n));
		if (!to)
			return NULL;
		*to++ = i ? ',' : '{';
		to = json_put_string(to, metadata[i].key.p, metadata[i].key.n);
		*to++ = ':';
		to = json_put_string(to, metadata[i].value.p, metadata[i].value.n);
	}
	return to ? PUT(to, "}") : NULL;
}

/* Writes the value of @field. Returns the end of the text, or NULL on failure. */
static PIN_INLINE char *put_value(struct encoder *encoder, char *to, const struct pin *pin,
				  const struct pin_field *field)
{
	const void *at = (const char *)pin + field->value.at;
	const uint64_t n = pin_number(pin, field);

	switch (field->value.kind) {
	case MP_IGNORED:
		return put_name(to, pin_mode_name(pin_mode(pin)));
	case MP_INT32:
		return json_put_int(to, (int64_t)n);
	case MP_UINT:
		return json_put_uint(to, n);
	case MP_SECONDS:
		return put_time(encoder, to, (int64_t)n);
	case MP_PIN_TYPE:
		return put_name(to, pin_type_name(pin->type));
	case MP_CID:
		return n ? put_cid(encoder, to, at) : PUT(to, "null");
	case MP_TEXT:
		to = make_room(encoder, to, JSON_STRING_MAX(n));
		return to ? json_put_string(to, pin_list(pin, field), n) : NULL;
	case MP_PEERS:
		return field->number ? put_peers(encoder, to, pin_list(pin, field), n)
				     : PUT(to, "null");
	case MP_ADDRESSES: /* appended to the buffer, because their texts can have any length */
		if (n == 0)
			return PUT(to, "[]");
		encoder->out->len = (size_t)(to - (char *)encoder->out->data);
		return go_on(encoder,
			     global_pin_json_addresses(pin_list(pin, field), n, encoder->out));
	default:
		return n ? put_metadata(encoder, to, pin_list(pin, field), n) : PUT(to, "null");
	}
}

int pin_json_line_with(const struct pin *pin, struct peer_texts *texts, struct buf *out)
{
	struct encoder encoder = { .out = out, .texts = texts };
	const size_t start = out->len;
	char *to = go_on(&encoder, 0);

#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (to && pin_has_key(pin, field)) {
			memcpy(to, field->key, field->key_len);
			to = put_value(&encoder, to + field->key_len, pin, field);
		}
	if (to) {
		*to++ = '}';
		out->data[start] = '{'; /* in place of the comma */
	}
	out->len = to ? (size_t)(to - (char *)out->data) : start;
	return encoder.error;
}

int pin_json_line(const struct pin *pin, struct buf *out)
{
	return pin_json_line_with(pin, NULL, out);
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

int pin_json_document(const struct pin *pin, struct buf *out)
{
	struct buf line = BUF_INIT(0);
	size_t start = out->len, len;
	int r;

	r = pin_json_line(pin, &line);
	if (r < 0)
		goto out;
	len = pin_json_document_len(pin, line.len);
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

/* Returns the number of bytes that indentation adds to a list of @n entries. */
static size_t list_indent(size_t n, size_t per_entry)
{
	size_t one = 1 + 2 * JSON_INDENT_WIDTH + per_entry;

	return n ? n * one + 1 + JSON_INDENT_WIDTH : 0;
}

size_t pin_json_document_len(const struct pin *pin, size_t line)
{
	size_t ret = line + 2;

#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++) {
		if (pin_has_key(pin, field)) /* newline, indentation, blank after ":" */
			ret += 1 + JSON_INDENT_WIDTH + 1;
		if (field->value.n && field->value.kind != MP_TEXT && field->number)
			ret += list_indent(pin_number(pin, field), field->value.kind == MP_PAIRS);
	}
	return ret;
}

static int check_text(const char *text, size_t n, struct err *e)
{
	if (utf8_valid(text, n))
		return 0;
	return err_set(e, -EINVAL,
		       "the text \"%.*s\" is not UTF-8: convert it, for example by iconv",
		       (int)(n < SHOWN_MAX ? n : SHOWN_MAX), text);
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
int pin_json_check(const struct pin *pin, struct err *e)
{
	struct buf line = BUF_INIT(0);
	size_t n;
	int r;

	if (pin->n_metadata > PIN_LIST_MAX)
		return err_set(e, -EFBIG, "the pin has more than %d entries of metadata",
			       PIN_LIST_MAX);
	r = check_all_texts(pin, e);
	if (r < 0)
		return r;
	r = pin_json_line(pin, &line);
	n = line.len;
	buf_deinit(&line);
	if (r < 0)
		return r;
	if (pin_json_document_len(pin, n) > PIN_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "the pin is too large: its JSON document would be over 1 MiB");
	return 0;
}
