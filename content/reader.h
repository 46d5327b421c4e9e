/*
 * Reads the bytes of a file that is stored in IPFS, with read-ahead for sequential reads.
 *
 * Threads: call the functions with content.lock.
 * Ownership: each open file owns one reader. A zeroed struct is a reader without a file.
 */
#pragma once

#include "content/task.h"
#include "types/unixfs_cursor.h"

struct reader {
	struct cid cid;
	uint64_t size;               /* size of the file in bytes */
	uint64_t next;               /* offset at which the last read ended */
	uint64_t in_order;           /* bytes read sequentially since the last seek */
	uint64_t requested;          /* offset up to which read-ahead has requested blocks */
	struct unixfs_cursor cursor; /* position of reads in the file's tree of blocks */
	struct unixfs_cursor ahead;  /* position of the read-ahead in that tree */
};

/* Selects the file to read. The reader keeps its positions if @cid is the same as before. */
void reader_open(struct reader *reader, const struct cid *cid, uint64_t size);

/* Appends @n bytes at the offset @off to @out, or fewer at the end of the file. Returns 0, -errno,
 * or CONTENT_WAIT if @task has to wait for a block and will run again. After a result other than 0,
 * discard what was appended. */
int reader_get(struct content_task *task, struct reader *reader, uint64_t off, size_t n,
	       struct buf *out);

/* Frees the memory of the reader's cursors. */
void reader_deinit(struct reader *reader);
