/*
 * Parses the lines that users write to status/copies and status/keep. Each has a word and a name.
 * For example, "2 photos" asks for two copies of files/photos, and "no photos" for none on this
 * peer. The functions are pure, so any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/name.h"
#include "types/versions/choice_set.h"
#include "util/buf.h"
#include "util/err.h"

/* The number of copies that stands for "all": one on every peer. */
#define COPIES_ALL (-1)
/* Maximum number of different names in one write. */
#define COPIES_LINES_MAX 256

/* A parsed line: the number of copies that a folder is to have. */
struct copies_line {
	int32_t copies; /* at least 1, or COPIES_ALL */
	/* A name in files/, or "" if the line sets the default for new folders. */
	char name[NAME_FOLDER_MAX + 1];
	/* The folder has local changes that the cluster has not completely stored yet. Such a
	 * folder may be new, so it is no error if the folder has no pin. The caller sets this field
	 * after parsing. */
	bool is_unstored;
};

/*
 * Appends a struct copies_line to @ret for each non-empty line of @text. If a name is repeated, its
 * last line wins. Returns 0, or:
 * - -EACCES if a line begins with a fraction such as "1/2". Reading status/copies gives such lines
 *   (1 of 2 wanted copies exists), but users cannot write them back.
 * - -EINVAL for another invalid line.
 * - -EFBIG for too many lines.
 * - -ENOMEM.
 */
int copies_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e);

/* Does the same for status/keep, with a struct named_choice for each line. A name between double
 * quotes is a JSON string, and a line that begins with # is a comment. Returns 0, -EINVAL, -EFBIG
 * or -ENOMEM. */
int choice_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e);

/* Appends the UTF-8 @name so that it is safe to print, and choice_lines_parse reads it back.
 * Returns 0 or -errno. */
int choice_lines_spell_name(const char *name, struct buf *out);
