/*
 * A JSON tokenizer with the rules of Go's decoder. The syntax is strict RFC 8259, and:
 * - In strings, invalid UTF-8 and lone surrogates become U+FFFD, and \u0000 is allowed.
 * - Duplicate keys and numbers of any size are allowed. The caller gets each key and number as it
 *   is written, and can find its position in the text.
 *
 * The library jansson rejects or hides these cases, so this tokenizer reads the documents from
 * users and other peers. All other JSON uses jansson.
 *
 * The functions neither allocate nor recurse. One thread at a time may use a struct scan.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

#define SCAN_DEPTH_MAX 512 /* maximum nesting of arrays and objects */

enum scan_kind {
	SCAN_END, /* the text ends, or the next character cannot start a value */
	SCAN_NULL,
	SCAN_BOOL,
	SCAN_NUMBER,
	SCAN_STRING,
	SCAN_ARRAY,
	SCAN_OBJECT,
};

/* A cursor in a JSON text. The caller owns the text, and initialises all fields. */
struct scan {
	const char *text;
	size_t n, at;          /* length of @text, and offset of the next byte to read */
	uint64_t line, column; /* where @text begins in its file, counted from 1; for messages */
	struct err *e;         /* receives the message of each failure; may be NULL */
};

/* A number or string, as a slice of the scanned text. A string excludes its quotes, and still
 * contains its escape sequences. */
struct scan_token {
	const char *p;
	size_t n;
	bool plain; /* true if the token has neither escapes nor invalid UTF-8 */
};

/* Reports an error at the byte offset @at of the text, and returns @code. Sets @scan->e to the
 * message "line L, column C: REASON", where REASON is formatted from @fmt. */
int scan_fail(const struct scan *scan, int code, size_t at, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Skips white space and returns the kind of the next value. */
enum scan_kind scan_peek(struct scan *scan);

/* Skips white space and returns the offset of the next value, for use with scan_fail. */
size_t scan_value_at(struct scan *scan);

/* Consumes the literal null. Returns 0, or -EINVAL if the next value is not null. */
int scan_null(struct scan *scan);

/* Consumes a number, and stores its text in @ret. Returns 0, or -EINVAL if no valid number
 * follows. */
int scan_number(struct scan *scan, struct scan_token *ret);

/* Consumes a string, and stores its text in @ret. Returns 0, or -EINVAL if no valid string
 * follows. */
int scan_string(struct scan *scan, struct scan_token *ret);

/* Skips one value of any kind, with all that it contains. Returns 0, or -EINVAL for invalid
 * syntax. */
int scan_skip(struct scan *scan);

/* Returns 0 if only white space is left in the text, and otherwise -EINVAL. */
int scan_finish(struct scan *scan);

/* Advances to the next member of an object. Make the first call at the opening brace, with *@first
 * true. Returns 1 with the key in @ret_key and the cursor at the value, which the caller must
 * consume. Returns 0 after the last member, or -EINVAL. */
int scan_member(struct scan *scan, bool *first, struct scan_token *ret_key);

/* Advances to the next element of an array. Make the first call at the opening bracket, with
 * *@first true. Returns 1 with the cursor at the element, which the caller must consume. Returns 0
 * after the last element, or -EINVAL. */
int scan_element(struct scan *scan, bool *first);

/*
 * Returns whether the string @token contains an unpaired surrogate escape, such as \ud83d alone.
 * Such an escape remains when a program truncates UTF-16 text in the middle of a character.
 */
bool scan_is_cut(const struct scan_token *token);

/* Unescapes a string token into @out, which needs room for up to 3 * @token->n bytes. Returns the
 * length, and adds no terminating zero. */
size_t scan_unquote(const struct scan_token *token, char *out);
