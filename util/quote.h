/*
 * Escapes untrusted text (names, keys, addresses, paths, errors of other services), which could
 * otherwise forge lines of output or send control sequences to a terminal.
 *
 * Code that composes a message need not escape its parts, because the code that outputs the message
 * escapes the whole line. That is done by log_write, by quote_print, and by the code that renders
 * the mount's files "why" and "health/problems". Text in JSON output uses the escapes of JSON
 * instead. Any thread may call these functions.
 */
#pragma once

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include "util/buf.h"

/* An upper bound on the length of one escaped character, in bytes. */
#define QUOTE_MAX 10

/* Escapes the @n bytes at @data into one zero-terminated line in @out, and returns its length.
 * Control characters (C0 and C1), line separators, characters that change the text direction, and
 * invalid UTF-8 become \n, \t, \r, \xNN or \uNNNN. Printable UTF-8 and backslashes are unchanged,
 * so text that is escaped already does not change again. Text that does not fit into @cap bytes (at
 * least 1) is truncated between characters. */
size_t quote_line(const void *data, size_t n, char *out, size_t cap);

/* Appends @text to @out, escaped as by quote_line. Returns 0, -ENOMEM or -EFBIG. */
int quote_append(struct buf *out, const char *text);

/* Formats a text like vsnprintf, and escapes it into @out like quote_line. Returns its length. */
size_t quote_format(char *out, size_t cap, const char *fmt, va_list ap)
    __attribute__((format(printf, 3, 0)));

/* Prints one formatted and escaped line, with a newline. The pinfs commands print their messages
 * with it. */
void quote_print(FILE *file, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Buffer size for quote_shell, chosen so that the result fits into the message of a struct err. */
#define QUOTE_WORD_MAX 384

/* Quotes @text as one shell word that users can paste from a message, and returns @out. A word
 * without special characters is unchanged; one with control characters uses the $'...' form of
 * bash, zsh and POSIX 2024. A word that does not fit into @cap bytes becomes "...", because a
 * truncated path would name another file. */
const char *quote_shell(const char *text, char *out, size_t cap);
