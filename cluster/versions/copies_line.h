/* Parses the lines that users write to status/copies. Pure functions. Part of cluster/cluster.h. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/name.h"
#include "util/buf.h"
#include "util/err.h"

#define COPIES_ALL (-1)
#define COPIES_LINES_MAX 256

struct copies_line {
	int32_t copies;                 /* This is at least 1, or COPIES_ALL. */
	char name[NAME_FOLDER_MAX + 1]; /* It is a name in files/, or empty for the default. */
	bool is_unstored;               /* The caller sets this if the name has unstored changes. */
};

/* Appends a struct copies_line for each line that is not empty. Of several lines for one name, only
 * the last one is kept. -EACCES: the text has a line as the file prints it. -EINVAL, -EFBIG. */
int copies_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e);
