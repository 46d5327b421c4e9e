#include "types/pin_reader.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "types/pin_reader_internal.h"

/* Bytes of a value or a line. A value that is longer can only be a list, which is read in parts. */
#define PART_MAX (PIN_BYTES_MAX + CID_TEXT_MAX + 64)

void pin_reader_init(struct pin_reader *reader, const char *target)
{
	memset(reader, 0, sizeof(*reader));
	reader->target = target;
	plain_text_init(&reader->text);
	pin_init(&reader->pin);
	pin_init(&reader->options.pin);
	buf_init(&reader->partial, PART_MAX);
	reader->pos = (struct text_pos){ 1, 1 };
}

void pin_reader_deinit(struct pin_reader *reader)
{
	pin_deinit(&reader->options.pin);
	plain_text_deinit(&reader->text);
	pin_deinit(&reader->pin);
	buf_deinit(&reader->partial);
	buf_deinit(&reader->held);
}

int reader_fail_at(const struct text_pos *pos, int code, const char *why, struct err *e)
{
	return err_set_cause(e, code, ERR_AT_POSITION, "line %llu, column %llu: %s",
			     (unsigned long long)pos->line, (unsigned long long)pos->column, why);
}

/* ---- finding the end of a value or line ---- */

/* Returns the number of bytes up to the end of the JSON value. Both kinds of brackets count alike:
 * the decoder checks whether they match. */
static size_t scan_value(struct pin_reader *reader, const char *text, size_t n, bool *ret_whole)
{
	size_t i = 0;

	while (i < n && !*ret_whole)
		*ret_whole = json_place_step(&reader->at, text[i++]);
	return i;
}

/* The same for a line. A newline in a cell in quotation marks belongs to the cell. */
static size_t scan_line(struct pin_reader *reader, const char *text, size_t n, bool *ret_whole)
{
	size_t i = 0;

	while (i < n && !*ret_whole) {
		char byte = text[i++];

		if (byte == '"' && (reader->at.in_string || reader->at_cell)) {
			reader->at.in_string = !reader->at.in_string;
			reader->at_cell = true; /* a second mark stands for one in the cell */
		} else if (!reader->at.in_string) {
			reader->marked |= byte == '{';
			reader->at_cell = reader->separator
					      ? byte == reader->separator
					      : !reader->marked && strchr(PIN_SEPARATORS, byte);
			*ret_whole = byte == '\n';
		}
	}
	return i;
}

/* ---- values and lines ---- */

static int end_part(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	const char *text = (char *)reader->partial.data;
	size_t n = reader->partial.len;
	int ret = reader->is_line
		      ? reader_take_line(reader, text, n - (text[n - 1] == '\n'), fn, arg, e)
		      : reader_take_value(reader, text, n, fn, arg, e);

	reader->is_line = false;
	buf_reset(&reader->partial);
	return ret;
}

/* Adds text at @text to an incomplete value or line. Returns the bytes used. */
static int continue_part(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
			 void *arg, struct err *e)
{
	size_t room = PART_MAX - reader->partial.len;
	bool whole = false;
	int ret;

	if (reader->partial.len == 1 && *reader->partial.data == '[' &&
	    !strchr("{[\"] \t\n", *text))
		reader->is_line = reader->marked = true; /* "[name](address)" in Markdown */
	n = n < room ? n : room;
	n = reader->is_line ? scan_line(reader, text, n, &whole)
			    : scan_value(reader, text, n, &whole);
	ret = buf_append(&reader->partial, text, n);
	if (ret < 0)
		return err_set(e, ret, "out of memory");
	if (whole)
		ret = end_part(reader, fn, arg, e);
	else if (n == room)
		ret = reader->is_line ? 0 : reader_take_arrived(reader, fn, arg, e);
	if (reader->partial.len == PART_MAX)
		return reader_fail_at(&reader->start, -EFBIG,
				      "this is longer than any pin or list: perhaps a closing "
				      "quotation mark or bracket is missing. " PIN_WAY_OUT,
				      e);
	return ret < 0 ? ret : (int)n;
}

/* Fast path for dumps of this program: decodes the line at @text without a copy. Returns the bytes
 * used; 0: the text has another form. */
static int canonical_line(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
			  void *arg, struct err *e)
{
	const char *end;
	size_t len;
	int ret;

	/* Only at the start of a line, so that a long line is not searched for its end again and
	 * again. */
	if (reader->pos.column != 1)
		return 0;
	end = memchr(text, '\n', n < PIN_BYTES_MAX ? n : PIN_BYTES_MAX);
	len = end ? (size_t)(end - text) : 0;
	if (!end || !pin_json_decode_canonical_with(text, len, &reader->peer_ids, &reader->pin) ||
	    !cid_defined(&reader->pin.cid))
		return 0;
	ret = reader_take_canonical(reader, len + 1, fn, arg, e);
	return ret < 0 ? ret : (int)len + 1;
}

static int begin_part(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		      void *arg, struct err *e)
{
	static const char mark[] = "\ufeff"; /* byte-order mark of a concatenated file */
	int ret;

	if (n >= strlen(mark) && memcmp(text, mark, strlen(mark)) == 0)
		return (int)strlen(mark);
	if (!reader->separator && strchr(" \t\n", *text))
		return 1;
	if (!reader->separator && strchr("]}", *text))
		return reader_fail_at(&reader->pos, -EINVAL, "expected the start of a JSON object",
				      e);
	reader->start = reader->pos;
	reader->is_line = reader->separator || !strchr("{[", *text);
	ret = reader->is_line ? 0 : canonical_line(reader, text, n, fn, arg, e);
	if (ret != 0)
		return ret;
	reader->taken = false;
	reader->at = (struct json_place){ 0 };
	reader->marked = !reader->separator && strchr("+-?#", *text);
	reader->at_cell = !reader->marked;
	return continue_part(reader, text, !reader->is_line && *text == '[' ? 1 : n, fn, arg, e);
}

/* ---- public functions ---- */

bool pin_reader_may_end(const struct pin_reader *reader)
{
	const char *text = (const char *)reader->partial.data;
	size_t n = reader->partial.len;

	return reader->is_line && n > 0 && (text[n - 1] == '}' || !memchr(text, '{', n));
}

/* -EINVAL if the file ends within an object or a list. */
static int check_end(struct pin_reader *reader, struct err *e)
{
	char why[sizeof(reader->folder) + 200];

	if (reader->partial.len > 0 && !reader->is_line && *reader->partial.data == '{')
		return reader_fail_at(&reader->start, -EINVAL, "the dump ends within this object",
				      e);
	if (reader->partial.len > 0 && !reader->is_line)
		return reader_fail_at(&reader->pos, -EINVAL,
				      "truncated dump: its closing bracket is missing", e);
	if (reader->text.rest.len > 0 && *reader->text.rest.data != '\n')
		return reader_fail_at(&reader->pos, -EINVAL, "the dump ends within a character", e);
	if (reader->title.line && pin_reader_entries(reader) == 0)
		return reader_fail_at(&reader->title, -EINVAL, "no CID. " PIN_WAY_OUT, e);
	if (!reader->folder[0])
		return 0;
	snprintf(why, sizeof(why), PIN_FOLDER_MISSING, reader->folder);
	return reader_fail_at(&reader->pos, -EINVAL, why, e);
}

/* The next bytes, or the end with @data NULL. */
static int feed(struct pin_reader *reader, const void *data, size_t n, pin_reader_fn fn, void *arg,
		struct err *e)
{
	struct err why = { 0 };
	const char *text;
	int decoded, ret = 0;
	size_t len;

	if (reader->failed)
		return err_set(e, -EINVAL, "an earlier part of the dump was invalid");
	reader->failed = true; /* unless all of this succeeds */
	decoded = data ? plain_text_feed(&reader->text, data, n, &text, &len, &why)
		       : plain_text_finish(&reader->text, &text, &len, &why);
	for (; len > 0; text += ret, len -= (size_t)ret) {
		ret = reader->partial.len > 0 ? continue_part(reader, text, len, fn, arg, e)
					      : begin_part(reader, text, len, fn, arg, e);
		if (ret < 0)
			return ret;
		text_pos_advance(&reader->pos, text, (size_t)ret);
	}
	if (decoded < 0 && why.cause == ERR_CONVERTIBLE) {
		err_set(e, decoded, "%s > %s", why.msg, reader->target);
		err_suggest(e, why.remedy, 0);
		return decoded;
	}
	if (decoded < 0)
		return err_copy(e, decoded, &why);
	ret = !data && reader->is_line ? end_part(reader, fn, arg, e) : 0;
	if (ret == 0 && !data)
		ret = check_end(reader, e);
	if (ret == 0 && !data)
		ret = reader_take_held(reader, fn, arg, e);
	reader->failed = ret < 0;
	return ret;
}

int pin_reader_feed(struct pin_reader *reader, const void *data, size_t n, pin_reader_fn fn,
		    void *arg, struct err *e)
{
	return feed(reader, data ? data : "", n, fn, arg, e);
}

int pin_reader_finish(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	return feed(reader, NULL, 0, fn, arg, e);
}

int pin_reader_peek(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	struct pin_reader before = *reader;
	int ret = reader->is_line ? reader_take_line(reader, (const char *)reader->partial.data,
						     reader->partial.len, fn, arg, e)
				  : 0;

	if (ret == 0)
		ret = check_end(reader, e);
	if (ret == 0 && fn)
		ret = reader_take_held(reader, fn, arg, e);
	before.pin = reader->pin; /* its memory may have grown */
	*reader = before;
	return ret;
}
