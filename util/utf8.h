/*
 * UTF-8 with Go's rules: no overlong forms, no surrogates, nothing above U+10FFFF. Pure functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define UTF8_MAX 4 /* bytes of the longest sequence */

/* Length of the character at @p (@n is at least 1); 0: invalid. */
size_t utf8_len(const uint8_t *p, size_t n);
bool utf8_valid(const void *p, size_t n);
/* Length of the valid text at the start of @p. */
size_t utf8_span(const void *p, size_t n);
/* True if the @n (at least 1) bytes at @p are the start of an incomplete character. */
bool utf8_is_start(const uint8_t *p, size_t n);
/* Copies the text, replacing each invalid byte by U+FFFD, and stops before a character that exceeds
 * @cap bytes; returns the length. @out may be NULL to compute the length only. */
size_t utf8_clean(const void *p, size_t n, char *out, size_t cap);
/* Length of the longest start of the text that has at most @max bytes, and ends between characters.
 */
size_t utf8_cut(const void *p, size_t n, size_t max);
/* Writes @rune, which must be valid; returns the number of bytes. */
size_t utf8_put(char out[UTF8_MAX], uint32_t rune);
