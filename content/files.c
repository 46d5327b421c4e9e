/*
 * The bytes of files. A large file is a tree of blocks, whose leaves have the bytes. While a
 * program reads in order, the blocks that it will read next are asked for; otherwise only those
 * that it reads.
 *
 * Invariant: the work is linear in the number of blocks. A task runs again whenever a block has
 * arrived, so it keeps what it has read, and each run looks at a limited number of further blocks.
 */
#include <errno.h>
#include <stdlib.h>

#include "content/internal.h"

#define AHEAD_MAX ((uint64_t)8 << 20)
/* Read-ahead asks for at most one block in this many bytes, which limits its memory. */
#define AHEAD_STEP_MIN 4096
/* A read that lacks a block also asks for this many of its next ones. */
#define BLOCKS_TOGETHER (2 * CONTENT_REMOTE)
/* The kernel can send two reads in the wrong order. */
#define NEAR ((uint64_t)1 << 20)

int block_get_for_task(void *task, const struct cid *cid, struct unixfs *ret)
{
	return block_get(task, cid, BLOCK_ANYWHERE, ret);
}

void reader_open(struct reader *r, const struct cid *cid, uint64_t size)
{
	if (!cid_equal(&r->cid, cid)) {
		reader_deinit(r);
		cid_copy(&r->cid, cid);
		r->asked = 0;
	}
	r->size = size;
}

void reader_deinit(struct reader *r)
{
	unixfs_cursor_deinit(&r->cursor);
	unixfs_cursor_deinit(&r->ahead);
}

/* Asks for the blocks after @off that a program which reads in order needs next, some MiB at a
 * time. */
static void ask_ahead(struct reader *r, const struct unixfs_file *file, uint64_t off)
{
	uint64_t ahead = r->in_order < AHEAD_MAX ? r->in_order : AHEAD_MAX;
	struct unixfs_span span;

	if (r->asked < off)
		r->asked = off;
	if (ahead == 0 || r->asked >= r->size || r->asked >= off + ahead / 2)
		return;
	while (r->asked < off + ahead && r->asked < r->size) {
		/* The rest of a part that is too large for a block is known when that has come. */
		if (unixfs_cursor_seek(&r->ahead, file, r->asked, &span) < 0 ||
		    span.end - span.from > KUBO_BLOCK_MAX)
			break;
		r->asked =
		    span.end - span.from < AHEAD_STEP_MIN ? span.end + AHEAD_STEP_MIN : span.end;
	}
}

/* Asks for the first blocks of a range. A failure is reported when the read gets there. */
static void ask_together(struct reader *r, const struct unixfs_file *file, uint64_t off,
			 uint64_t end)
{
	struct unixfs_span span;

	for (unsigned i = 0; i < BLOCKS_TOGETHER && off < end; i++, off = span.end)
		if (unixfs_cursor_seek(&r->cursor, file, off, &span) < 0)
			break;
}

/* Appends the bytes of a range up to the first block that is not here, which is then @ret_last. */
static int append_range(struct reader *r, const struct unixfs_file *file, uint64_t off,
			uint64_t end, struct buf *out, struct unixfs_span *ret_last)
{
	int status = 0;

	for (; status == 0 && off < end; off += ret_last->n) {
		status = unixfs_cursor_seek(&r->cursor, file, off, ret_last);
		if (status == 0 && ret_last->n > end - off)
			ret_last->n = (size_t)(end - off);
		if (status == 0)
			status = buf_append(out, ret_last->p, ret_last->n);
	}
	return status;
}

static bool continues(const struct reading *reading, const struct reader *r, uint64_t off, size_t n)
{
	return reading && reading->off == off && reading->n == n &&
	       cid_equal(&reading->cid, &r->cid);
}

/* The task keeps the first @n_done bytes of a range for its next run. */
static int keep_progress(struct content_task *t, const struct reader *r, uint64_t off, size_t n,
			 const uint8_t *done, size_t n_done)
{
	reading_free(t->progress.reading);
	t->progress.reading = calloc(1, sizeof(*t->progress.reading));
	if (!t->progress.reading)
		return -ENOMEM;
	cid_copy(&t->progress.reading->cid, &r->cid);
	t->progress.reading->off = off;
	t->progress.reading->n = n;
	return buf_append(&t->progress.reading->bytes, done, n_done);
}

void reading_free(struct reading *reading)
{
	if (reading)
		buf_deinit(&reading->bytes);
	free(reading);
}

int reader_get(struct content_task *t, struct reader *r, uint64_t off, size_t n, struct buf *out)
{
	const struct unixfs_file file = { &r->cid, r->size, block_get_for_task, t, &t->error };
	const size_t start = out->len;
	struct unixfs_span last = { 0 };
	int status;

	if (off >= r->size)
		return 0;
	if (n > r->size - off)
		n = (size_t)(r->size - off);
	if (off + NEAR < r->next || off > r->next + NEAR)
		r->in_order = r->asked = 0;
	if (continues(t->progress.reading, r, off, n)) {
		struct buf *done = &t->progress.reading->bytes;

		status = append_range(r, &file, off + done->len, off + n, done, &last);
		if (status == 0)
			status = buf_append(out, done->data, done->len);
	} else {
		status = append_range(r, &file, off, off + n, out, &last);
		if (status == CONTENT_WAIT &&
		    keep_progress(t, r, off, n, out->len > start ? out->data + start : NULL,
				  out->len - start) < 0)
			status = -ENOMEM;
	}
	if (status == CONTENT_WAIT && last.end != t->progress.reading->awaited_end) {
		t->progress.reading->awaited_end = last.end;
		ask_together(r, &file, last.end, off + n);
	}
	if (status >= 0)
		ask_ahead(r, &file, off + n);
	if (status == 0) {
		r->in_order += n;
		r->next = off + n;
	}
	return status;
}
