/*
 * Folds UTF-8 text for searching and sorting, so that letter case or accents make no difference.
 * Pure functions.
 */
#pragma once

#include <stddef.h>

#include "util/buf.h"

/* Appends the text case-folded and without accents, so that "Österreich" becomes "osterreich".
 * Returns 0 or -errno. */
int fold_text(struct buf *out, const char *text, size_t n);

/* Appends the text case-folded, and keeps its accents. Returns 0 or -errno. */
int fold_case(struct buf *out, const char *text, size_t n);
