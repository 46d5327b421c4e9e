#include "util/json_write.h"

#include <stdarg.h>

#include "util/text_words.h"
#include "util/utf8.h"

static const char hex[] = "0123456789abcdef";

const bool json_plain[256] = {
	[' '] = true, ['!'] = true,         ['#' ... '%'] = true,  ['\'' ... ';'] = true,
	['='] = true, ['?' ... '['] = true, [']' ... 0x7f] = true,
};

/* Returns whether the valid three-byte character at @bytes is U+2028 or U+2029. */
static bool is_line_separator(const uint8_t *bytes)
{
	return bytes[0] == 0xe2 && bytes[1] == 0x80 && (bytes[2] == 0xa8 || bytes[2] == 0xa9);
}

static char short_escape(uint8_t byte)
{
	switch (byte) {
	case '\b':
		return 'b';
	case '\f':
		return 'f';
	case '\n':
		return 'n';
	case '\r':
		return 'r';
	case '\t':
		return 't';
	case '"':
	case '\\':
		return (char)byte;
	default:
		return 0;
	}
}

static char *json_write_put(char *to, const void *data, size_t n)
{
	memcpy(to, data, n);
	return to + n;
}

#define SPECIAL_MAX 6

/* Writes the JSON form of the character at @bytes, which is not plain ASCII. Sets *ret_len to the
 * number of input bytes that it takes. */
static char *put_special(char *to, const uint8_t *bytes, size_t n, size_t *ret_len)
{
	char unicode[SPECIAL_MAX] = { '\\', 'u', '0', '0', hex[bytes[0] >> 4], hex[bytes[0] & 15] };
	char brief[2] = { '\\', short_escape(bytes[0]) };
	size_t len = utf8_len(bytes, n);

	*ret_len = len ? len : 1;
	if (brief[1])
		return json_write_put(to, brief, sizeof(brief));
	if (bytes[0] < 0x80)
		return json_write_put(to, unicode, sizeof(unicode));
	if (len == 0)
		return json_write_put(to, "\\ufffd", 6);
	if (len == 3 && is_line_separator(bytes))
		return json_write_put(to, bytes[2] == 0xa8 ? "\\u2028" : "\\u2029", 6);
	return json_write_put(to, bytes, len);
}

/* Returns whether json_plain is true for all bytes of @word. If they are ASCII, each subtraction
 * sets a top bit only if a byte is smaller than what it subtracts. */
static inline bool is_plain(uint64_t word)
{
	const uint64_t ones = TEXT_WORD_OF(1), control = word - TEXT_WORD_OF(' ');
	const uint64_t quote_or_ampersand =
	    ((word | TEXT_WORD_OF('"' ^ '&')) ^ TEXT_WORD_OF('&')) - ones;
	const uint64_t angle = ((word | TEXT_WORD_OF('<' ^ '>')) ^ TEXT_WORD_OF('>')) - ones;
	const uint64_t backslash = (word ^ TEXT_WORD_OF('\\')) - ones;

	return ((word | control | quote_or_ampersand | angle | backslash) & TEXT_WORD_OF(0x80)) ==
	       0;
}

/* Inlining would add a stack-protector check to each plain string. */
static __attribute__((noinline)) char *put_escaped(char *to, const uint8_t *bytes, size_t n)
{
	for (size_t i = 0, len; i < n; i += len) {
		len = 1;
		if (json_plain[bytes[i]])
			*to++ = (char)bytes[i];
		else
			to = put_special(to, bytes + i, n - i, &len);
	}
	return to;
}

char *json_put_string(char *to, const char *text, size_t n)
{
	const uint8_t *bytes = (const uint8_t *)text;

	*to++ = '"';
	if (n > 0 && text_words_all(bytes, n, is_plain))
		to = json_write_put(to, bytes, n);
	else
		to = put_escaped(to, bytes, n);
	*to++ = '"';
	return to;
}

static size_t string_len(const char *text, size_t n)
{
	const uint8_t *bytes = (const uint8_t *)text;
	size_t total = 2;

	for (size_t i = 0, len; i < n; i += len) {
		char special[SPECIAL_MAX];

		len = 1;
		if (json_plain[bytes[i]])
			total++;
		else
			total += (size_t)(put_special(special, bytes + i, n - i, &len) - special);
	}
	return total;
}

int json_write_string(struct buf *out, const char *text, size_t n)
{
	size_t len = string_len(text, n);
	int r = buf_reserve(out, len);

	if (r < 0)
		return r;
	json_put_string((char *)out->data + out->len, text, n);
	out->len += len;
	return 0;
}

int json_write_member(struct buf *out, const char *key, const char *value, size_t n)
{
	size_t start = out->len;
	int r = buf_printf(out, "\"%s\":", key);

	if (r == 0)
		r = json_write_string(out, value, n);
	if (r < 0)
		out->len = start;
	return r;
}

char *json_put_uint(char *to, uint64_t value)
{
	size_t n = 1;

	for (uint64_t rest = value; rest >= 10; rest /= 10)
		n++;
	for (size_t i = n; i-- > 0; value /= 10)
		to[i] = (char)('0' + value % 10);
	return to + n;
}

char *json_put_int(char *to, int64_t value)
{
	if (value >= 0)
		return json_put_uint(to, (uint64_t)value);
	*to++ = '-';
	return json_put_uint(to, -(uint64_t)value);
}

int json_write_uint(struct buf *out, uint64_t value)
{
	char text[JSON_NUMBER_MAX];

	return buf_append(out, text, (size_t)(json_put_uint(text, value) - text));
}

int json_vprint(struct buf *out, const char *fmt, va_list ap)
{
	size_t start = out->len, n;
	const char *text;
	int r = 0;

	for (; r == 0 && *fmt; fmt += 2) {
		n = strcspn(fmt, "%");
		r = buf_append(out, fmt, n);
		fmt += n;
		if (r < 0 || !*fmt)
			break;
		if (fmt[1] == 'u') {
			r = json_write_uint(out, va_arg(ap, unsigned));
			continue;
		}
		text = va_arg(ap, const char *);
		n = fmt[1] == 't' ? va_arg(ap, size_t) : strlen(text);
		r = fmt[1] == 'r' ? buf_append(out, text, n) : json_write_string(out, text, n);
	}
	if (r < 0)
		out->len = start;
	return r;
}

int json_print(struct buf *out, const char *fmt, ...)
{
	va_list ap;
	int r;

	va_start(ap, fmt);
	r = json_vprint(out, fmt, ap);
	va_end(ap);
	return r;
}

static int write_line_break(struct buf *out, size_t depth)
{
	int r = buf_byte(out, '\n');

	while (r == 0 && depth-- > 0)
		r = buf_append(out, "    ", JSON_INDENT_WIDTH);
	return r;
}

/* Returns the length of the valid JSON string at @text, including its quotes. */
static size_t quoted_len(const char *text)
{
	size_t n = 1;

	while (text[n] != '"')
		n += text[n] == '\\' ? 2 : 1;
	return n + 1;
}

int json_write_indented(struct buf *out, const char *json, size_t n)
{
	size_t depth = 0, len;
	int r;

	for (const char *token = json; token < json + n; token += len) {
		const bool opens = *token == '{' || *token == '[';
		const bool empty = opens && (token[1] == '}' || token[1] == ']');

		if (*token == '"')
			len = quoted_len(token);
		else
			len = empty ? 2 : 1;
		if (*token == '}' || *token == ']') {
			r = write_line_break(out, --depth);
			if (r < 0)
				return r;
		}
		r = buf_append(out, token, len);
		if (r < 0)
			return r;
		if (*token == ':')
			r = buf_byte(out, ' ');
		else if (opens && !empty)
			r = write_line_break(out, ++depth);
		else if (*token == ',')
			r = write_line_break(out, depth);
		if (r < 0)
			return r;
	}
	return 0;
}
