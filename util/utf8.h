/*
 * UTF-8 with Go's rules: no overlong forms, no surrogates, nothing above U+10FFFF. Pure functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define UTF8_MAX 4 /* bytes of the longest encoded character */

/* Returns the length in bytes of the character at @data, or 0 if it is invalid or incomplete. @n,
 * the number of available bytes, must be at least 1. */
size_t utf8_len(const uint8_t *data, size_t n);

/* Returns whether all @n bytes at @data are valid UTF-8. */
bool utf8_valid(const void *data, size_t n);

/* Returns the length in bytes of the longest prefix that is valid UTF-8. */
size_t utf8_span(const void *data, size_t n);

/* Returns whether the @n bytes at @data are an incomplete character that more bytes could complete.
 * @n must be at least 1. */
bool utf8_is_start(const uint8_t *data, size_t n);

/*
 * Copies the text to @out, and replaces each invalid byte by U+FFFD. Stops before a character that
 * does not fit into @cap bytes, and adds no terminating zero. Returns the length of the copy. If
 * @out is NULL, only computes that length, which @cap still limits.
 */
size_t utf8_clean(const void *data, size_t n, char *out, size_t cap);

/*
 * Returns the length to which the @n bytes at @data must be cut to fit into @max bytes without
 * splitting a character. Returns @n if they fit already.
 */
size_t utf8_cut(const void *data, size_t n, size_t max);

/* Encodes @rune, which must be a valid code point. Returns the number of bytes written. */
size_t utf8_put(char out[UTF8_MAX], uint32_t rune);
