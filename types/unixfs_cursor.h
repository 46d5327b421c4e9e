/*
 * Finds the bytes of a file in its tree of blocks. A cursor remembers the path to the last block,
 * and starts there. So reading in order is linear in the number of blocks, however deep the tree
 * is. One thread at a time.
 */
#pragma once

#include "types/unixfs_index.h"

/* This limits the CIDs of one path. It is enough for more than 200 000 levels. */
#define UNIXFS_PATH_BYTES_MAX ((size_t)8 << 20)

/* Zeros are a cursor at the root. A cursor serves one file until it is deinitialised. */
struct unixfs_cursor {
	struct buf steps; /* It has one element for each block of the path, except for the root. */
	struct buf cids;
};

struct unixfs_span {
	const uint8_t
	    *p; /* These are the bytes from the wanted offset to the end of their block. */
	size_t n;
	/* These are the offsets in the file of the bytes of that block. If a block could not be
	 * read, they are those of all bytes in it and below it. */
	uint64_t from, end;
};

struct unixfs_file {
	const struct cid *cid;
	uint64_t size;
	unixfs_get_fn get;
	void *arg;
	struct err *error;
};

/* Finds the byte at @off. -EIO: the file is invalid. Any result of @file->get other than 0 is
 * returned, and the next call continues with that block. */
int unixfs_cursor_seek(struct unixfs_cursor *cursor, const struct unixfs_file *file, uint64_t off,
		       struct unixfs_span *ret);
/* During a call of "get", this is the level of the wanted block. The root has 0. */
size_t unixfs_cursor_depth(const struct unixfs_cursor *cursor);
void unixfs_cursor_deinit(struct unixfs_cursor *cursor);
