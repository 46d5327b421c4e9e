#include "types/json_scan.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "util/base_enc.h"
#include "util/utf8.h"

#define REPLACEMENT 0xfffd

static void position(const struct scan *scan, size_t at, uint64_t *line, uint64_t *column)
{
	*line = scan->line;
	*column = scan->column;
	for (size_t i = 0; i < at && i < scan->n; i++) {
		*column += ((unsigned char)scan->text[i] & 0xc0) != 0x80; /* in characters */
		if (scan->text[i] == '\n') {
			++*line;
			*column = 1;
		}
	}
}

int scan_fail(const struct scan *scan, int code, size_t at, const char *fmt, ...)
{
	uint64_t line, column;
	char reason[256];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(reason, sizeof(reason), fmt, ap);
	va_end(ap);
	position(scan, at, &line, &column);
	return err_set_cause(scan->e, code, ERR_AT_POSITION, "line %llu, column %llu: %s",
			     (unsigned long long)line, (unsigned long long)column, reason);
}

/* Whether the text continues with another quotation mark than JSON's, as Python and word processors
 * write it. */
static bool is_other_quote(const struct scan *scan)
{
	const char *text = scan->text + scan->at;

	return *text == '\'' || (scan->n - scan->at >= 3 && memcmp(text, "\xe2\x80", 2) == 0 &&
				 (unsigned char)text[2] >= 0x98 && (unsigned char)text[2] <= 0x9f);
}

static bool starts_with(const struct scan *scan, const char *text)
{
	size_t n = strlen(text);

	return scan->n - scan->at >= n && memcmp(scan->text + scan->at, text, n) == 0;
}

static bool is_after_comma(const struct scan *scan)
{
	size_t i = scan->at;

	while (i > 0 && strchr(" \t\r\n", scan->text[i - 1]))
		i--;
	return i > 0 && scan->text[i - 1] == ',';
}

/* What people write that is no JSON; NULL: something else. */
static const char *known_mistake(const struct scan *scan)
{
	if (is_other_quote(scan))
		return "JSON has no such quotation marks: write \"text\"";
	if (starts_with(scan, "//") || starts_with(scan, "/*") || starts_with(scan, "#"))
		return "JSON has no comments: remove it";
	if (starts_with(scan, "```"))
		return "Markdown code fence: remove its two lines";
	if ((starts_with(scan, "}") || starts_with(scan, "]")) && is_after_comma(scan))
		return "JSON has no comma after the last entry: remove it";
	return NULL;
}

/* Sets an error with the unexpected byte. */
static int unexpected(const struct scan *scan, const char *expected)
{
	const char *mistake;
	unsigned char byte;

	if (scan->at >= scan->n)
		return scan_fail(scan, -EINVAL, scan->at, "expected %s, but the text ends",
				 expected);
	mistake = known_mistake(scan);
	if (mistake)
		return scan_fail(scan, -EINVAL, scan->at, "%s", mistake);
	byte = (unsigned char)scan->text[scan->at];
	if (byte > ' ' && byte < 0x7f)
		return scan_fail(scan, -EINVAL, scan->at, "expected %s, but found '%c'", expected,
				 byte);
	return scan_fail(scan, -EINVAL, scan->at, "expected %s, but found byte 0x%02x", expected,
			 byte);
}

enum scan_kind scan_peek(struct scan *scan)
{
	while (scan->at < scan->n) {
		char byte = scan->text[scan->at];

		if (byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t') {
			scan->at++;
			continue;
		}
		if (byte == '"')
			return SCAN_STRING;
		if (byte == '{')
			return SCAN_OBJECT;
		if (byte == '[')
			return SCAN_ARRAY;
		if (byte == '-' || (byte >= '0' && byte <= '9'))
			return SCAN_NUMBER;
		if (byte == 'n')
			return SCAN_NULL;
		return byte == 't' || byte == 'f' ? SCAN_BOOL : SCAN_END;
	}
	return SCAN_END;
}

size_t scan_value_at(struct scan *scan)
{
	scan_peek(scan);
	return scan->at;
}

static int literal(struct scan *scan, const char *word)
{
	size_t n = strlen(word);

	if (scan->n - scan->at < n || memcmp(scan->text + scan->at, word, n) != 0)
		return unexpected(scan, word);
	scan->at += n;
	return 0;
}

int scan_null(struct scan *scan)
{
	scan_peek(scan);
	return literal(scan, "null");
}

static bool digit_at(const struct scan *scan)
{
	return scan->at < scan->n && scan->text[scan->at] >= '0' && scan->text[scan->at] <= '9';
}

static bool accept(struct scan *scan, char byte)
{
	if (scan->at == scan->n || scan->text[scan->at] != byte)
		return false;
	scan->at++;
	return true;
}

static int json_scan_digits(struct scan *scan)
{
	if (!digit_at(scan))
		return unexpected(scan, "a digit");
	while (digit_at(scan))
		scan->at++;
	return 0;
}

int scan_number(struct scan *scan, struct scan_token *ret)
{
	int r = 0;

	if (scan_peek(scan) != SCAN_NUMBER)
		return unexpected(scan, "a number");
	ret->p = scan->text + scan->at;
	accept(scan, '-');
	if (!accept(scan, '0'))
		r = json_scan_digits(scan);
	if (r == 0 && accept(scan, '.'))
		r = json_scan_digits(scan);
	if (r == 0 && (accept(scan, 'e') || accept(scan, 'E'))) {
		if (!accept(scan, '+'))
			accept(scan, '-');
		r = json_scan_digits(scan);
	}
	ret->n = (size_t)(scan->text + scan->at - ret->p);
	ret->plain = true;
	return r;
}

/* The value of the four digits at @text; -1: invalid. */
static int hex4(const char *text)
{
	uint8_t v[2];

	return base16_decode(text, 4, v, sizeof(v)) == sizeof(v) ? v[0] << 8 | v[1] : -1;
}

static int skip_escape(struct scan *scan)
{
	size_t start = scan->at++;

	if (scan->at == scan->n)
		return unexpected(scan, "the rest of a string");
	if (scan->text[scan->at] == 'u') {
		if (scan->n - scan->at < 5 || hex4(scan->text + scan->at + 1) < 0)
			return scan_fail(scan, -EINVAL, start,
					 "\\u must be followed by four hex digits");
		scan->at += 5;
		return 0;
	}
	if (scan->text[scan->at] == 0 || !strchr("\"\\/bfnrt", scan->text[scan->at]))
		return scan_fail(scan, -EINVAL, start, "unknown escape in a string");
	scan->at++;
	return 0;
}

int scan_string(struct scan *scan, struct scan_token *ret)
{
	bool escapes = false;

	if (scan_peek(scan) != SCAN_STRING)
		return unexpected(scan, "a string");
	ret->p = scan->text + ++scan->at;
	for (;;) {
		unsigned char byte;

		if (scan->at == scan->n)
			return unexpected(scan, "the end of a string");
		byte = (unsigned char)scan->text[scan->at];
		if (byte == '"')
			break;
		if (byte < ' ')
			return unexpected(scan, "an escape");
		if (byte == '\\') {
			int r = skip_escape(scan);

			if (r < 0)
				return r;
			escapes = true;
		} else {
			scan->at++;
		}
	}
	ret->n = (size_t)(scan->text + scan->at++ - ret->p);
	ret->plain = !escapes && utf8_valid(ret->p, ret->n);
	return 0;
}

int scan_member(struct scan *scan, bool *first, struct scan_token *ret_key)
{
	int r;

	scan_peek(scan);
	if (*first && !accept(scan, '{'))
		return unexpected(scan, "an object");
	scan_peek(scan);
	if (accept(scan, '}'))
		return 0;
	if (!*first && !accept(scan, ','))
		return unexpected(scan, "',' or '}'");
	*first = false;
	r = scan_string(scan, ret_key);
	if (r < 0)
		return r;
	scan_peek(scan);
	return accept(scan, ':') ? 1 : unexpected(scan, "':'");
}

int scan_element(struct scan *scan, bool *first)
{
	scan_peek(scan);
	if (*first && !accept(scan, '['))
		return unexpected(scan, "an array");
	scan_peek(scan);
	if (accept(scan, ']'))
		return 0;
	if (!*first && !accept(scan, ','))
		return unexpected(scan, "',' or ']'");
	*first = false;
	return 1;
}

/* A value that is neither array nor object. */
static int skip_scalar(struct scan *scan)
{
	struct scan_token ignored;

	switch (scan_peek(scan)) {
	case SCAN_NULL:
		return literal(scan, "null");
	case SCAN_BOOL:
		return literal(scan, scan->text[scan->at] == 't' ? "true" : "false");
	case SCAN_NUMBER:
		return scan_number(scan, &ignored);
	case SCAN_STRING:
		return scan_string(scan, &ignored);
	case SCAN_ARRAY:
	case SCAN_OBJECT:
	case SCAN_END:
		break;
	}
	return unexpected(scan, "a value");
}

int scan_skip(struct scan *scan)
{
	bool in_object[SCAN_DEPTH_MAX];
	size_t depth = 0;
	bool first = false;

	do {
		struct scan_token key;
		int more = 1;

		/* Moves to the next value of the innermost array or object, or past its end. */
		if (depth > 0)
			more = in_object[depth - 1] ? scan_member(scan, &first, &key)
						    : scan_element(scan, &first);
		if (more < 0)
			return more;
		if (more == 0) {
			depth--;
			first = false;
			continue;
		}
		first = scan_peek(scan) == SCAN_OBJECT || scan_peek(scan) == SCAN_ARRAY;
		if (first) {
			if (depth == SCAN_DEPTH_MAX)
				return scan_fail(scan, -EINVAL, scan->at,
						 "too many nested arrays and objects");
			in_object[depth++] = scan_peek(scan) == SCAN_OBJECT;
		} else if ((more = skip_scalar(scan)) < 0) {
			return more;
		}
	} while (depth > 0);
	return 0;
}

int scan_finish(struct scan *scan)
{
	scan_peek(scan);
	return scan->at == scan->n ? 0 : unexpected(scan, "the end of the text");
}

/* The character of the complete escape at @text; *ret_len is its length. A surrogate pair is one
 * character, any other surrogate becomes U+FFFD. */
static uint32_t unescape(const char *text, const char *end, size_t *ret_len)
{
	static const char from[] = "bfnrt", to[] = "\b\f\n\r\t";
	const char *found;
	int unit, low;

	*ret_len = 2;
	if (text[1] != 'u') {
		found = strchr(from, text[1]);
		return (unsigned char)(found ? to[found - from] : text[1]);
	}
	*ret_len = 6;
	unit = hex4(text + 2);
	if (unit < 0xd800 || unit > 0xdfff)
		return (uint32_t)unit;
	low = unit < 0xdc00 && end - text >= 12 && text[6] == '\\' && text[7] == 'u'
		  ? hex4(text + 8)
		  : -1;
	if (low < 0xdc00 || low > 0xdfff)
		return REPLACEMENT;
	*ret_len = 12;
	return 0x10000u + ((uint32_t)(unit - 0xd800) << 10) + (uint32_t)(low - 0xdc00);
}

bool scan_is_cut(const struct scan_token *token)
{
	const char *end = token->p + token->n;
	size_t len;

	for (const char *cursor = token->p; !token->plain && cursor < end; cursor += len) {
		len = 1;
		if (*cursor == '\\' && unescape(cursor, end, &len) == REPLACEMENT &&
		    hex4(cursor + 2) != REPLACEMENT)
			return true;
	}
	return false;
}

size_t scan_unquote(const struct scan_token *token, char *out)
{
	const char *cursor = token->p, *end = token->p + token->n;
	char *start = out;

	while (cursor < end) {
		size_t len;

		if (*cursor == '\\') {
			out += utf8_put(out, unescape(cursor, end, &len));
			cursor += len;
			continue;
		}
		len = utf8_len((const uint8_t *)cursor, (size_t)(end - cursor));
		if (len == 0) {
			out += utf8_put(out, REPLACEMENT);
			cursor++;
			continue;
		}
		memcpy(out, cursor, len);
		out += len;
		cursor += len;
	}
	return (size_t)(out - start);
}
