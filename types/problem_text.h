/*
 * Renders problems (problem.h) with the templates of their kinds (problem_kinds.h). A fact is never
 * read as a template. docs/problems.md describes the JSON.
 *
 * Any thread may call the functions. Those that append to @out return 0, the status of an
 * incomplete list, or an error of @out.
 */
#pragma once

#include "types/problem.h"
#include "util/buf.h"
#include "util/err.h"

/* Appends the text of health/problems: one escaped line for each problem. */
int problems_write_lines(const struct problems *problems, struct buf *out);

/* Appends the array of health/problems.json, without white space. */
int problems_write_json(const struct problems *problems, struct buf *out);

/* Appends the same array with the words for the web page. Each "text" and "harm" is then an array
 * of parts, so that the page can format values without searching for them. A part is a string with
 * words of pinfs, or an object with one of the keys "number", "time", "text", "error" and "code".
 */
int problems_write_page(const struct problems *problems, struct buf *out);

/* Sets @e to @code and the line of the first problem, for a request that fails because of it.
 * Returns @code. */
int problems_explain(const struct problems *problems, int code, struct err *e);
