/*
 * Writes JSON with exactly the bytes that Go's encoder writes, for output whose exact bytes matter,
 * such as an exported pinset, the JSON form of a pin, and event logs. For other JSON, pinfs uses
 * the library jansson. Pure functions.
 *
 * Functions that append to a struct buf return 0, -ENOMEM or -EFBIG. The json_put functions write
 * to memory that the caller has reserved, and add no terminating zero.
 */
#pragma once

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

/* Appends the @n bytes at @text as a quoted JSON string. Uses the escapes \" \\ \n \r \t \b \f, and
 * \uXXXX for other control characters, <, >, &, U+2028 and U+2029. Each byte that is invalid UTF-8
 * becomes U+FFFD. */
int json_write_string(struct buf *out, const char *text, size_t n);

/* Appends "key":"value". The @n bytes of @value are escaped, but @key is not. */
int json_write_member(struct buf *out, const char *key, const char *value, size_t n);

/* Appends @value as a decimal number. */
int json_write_uint(struct buf *out, uint64_t value);

/*
 * Appends the template @fmt, and replaces these placeholders by the arguments:
 * - %s (const char *): a string, which is quoted and escaped
 * - %t (const char *, size_t): a string with its length, which is quoted and escaped
 * - %r (const char *): raw text, which is copied unchanged
 * - %u (unsigned): a decimal number.
 */
int json_print(struct buf *out, const char *fmt, ...);

/* Appends a template like json_print, with the arguments in a va_list. */
int json_vprint(struct buf *out, const char *fmt, va_list ap);

#define JSON_INDENT_WIDTH 4 /* spaces per level of indentation */

/*
 * Appends the @n bytes at @json with indentation and one value per line. An empty array or object
 * stays on one line. @json must be valid JSON, with no white space outside its strings.
 */
int json_write_indented(struct buf *out, const char *json, size_t n);

/* Lookup table by byte: true for the ASCII characters that need no escape in a JSON string. */
extern const bool json_plain[256];

/* The most bytes that json_put_string writes for an input of @n bytes. */
#define JSON_STRING_MAX(n) (6 * (n) + 2)
#define JSON_NUMBER_MAX 20 /* characters of the longest 64-bit integer, with its sign */

/* Writes a quoted and escaped string to @to, which has room for JSON_STRING_MAX(@n) bytes. Returns
 * the end of the output. */
char *json_put_string(char *to, const char *text, size_t n);

/* Writes @value in decimal to @to, which has room for JSON_NUMBER_MAX bytes. Returns the end of the
 * output. */
char *json_put_int(char *to, int64_t value);

/* Writes @value in decimal to @to, which has room for JSON_NUMBER_MAX bytes. Returns the end of the
 * output. */
char *json_put_uint(char *to, uint64_t value);
