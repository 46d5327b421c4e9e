/*
 * A large file is a tree of blocks, whose leaves have the bytes. Sequential reads cause read-ahead;
 * other reads request only the blocks that they need.
 *
 * Invariant: the work is linear in the number of blocks. A task runs again whenever a block has
 * arrived, so it keeps the bytes that it has read, and each run visits a limited number of further
 * blocks.
 */
#include "content/reader.h"

#include <errno.h>
#include <stdlib.h>

#include "content/blocks.h"
#include "content/internal.h"
#include "content/task.h"

/* The largest read-ahead window, in bytes. */
#define AHEAD_MAX ((uint64_t)8 << 20)
/* Read-ahead requests at most one block per this many bytes, which limits its memory. */
#define AHEAD_STEP_MIN 4096
/* A read that lacks a block also requests up to this many further blocks of its range. */
#define BLOCKS_TOGETHER (2 * REMOTE_REQUESTS_MAX)
/* A read within this many bytes of the previous one counts as sequential, because the kernel can
 * reorder reads. */
#define NEAR ((uint64_t)1 << 20)

void reader_open(struct reader *reader, const struct cid *cid, uint64_t size)
{
	if (!cid_equal(&reader->cid, cid)) {
		reader_deinit(reader);
		cid_copy(&reader->cid, cid);
		reader->requested = 0;
	}
	reader->size = size;
}

void reader_deinit(struct reader *reader)
{
	unixfs_cursor_deinit(&reader->cursor);
	unixfs_cursor_deinit(&reader->ahead);
}

/* Requests the blocks after @off. The window grows with the bytes that were read sequentially, and
 * is refilled when half of it is used. */
static void read_ahead(struct reader *reader, const struct unixfs_file *file, uint64_t off)
{
	uint64_t ahead = reader->in_order < AHEAD_MAX ? reader->in_order : AHEAD_MAX;
	struct unixfs_span span;

	if (reader->requested < off)
		reader->requested = off;
	if (ahead == 0 || reader->requested >= reader->size || reader->requested >= off + ahead / 2)
		return;
	while (reader->requested < off + ahead && reader->requested < reader->size) {
		/* A span that exceeds one block is a subtree, whose leaves are unknown until its
		 * root arrives. */
		if (unixfs_cursor_seek(&reader->ahead, file, reader->requested, &span) < 0 ||
		    span.end - span.from > KUBO_BLOCK_MAX)
			break;
		reader->requested =
		    span.end - span.from < AHEAD_STEP_MIN ? span.end + AHEAD_STEP_MIN : span.end;
	}
}

/* Requests the first blocks of a range. A failure is reported only when the read reaches that
 * block. */
static void request_range(struct reader *reader, const struct unixfs_file *file, uint64_t off,
			  uint64_t end)
{
	struct unixfs_span span;

	for (unsigned i = 0; i < BLOCKS_TOGETHER && off < end; i++, off = span.end)
		if (unixfs_cursor_seek(&reader->cursor, file, off, &span) < 0)
			break;
}

/* Appends the bytes of a range to @out. At the first missing block, returns CONTENT_WAIT with the
 * span of that block in @ret_last. */
static int append_range(struct reader *reader, const struct unixfs_file *file, uint64_t off,
			uint64_t end, struct buf *out, struct unixfs_span *ret_last)
{
	int r = 0;

	for (; r == 0 && off < end; off += ret_last->n) {
		r = unixfs_cursor_seek(&reader->cursor, file, off, ret_last);
		if (r == 0 && ret_last->n > end - off)
			ret_last->n = (size_t)(end - off);
		if (r == 0)
			r = buf_append(out, ret_last->p, ret_last->n);
	}
	return r;
}

/* Returns whether @reading, which may be NULL, is for the same range of the same file. */
static bool continues(const struct partial_read *reading, const struct reader *reader, uint64_t off,
		      size_t n)
{
	return reading && reading->off == off && reading->n == n &&
	       cid_equal(&reading->cid, &reader->cid);
}

/* Saves the first @n_done bytes of a range for the next run of the task. */
static int keep_progress(struct content_task *task, const struct reader *reader, uint64_t off,
			 size_t n, const uint8_t *done, size_t n_done)
{
	partial_read_free(task->progress.reading);
	task->progress.reading = calloc(1, sizeof(*task->progress.reading));
	if (!task->progress.reading)
		return -ENOMEM;
	cid_copy(&task->progress.reading->cid, &reader->cid);
	task->progress.reading->off = off;
	task->progress.reading->n = n;
	return buf_append(&task->progress.reading->bytes, done, n_done);
}

int reader_get(struct content_task *task, struct reader *reader, uint64_t off, size_t n,
	       struct buf *out)
{
	const struct unixfs_file file = { &reader->cid, reader->size, block_get_for_task, task,
					  &task->error };
	const size_t start = out->len;
	struct unixfs_span last = { 0 };
	int r;

	if (off >= reader->size)
		return 0;
	if (n > reader->size - off)
		n = (size_t)(reader->size - off);
	if (off + NEAR < reader->next || off > reader->next + NEAR)
		reader->in_order = reader->requested = 0;
	if (continues(task->progress.reading, reader, off, n)) {
		struct buf *done = &task->progress.reading->bytes;

		r = append_range(reader, &file, off + done->len, off + n, done, &last);
		if (r == 0)
			r = buf_append(out, done->data, done->len);
	} else {
		r = append_range(reader, &file, off, off + n, out, &last);
		if (r == CONTENT_WAIT &&
		    keep_progress(task, reader, off, n, out->len > start ? out->data + start : NULL,
				  out->len - start) < 0)
			r = -ENOMEM;
	}
	if (r == CONTENT_WAIT && last.end != task->progress.reading->awaited_end) {
		task->progress.reading->awaited_end = last.end;
		request_range(reader, &file, last.end, off + n);
	}
	if (r >= 0)
		read_ahead(reader, &file, off + n);
	if (r == 0) {
		reader->in_order += n;
		reader->next = off + n;
	}
	return r;
}
