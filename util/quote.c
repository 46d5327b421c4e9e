#include "util/quote.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <unistr.h>

#include "util/container.h"
#include "util/utf8.h"

#define PRINT_MAX 4096 /* bytes of a printed line before quoting */

/* Characters that control a terminal, or that can disguise a line. */
static bool is_hidden(uint32_t rune)
{
	static const struct {
		uint32_t first, last;
	} hidden[] = {
		{ 0, 0x1f },        /* C0 */
		{ 0x7f, 0x9f },     /* DEL, C1 */
		{ 0x61c, 0x61c },   /* text direction */
		{ 0x200e, 0x200f }, /* text direction */
		{ 0x2028, 0x202e }, /* line and paragraph separators, text direction */
		{ 0x2066, 0x2069 }, /* text direction */
		{ 0xfeff, 0xfeff }, /* byte-order mark */
		{ 0xfff9, 0xfffb }, /* annotations */
		{ 0xfffe, 0xffff }, /* noncharacters, which XML rejects */
	};

	for (size_t i = 0; i < ARRAY_LEN(hidden); i++)
		if (rune >= hidden[i].first && rune <= hidden[i].last)
			return true;
	return false;
}

static size_t escape(uint32_t rune, bool is_rune, char out[QUOTE_MAX + 1])
{
	static const char *const names[] = { ['\n'] = "\\n", ['\t'] = "\\t", ['\r'] = "\\r" };

	if (rune < ARRAY_LEN(names) && names[rune])
		return (size_t)snprintf(out, QUOTE_MAX + 1, "%s", names[rune]);
	return (size_t)snprintf(out, QUOTE_MAX + 1, is_rune && rune >= 0x7f ? "\\u%04x" : "\\x%02x",
				(unsigned)rune);
}

/* The next character in quoted form; @taken: its length in the text. */
static size_t quote_next(const uint8_t *data, size_t n, size_t *taken, char out[QUOTE_MAX + 1])
{
	ucs4_t rune;
	int len = u8_mbtoucr(&rune, data, n);

	*taken = len > 0 ? (size_t)len : 1;
	if (len < 0 || is_hidden(rune))
		return escape(len < 0 ? data[0] : rune, len > 0, out);
	memcpy(out, data, *taken);
	return *taken;
}

size_t quote_line(const void *data, size_t n, char *out, size_t cap)
{
	const uint8_t *at = data;
	char shown[QUOTE_MAX + 1];
	size_t have = 0, taken;

	for (; n > 0; at += taken, n -= taken) {
		size_t len = quote_next(at, n, &taken, shown);

		if (have + len >= cap)
			break;
		memcpy(out + have, shown, len);
		have += len;
	}
	out[have] = '\0';
	return have;
}

int quote_append(struct buf *out, const char *text)
{
	char shown[QUOTE_MAX + 1];
	size_t n = strlen(text), taken;
	int r = 0;

	for (; r == 0 && n > 0; text += taken, n -= taken) {
		size_t len = quote_next((const uint8_t *)text, n, &taken, shown);

		r = buf_append(out, shown, len);
	}
	return r;
}

/* Length of the text without an incomplete character at its end. */
static size_t whole_len(const char *text, size_t n)
{
	const uint8_t *bytes = (const uint8_t *)text;

	for (size_t i = n; i > 0 && n - i < UTF8_MAX; i--)
		if (bytes[i - 1] >= 0xc0)
			return utf8_len(bytes + i - 1, n - i + 1) ? n : i - 1;
	return n;
}

size_t quote_format(char *out, size_t cap, const char *fmt, va_list ap)
{
	char raw[PRINT_MAX];
	int n = vsnprintf(raw, sizeof(raw), fmt, ap);

	if (n < 0)
		n = 0;
	return quote_line(
	    raw, (size_t)n < sizeof(raw) ? (size_t)n : whole_len(raw, sizeof(raw) - 1), out, cap);
}

void quote_print(FILE *file, const char *fmt, ...)
{
	char line[2 * PRINT_MAX];
	va_list ap;

	va_start(ap, fmt);
	quote_format(line, sizeof(line), fmt, ap);
	va_end(ap);
	fprintf(file, "%s\n", line);
}

static bool is_plain(const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
				    "_-./:@%+,=";

	return *text && text[strspn(text, plain)] == '\0';
}

static bool is_shown_as_it_is(const char *text)
{
	char shown[QUOTE_MAX + 1];
	size_t n = strlen(text), taken;

	for (; n > 0; text += taken, n -= taken) {
		size_t len = quote_next((const uint8_t *)text, n, &taken, shown);

		if (len != taken || memcmp(shown, text, len) != 0)
			return false;
	}
	return true;
}

/* 'it'\''s' */
static int quote_simple(struct buf *buf, const char *text)
{
	int r = buf_byte(buf, '\'');

	for (; r == 0 && *text; text++)
		r = *text == '\'' ? buf_str(buf, "'\\''") : buf_byte(buf, (uint8_t)*text);
	return r < 0 ? r : buf_byte(buf, '\'');
}

/* $'...': everything but printable ASCII becomes an octal escape. */
static int with_escapes(struct buf *buf, const char *text)
{
	int r = buf_str(buf, "$'");

	for (; r == 0 && *text; text++)
		r = *text > ' ' && *text < 0x7f && *text != '\'' && *text != '\\'
			? buf_byte(buf, (uint8_t)*text)
			: buf_printf(buf, "\\%03o", (unsigned char)*text);
	return r < 0 ? r : buf_byte(buf, '\'');
}

const char *quote_shell(const char *text, char *out, size_t cap)
{
	struct buf buf = BUF_INIT(cap - 1);
	int r;

	if (is_plain(text))
		r = buf_str(&buf, text);
	else
		r = is_shown_as_it_is(text) ? quote_simple(&buf, text) : with_escapes(&buf, text);
	if (r == 0)
		memcpy(out, buf.data, buf.len);
	out[r == 0 ? buf.len : 0] = '\0';
	if (r < 0)
		snprintf(out, cap, "...");
	buf_deinit(&buf);
	return out;
}
