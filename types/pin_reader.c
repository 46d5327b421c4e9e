#include "types/pin_reader.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "types/pin_reader_internal.h"

/* Bytes of a value or a line. A value that is longer can only be a list, which is read in parts. */
#define PART_MAX (PIN_BYTES_MAX + CID_TEXT_MAX + 64)

void pin_reader_init(struct pin_reader *r, const char *target)
{
	memset(r, 0, sizeof(*r));
	r->target = target;
	plain_text_init(&r->text);
	pin_init(&r->pin);
	pin_init(&r->options.pin);
	buf_init(&r->partial, PART_MAX);
	r->pos = (struct text_pos){ 1, 1 };
}

void pin_reader_deinit(struct pin_reader *r)
{
	pin_deinit(&r->options.pin);
	plain_text_deinit(&r->text);
	pin_deinit(&r->pin);
	buf_deinit(&r->partial);
	buf_deinit(&r->held);
}

int reader_fail_at(const struct text_pos *pos, int code, const char *why, struct err *e)
{
	return err_set(e, code, "line %llu, column %llu: %s", (unsigned long long)pos->line,
		       (unsigned long long)pos->column, why);
}

/* ---- finding the end of a value or line ---- */

/* Returns the number of bytes up to the end of the JSON value. Both kinds of brackets count alike:
 * the decoder checks whether they match. */
static size_t scan_value(struct pin_reader *r, const char *s, size_t n, bool *ret_whole)
{
	size_t i = 0;

	while (i < n && !*ret_whole)
		*ret_whole = json_place_step(&r->at, s[i++]);
	return i;
}

/* The same for a line. A newline in a cell in quotation marks belongs to the cell. */
static size_t scan_line(struct pin_reader *r, const char *s, size_t n, bool *ret_whole)
{
	size_t i = 0;

	while (i < n && !*ret_whole) {
		char c = s[i++];

		if (c == '"' && (r->at.in_string || r->at_cell)) {
			r->at.in_string = !r->at.in_string;
			r->at_cell = true; /* a second mark stands for one in the cell */
		} else if (!r->at.in_string) {
			r->at_cell = r->separator ? c == r->separator
						  : !r->marked && strchr(PIN_SEPARATORS, c);
			*ret_whole = c == '\n';
		}
	}
	return i;
}

/* ---- values and lines ---- */

static int end_part(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e)
{
	const char *text = (char *)r->partial.data;
	size_t n = r->partial.len;
	int ret = r->is_line ? reader_take_line(r, text, n - (text[n - 1] == '\n'), fn, arg, e)
			     : reader_take_value(r, text, n, fn, arg, e);

	r->is_line = false;
	buf_reset(&r->partial);
	return ret;
}

/* Adds text at @s to an incomplete value or line. Returns the bytes used. */
static int continue_part(struct pin_reader *r, const char *s, size_t n, pin_reader_fn fn, void *arg,
			 struct err *e)
{
	size_t room = PART_MAX - r->partial.len;
	bool whole = false;
	int ret;

	if (r->partial.len == 1 && *r->partial.data == '[' && !strchr("{[\"] \t\n", *s))
		r->is_line = r->marked = true; /* "[name](address)" in Markdown */
	n = n < room ? n : room;
	n = r->is_line ? scan_line(r, s, n, &whole) : scan_value(r, s, n, &whole);
	ret = buf_append(&r->partial, s, n);
	if (ret < 0)
		return err_set(e, ret, "out of memory");
	if (whole)
		ret = end_part(r, fn, arg, e);
	else if (n == room)
		ret = r->is_line ? 0 : reader_take_arrived(r, fn, arg, e);
	if (r->partial.len == PART_MAX)
		return reader_fail_at(&r->start, -EFBIG,
				      "this is longer than any pin or list: perhaps a closing "
				      "quotation mark or bracket is missing. " PIN_WAY_OUT,
				      e);
	return ret < 0 ? ret : (int)n;
}

/* Fast path for dumps of this program: decodes the line at @s without a copy. Returns the bytes
 * used; 0: the text has another form. */
static int canonical_line(struct pin_reader *r, const char *s, size_t n, pin_reader_fn fn,
			  void *arg, struct err *e)
{
	const char *end;
	size_t len;
	int ret;

	/* Only at the start of a line, so that a long line is not searched for its end again and
	 * again. */
	if (r->pos.column != 1)
		return 0;
	end = memchr(s, '\n', n < PIN_BYTES_MAX ? n : PIN_BYTES_MAX);
	len = end ? (size_t)(end - s) : 0;
	if (!end || !pin_json_decode_canonical(s, len, &r->pin) || !cid_defined(&r->pin.cid))
		return 0;
	ret = reader_take_canonical(r, len + 1, fn, arg, e);
	return ret < 0 ? ret : (int)len + 1;
}

static int begin_part(struct pin_reader *r, const char *s, size_t n, pin_reader_fn fn, void *arg,
		      struct err *e)
{
	static const char mark[] = "\ufeff"; /* byte-order mark of a concatenated file */
	int ret;

	if (n >= strlen(mark) && memcmp(s, mark, strlen(mark)) == 0)
		return (int)strlen(mark);
	if (!r->separator && strchr(" \t\n", *s))
		return 1;
	if (!r->separator && strchr("]}", *s))
		return reader_fail_at(&r->pos, -EINVAL, "expected the start of a JSON object", e);
	r->start = r->pos;
	r->is_line = r->separator || !strchr("{[", *s);
	ret = r->is_line ? 0 : canonical_line(r, s, n, fn, arg, e);
	if (ret != 0)
		return ret;
	r->taken = false;
	r->at = (struct json_place){ 0 };
	r->marked = !r->separator && strchr("+-#", *s);
	r->at_cell = !r->marked;
	return continue_part(r, s, !r->is_line && *s == '[' ? 1 : n, fn, arg, e);
}

/* ---- public functions ---- */

bool pin_reader_may_end(const struct pin_reader *r)
{
	const char *p = (const char *)r->partial.data;
	size_t n = r->partial.len;

	return r->is_line && n > 0 && (p[n - 1] == '}' || !memchr(p, '{', n));
}

/* -EINVAL if the file ends within an object or a list. */
static int check_end(struct pin_reader *r, struct err *e)
{
	char why[sizeof(r->folder) + 200];

	if (r->partial.len > 0 && !r->is_line && *r->partial.data == '{')
		return reader_fail_at(&r->start, -EINVAL, "the dump ends within this object", e);
	if (r->partial.len > 0 && !r->is_line)
		return reader_fail_at(&r->pos, -EINVAL,
				      "truncated dump: its closing bracket is missing", e);
	if (r->text.rest.len > 0 && *r->text.rest.data != '\n')
		return reader_fail_at(&r->pos, -EINVAL, "the dump ends within a character", e);
	if (r->title.line && pin_reader_entries(r) == 0)
		return reader_fail_at(&r->title, -EINVAL, "no CID. " PIN_WAY_OUT, e);
	if (!r->folder[0])
		return 0;
	snprintf(why, sizeof(why), PIN_FOLDER_MISSING, r->folder);
	return reader_fail_at(&r->pos, -EINVAL, why, e);
}

/* The next bytes, or the end with @data NULL. */
static int feed(struct pin_reader *r, const void *data, size_t n, pin_reader_fn fn, void *arg,
		struct err *e)
{
	struct err why = { 0 };
	const char *text, *file;
	int decoded, ret = 0;
	size_t len;

	if (r->failed)
		return err_set(e, -EINVAL, "an earlier part of the dump was invalid");
	r->failed = true; /* unless all of this succeeds */
	decoded = data ? plain_text_feed(&r->text, data, n, &text, &len, &why)
		       : plain_text_finish(&r->text, &text, &len, &why);
	for (; len > 0; text += ret, len -= (size_t)ret) {
		ret = r->partial.len > 0 ? continue_part(r, text, len, fn, arg, e)
					 : begin_part(r, text, len, fn, arg, e);
		if (ret < 0)
			return ret;
		text_pos_advance(&r->pos, text, (size_t)ret);
	}
	if (decoded < 0) { /* a command that converts the file needs to know where to write it */
		file = strstr(why.msg, " FILE");
		return err_set(e, decoded, "%s%s%s", why.msg, file && !file[5] ? " > " : "",
			       file && !file[5] ? r->target : "");
	}
	ret = !data && r->is_line ? end_part(r, fn, arg, e) : 0;
	if (ret == 0 && !data)
		ret = check_end(r, e);
	if (ret == 0 && !data)
		ret = reader_take_held(r, fn, arg, e);
	r->failed = ret < 0;
	return ret;
}

int pin_reader_feed(struct pin_reader *r, const void *data, size_t n, pin_reader_fn fn, void *arg,
		    struct err *e)
{
	return feed(r, data ? data : "", n, fn, arg, e);
}

int pin_reader_finish(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e)
{
	return feed(r, NULL, 0, fn, arg, e);
}

int pin_reader_peek(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e)
{
	struct pin_reader before = *r;
	int ret = r->is_line ? reader_take_line(r, (const char *)r->partial.data, r->partial.len,
						fn, arg, e)
			     : 0;

	if (ret == 0)
		ret = check_end(r, e);
	if (ret == 0 && fn)
		ret = reader_take_held(r, fn, arg, e);
	before.pin = r->pin; /* its memory may have grown */
	*r = before;
	return ret;
}
