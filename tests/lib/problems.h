/* Lets unit tests look at problems as users see them in health/problems. */
#pragma once

#include <stdio.h>
#include <string.h>

#include "tests/lib/unit.h"
#include "types/problem_text.h"

struct problem_lines {
	char s[16384];
};

/* Returns the lines of @problems, and empties that list. */
static inline struct problem_lines take_lines(struct problems *problems)
{
	struct problem_lines lines;
	struct buf text = BUF_INIT(sizeof(lines.s));

	assert_int_equal(0, problems_write_lines(problems, &text));
	assert_int_equal(0, buf_terminate(&text));
	snprintf(lines.s, sizeof(lines.s), "%s", (const char *)text.data);
	buf_deinit(&text);
	problems_deinit(problems);
	return lines;
}

/* Returns whether the lines of @problems have these @words, and empties that list. */
static inline bool lines_have(struct problems *problems, const char *words)
{
	return strstr(take_lines(problems).s, words) != NULL;
}
