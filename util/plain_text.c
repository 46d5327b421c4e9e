#include "util/plain_text.h"

#include <errno.h>
#include <string.h>
#include <unistr.h>

#include "util/container.h"
#include "util/program.h"
#include "util/utf8.h"

/* ---- detecting the encoding ---- */

struct signature {
	const char *bytes;
	uint8_t n;
	enum plain_encoding encoding; /* PLAIN_UNDECIDED rejects the file with @reason */
	const char *reason;
	const char *command; /* prints a rejected file as plain text; may be NULL */
	enum err_remedy remedy;
};

#define WEB_PAGE "a web page: save the table in it as CSV"

/* If one signature is a prefix of another, the longer one comes first. */
static const struct signature signatures[] = {
	{ "\xef\xbb\xbf", 3, PLAIN_UTF8, NULL, NULL },
	{ "\xff\xfe\0\0", 4, PLAIN_UNDECIDED, "UTF-32 text: convert it", "iconv -t UTF-8 FILE",
	  ERR_SAVE_AS_UTF8 },
	{ "\0\0\xfe\xff", 4, PLAIN_UNDECIDED, "UTF-32 text: convert it", "iconv -t UTF-8 FILE",
	  ERR_SAVE_AS_UTF8 },
	{ "\xff\xfe", 2, PLAIN_UTF16_LE, NULL, NULL },
	{ "\xfe\xff", 2, PLAIN_UTF16_BE, NULL, NULL },
	{ "\x1f\x8b", 2, PLAIN_UNDECIDED, "gzip data: decompress it first", "gzip -dc FILE",
	  ERR_UNPACK },
	{ "\x28\xb5\x2f\xfd", 4, PLAIN_UNDECIDED, "zstd data: decompress it first", "zstd -dc FILE",
	  ERR_UNPACK },
	{ "\xfd"
	  "7zXZ\0",
	  6, PLAIN_UNDECIDED, "xz data: decompress it first", "xz -dc FILE", ERR_UNPACK },
	{ "BZh91AY&SY", 10, PLAIN_UNDECIDED, "bzip2 data: decompress it first", "bzip2 -dc FILE",
	  ERR_UNPACK },
	{ "\x04\x22\x4d\x18", 4, PLAIN_UNDECIDED, "lz4 data: decompress it first", "lz4 -dc FILE",
	  ERR_UNPACK },
	{ "PK\x03\x04", 4, PLAIN_UNDECIDED,
	  "a ZIP archive: unpack it first, or save the spreadsheet as CSV", NULL },
	{ "<!DOCTYPE", 9, PLAIN_UNDECIDED, WEB_PAGE, NULL },
	{ "<!doctype", 9, PLAIN_UNDECIDED, WEB_PAGE, NULL },
	{ "<html", 5, PLAIN_UNDECIDED, WEB_PAGE, NULL },
};

/* Rejects a CAR file, which begins with the length of its header as a varint, and then that header
 * in CBOR. Returns whether the bytes are such a beginning, or further ones can make them one. */
static bool detect_car(struct plain_text *decoder, const uint8_t *data, size_t n, bool last)
{
	static const char *const headers[] = { "\xa2\x65roots", "\xa2\x67version",
					       "\xa1\x67version" };
	const size_t at = n > 0 && data[0] >= 0x80 ? 2 : 1;

	if (n < at || data[at - 1] == 0 || data[at - 1] >= 0x80)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
		const size_t length = strlen(headers[i]), known = n - at < length ? n - at : length;

		if (memcmp(data + at, headers[i], known) != 0)
			continue;
		if (known < length)
			return !last;
		err_set(
		    &decoder->failed, -EINVAL,
		    "this is a CAR file, not text. If it belongs to an archive, run `echo FOLDER "
		    "> archive/restore` in the mount, with the absolute path of that archive. "
		    "Otherwise run `ipfs dag import FILE`, and pin the CID that it prints");
		return true;
	}
	return false;
}

/* Detects the encoding from the first bytes, and returns the length of the byte-order mark. The
 * encoding stays undecided if the file is rejected, or if more bytes are needed and @last is
 * false. */
static size_t detect_encoding(struct plain_text *decoder, const uint8_t *data, size_t n, bool last)
{
	for (size_t i = 0; i < ARRAY_LEN(signatures); i++) {
		const struct signature *signature = &signatures[i];

		if (memcmp(data, signature->bytes, n < signature->n ? n : signature->n) != 0 ||
		    (n < signature->n && last))
			continue;
		if (n >= signature->n && signature->command)
			err_set_cause(&decoder->failed, -EINVAL, ERR_CONVERTIBLE, "%s: %s",
				      signature->reason, signature->command);
		else if (n >= signature->n && signature->reason)
			err_set(&decoder->failed, -EINVAL, "%s", signature->reason);
		else if (n >= signature->n)
			decoder->encoding = signature->encoding;
		if (decoder->failed.code < 0)
			err_suggest(&decoder->failed, signature->remedy, 0);
		return decoder->encoding == PLAIN_UNDECIDED ? 0 : signature->n;
	}
	if ((n < 2 && !last) || detect_car(decoder, data, n, last))
		return 0;
	/* Every format we read begins with an ASCII character, which UTF-16 writes with a zero
	 * byte. Text in UTF-8 contains none. */
	if (n < 2 || (data[0] == 0) == (data[1] == 0))
		decoder->encoding = PLAIN_UTF8;
	else
		decoder->encoding = data[0] ? PLAIN_UTF16_LE : PLAIN_UTF16_BE;
	return 0;
}

/* ---- decoding ---- */

static void append(struct plain_text *decoder, struct buf *to, const void *data, size_t n)
{
	int r = buf_append(to, data, n);

	if (r < 0)
		err_sys(&decoder->failed, r, "decoding text");
}

/* Appends valid UTF-8, with all line ends converted to LF. */
static void put_text(struct plain_text *decoder, const char *text, size_t n)
{
	int r = buf_reserve(&decoder->out, n);
	char last = decoder->after_cr ? '\r' : '\0';
	uint8_t *out = decoder->out.data;
	size_t len = decoder->out.len;

	if (r < 0)
		err_sys(&decoder->failed, r, "decoding text");
	for (size_t i = 0; r == 0 && i < n; last = text[i++])
		if (text[i] != '\n' || last != '\r')
			out[len++] = (uint8_t)(text[i] == '\r' ? '\n' : text[i]);
	decoder->after_cr = last == '\r';
	decoder->out.len = len;
}

static void reject_byte(struct plain_text *decoder, uint8_t byte)
{
	err_set(&decoder->failed, -EINVAL,
		"byte 0x%02x is not UTF-8: save the file as UTF-8, or convert it with iconv", byte);
	err_suggest(&decoder->failed, ERR_SAVE_AS_UTF8, 0);
}

/* Rejects the file as binary, because text never contains a zero byte. */
static void reject_binary(struct plain_text *decoder)
{
	err_set(&decoder->failed, -EINVAL,
		"binary data, or UTF-16 after UTF-8 (>> of PowerShell). For the folder of a "
		"stopped peer, or its unpacked archive: %s --export FOLDER",
		program_command());
	err_suggest(&decoder->failed, ERR_CHOOSE_TEXT, 0);
}

/* Returns the length of the complete characters at @data. */
static size_t span_utf8(struct plain_text *decoder, const uint8_t *data, size_t n)
{
	const uint8_t *zero = memchr(data, 0, n);
	size_t len = utf8_span(data, zero ? (size_t)(zero - data) : n);

	if (len < n && data + len == zero)
		reject_binary(decoder);
	else if (len < n && !utf8_is_start(data + len, n - len))
		reject_byte(decoder, data[len]);
	return len;
}

/* Decodes the complete characters at @data, and returns their length. */
static size_t decode_utf16(struct plain_text *decoder, const uint8_t *data, size_t n)
{
	bool little = decoder->encoding == PLAIN_UTF16_LE;
	size_t at = 0;

	while (n - at >= 2) {
		uint16_t units[2] = { 0 };
		size_t count = n - at >= 4 ? 2 : 1;
		char text[UTF8_MAX];
		ucs4_t rune;
		int len;

		for (size_t i = 0; i < count; i++)
			units[i] =
			    (uint16_t)(data[at + 2 * i + little] << 8 | data[at + 2 * i + !little]);
		len = u16_mbtoucr(&rune, units, count);
		if (len == -1)
			err_set(&decoder->failed, -EINVAL,
				"invalid UTF-16 (half a surrogate pair): the file is damaged");
		else if (len > 0 && rune == 0)
			reject_binary(decoder);
		/* Stop at an error, or at an incomplete surrogate pair. */
		if (len < 0 || decoder->failed.code < 0)
			break;
		put_text(decoder, text, utf8_put(text, rune));
		at += 2 * (size_t)len;
	}
	return at;
}

void text_pos_advance(struct text_pos *pos, const char *text, size_t n)
{
	const char *newline;

	while (n > 0 && (newline = memchr(text, '\n', n))) {
		pos->line++;
		pos->column = 1;
		n -= (size_t)(newline + 1 - text);
		text = newline + 1;
	}
	for (size_t i = 0; i < n; i++)
		pos->column += ((uint8_t)text[i] & 0xc0) != 0x80;
}

/* ---- text in pieces ---- */

/* Checks for an incomplete character at the end of the file. */
static void check_end(struct plain_text *decoder)
{
	/* A tool without UTF-16 support has appended a single-byte newline. */
	if (decoder->encoding != PLAIN_UTF8 && decoder->rest.len == 1 &&
	    *decoder->rest.data == '\n')
		put_text(decoder, "\n", 1);
	else if (decoder->encoding == PLAIN_UTF8 && decoder->rest.len > 0)
		reject_byte(decoder, *decoder->rest.data);
	else if (decoder->rest.len > 0)
		err_set(
		    &decoder->failed, -EINVAL,
		    "incomplete character at the end of the UTF-16 text: the file is truncated");
}

/* Decodes the bytes left over from earlier pieces, followed by the @n bytes at @data. Keeps for the
 * next call an incomplete character, or the start of a file whose encoding is still unknown. */
static int decode(struct plain_text *decoder, const uint8_t *data, size_t n, bool last,
		  const char **ret, size_t *ret_n, struct err *e)
{
	struct buf joined = decoder->rest;
	size_t len = 0;

	*ret = "";
	*ret_n = 0;
	if (decoder->failed.code < 0)
		return err_copy(e, decoder->failed.code, &decoder->failed);
	buf_reset(&decoder->out);
	buf_reset(&decoder->joined);
	if (joined.len > 0) {
		decoder->rest = decoder->joined;
		decoder->joined = joined;
		append(decoder, &decoder->joined, data, n);
		data = decoder->joined.data;
		n = decoder->joined.len;
	}
	data = n > 0 ? data : (const uint8_t *)"";
	if (decoder->encoding == PLAIN_UNDECIDED)
		len = detect_encoding(decoder, data, n, last);
	data += len;
	n -= len;
	if (decoder->encoding == PLAIN_UNDECIDED)
		len = 0;
	else if (decoder->encoding == PLAIN_UTF8)
		len = span_utf8(decoder, data, n);
	else
		len = decode_utf16(decoder, data, n);
	append(decoder, &decoder->rest, data + len, n - len);
	if (decoder->encoding == PLAIN_UTF8 && (decoder->after_cr || memchr(data, '\r', len)))
		put_text(decoder, (const char *)data, len);
	else if (decoder->encoding == PLAIN_UTF8) /* UTF-8 needs no copy */
		*ret = (const char *)data, *ret_n = len;
	if (last && decoder->failed.code == 0)
		check_end(decoder);
	if (decoder->out.len > 0)
		*ret = (const char *)decoder->out.data, *ret_n = decoder->out.len;
	text_pos_advance(&decoder->pos, *ret, *ret_n);
	if (decoder->failed.code < 0 && decoder->encoding != PLAIN_UNDECIDED)
		err_wrap(&decoder->failed, 0, "line %llu, column %llu",
			 (unsigned long long)decoder->pos.line,
			 (unsigned long long)decoder->pos.column);
	return decoder->failed.code < 0 ? err_copy(e, decoder->failed.code, &decoder->failed) : 0;
}

void plain_text_init(struct plain_text *decoder)
{
	*decoder = (struct plain_text){ .pos = { 1, 1 } };
}

void plain_text_deinit(struct plain_text *decoder)
{
	buf_deinit(&decoder->out);
	buf_deinit(&decoder->joined);
	buf_deinit(&decoder->rest);
}

int plain_text_feed(struct plain_text *decoder, const void *data, size_t n, const char **ret,
		    size_t *ret_n, struct err *e)
{
	return decode(decoder, data, n, false, ret, ret_n, e);
}

int plain_text_finish(struct plain_text *decoder, const char **ret, size_t *ret_n, struct err *e)
{
	return decode(decoder, NULL, 0, true, ret, ret_n, e);
}

/* ---- whole files ---- */

int plain_text_decode(const void *data, size_t n, struct buf *out, struct err *e)
{
	struct plain_text decoder;
	const char *text;
	size_t len;
	int r, append = 0;

	plain_text_init(&decoder);
	r = decode(&decoder, data, n, true, &text, &len, e);
	if (r == 0)
		append = buf_append(out, text, len);
	plain_text_deinit(&decoder);
	return append < 0 ? err_sys(e, append, "decoding text") : r;
}
