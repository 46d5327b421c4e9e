/*
 * Converts text files, in the various encodings that editors write, to the one form that all
 * parsers of this program read: UTF-8 without a byte-order mark (BOM), with lines that end in LF.
 *
 * Accepts UTF-8 and both byte orders of UTF-16, with or without a BOM, and CR LF, CR or LF as line
 * ends. UTF-16 without a BOM is recognised by the zero byte in its first character.
 *
 * Invalid bytes are never replaced. They cause -EINVAL with the message "line L, column C: reason".
 * For a compressed file, the message ends with the command that decompresses it.
 *
 * One thread at a time may use a struct plain_text. Any thread may call plain_text_decode.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

/* Decodes the @n bytes of a whole file, and appends the text to @out. Returns 0, -EINVAL for
 * invalid text, -ENOMEM, or -EFBIG at the size limit of @out. Appends nothing on failure. */
int plain_text_decode(const void *data, size_t n, struct buf *out, struct err *e);

/* ---- decoding a file that arrives in pieces ---- */

enum plain_encoding {
	PLAIN_UNDECIDED, /* too few bytes have arrived to detect the encoding */
	PLAIN_UTF8,
	PLAIN_UTF16_LE,
	PLAIN_UTF16_BE,
};

#define PLAIN_HELD_MAX 16 /* this many bytes always suffice to detect the encoding */

/* A position in a file, for messages. Lines and columns start at 1; columns count characters. */
struct text_pos {
	uint64_t line, column;
};

/* Advances @pos over the @n bytes of UTF-8 text at @text. */
void text_pos_advance(struct text_pos *pos, const char *text, size_t n);

/* A streaming decoder for one text file. */
struct plain_text {
	/* read-only for callers */
	struct text_pos pos; /* position of the next character */
	enum plain_encoding encoding;
	/* Input that is not decoded yet: an incomplete character, or the first bytes of a file
	 * whose encoding is still unknown. */
	struct buf rest;

	/* private */
	bool after_cr; /* the last character was CR, so an LF that follows is dropped */
	/* Scratch buffers: @joined holds @rest followed by the new input, and @out the converted
	 * text. */
	struct buf joined, out;
	struct err failed; /* the first error, which all later calls return again */
};

/* Initialises a decoder for the start of a file. */
void plain_text_init(struct plain_text *decoder);

/* Frees the buffers of a decoder. */
void plain_text_deinit(struct plain_text *decoder);

/*
 * Decodes the next @n bytes of the file. Sets *@ret and *@ret_n to the decoded text, which is valid
 * until the next call, and points into @data if no conversion was needed.
 *
 * Returns 0, -EINVAL or -ENOMEM. A call that fails still sets *@ret and *@ret_n, to the text that
 * it decoded before the error. The caller thus receives all text up to an invalid byte, no matter
 * how the file was split into pieces. After a failure, all later calls return the same error.
 */
int plain_text_feed(struct plain_text *decoder, const void *data, size_t n, const char **ret,
		    size_t *ret_n, struct err *e);

/*
 * Ends the file, and sets *@ret and *@ret_n to the text that the decoder has held back. There is
 * such text, for example, if the encoding of a very short file was still undecided. Returns 0,
 * -EINVAL if the last character is incomplete, or another error of plain_text_feed.
 */
int plain_text_finish(struct plain_text *decoder, const char **ret, size_t *ret_n, struct err *e);
