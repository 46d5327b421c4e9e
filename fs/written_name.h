/*
 * Reads the name of a folder in files/ that a user has typed or pasted. The function is pure, so
 * any thread may call it.
 */
#pragma once

#include <stddef.h>

#include "util/buf.h"
#include "util/err.h"

/*
 * Appends the zero-terminated names that the line @text can stand for to @ret, the most literal one
 * first. The line may have any encoding of util/plain_text.h, the escapes of util/quote.h, blanks
 * around the name, "files/" before it, and "~versions" or a slash after it.
 *
 * Appends nothing for an empty text or line. Returns 0, -ENOMEM, or -EINVAL for invalid text,
 * several lines, or a path that does not lead directly into files/.
 */
int written_name_read(const void *text, size_t n, struct buf *ret, struct err *e);
