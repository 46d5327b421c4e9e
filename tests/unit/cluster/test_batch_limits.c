/* A batch at its limits, which are those of the manual: a million changes, 512 MiB of text. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/import/batch.h"
#include "util/spool.h"

#define PIECE (64u << 10)
#define LINE_BYTES 75 /* length of the lines below, with the newline */

/* ---- the text: not stored if only its length matters ---- */

static bool drop_bytes;

int __real_spool_append(struct spool *s, const void *data, size_t n);
int __wrap_spool_append(struct spool *s, const void *data, size_t n);

int __wrap_spool_append(struct spool *s, const void *data, size_t n)
{
	if (!drop_bytes)
		return __real_spool_append(s, data, n);
	s->len += n;
	return 0;
}

static int setup(void **state)
{
	drop_bytes = false;
	*state = batch_new(".");
	return *state ? 0 : -1;
}

static int teardown(void **state)
{
	batch_free(*state);
	return 0;
}

/* ---- a million changes ---- */

/* Unpins raw blocks whose digests contain their number. */
static void numbered_line(unsigned i, char out[LINE_BYTES + 1])
{
	assert_int_equal(LINE_BYTES, snprintf(out, LINE_BYTES + 1, "-f01551220%056x%08x\n", 7u, i));
}

static int feed_numbered(struct batch *b, unsigned from, unsigned to, struct err *e)
{
	static char text[1000 * LINE_BYTES + 1];
	int r = 0;

	while (r == 0 && from < to) {
		size_t n = 0;

		for (; n + LINE_BYTES < sizeof(text) && from < to; n += LINE_BYTES)
			numbered_line(from++, text + n);
		r = batch_feed(b, text, n, e);
	}
	return r;
}

TEST_WITH(a_million_changes_are_taken_and_one_more_is_refused_with_its_line, setup, teardown)
{
	struct err e = { 0 };

	if (feed_numbered(*state, 0, BATCH_CHANGES_MAX, &e) < 0)
		fail_msg("%s", e.msg);
	/* The same change counts once, however often it is said. */
	if (feed_numbered(*state, BATCH_CHANGES_MAX - 1, BATCH_CHANGES_MAX, &e) < 0)
		fail_msg("%s", e.msg);
	assert_int_equal(BATCH_CHANGES_MAX, batch_changes(*state));
	assert_int_equal(-EFBIG,
			 feed_numbered(*state, BATCH_CHANGES_MAX, BATCH_CHANGES_MAX + 1, &e));
	assert_string_equal("line 1000002: too many changes: the limit of a batch is 1000000; "
			    "split it into several batches",
			    e.msg);
}

/* ---- 512 MiB ---- */

TEST_WITH(as_many_bytes_as_fit_are_kept_and_one_more_is_refused, setup, teardown)
{
	char *text = malloc(PIECE); /* a comment of the largest allowed size */
	struct err e = { 0 };

	assert_non_null(text);
	memset(text, '#', PIECE);
	text[PIECE - 1] = '\n';
	drop_bytes = true;
	for (uint64_t at = 0; at < BATCH_BYTES_MAX; at += PIECE)
		assert_int_equal(0, batch_feed(*state, text, PIECE, NULL));
	free(text);
	assert_int_equal(0, batch_changes(*state));
	assert_int_equal(-EFBIG, batch_feed(*state, "\n", 1, &e));
	assert_string_equal(
	    "the batch is too large: the limit is 512 MiB; split it into several batches", e.msg);
}
