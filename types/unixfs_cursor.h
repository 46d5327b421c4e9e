/*
 * Finds the block that holds a given offset of a UnixFS file. A cursor remembers the path from the
 * file's root to the block that it found last. The next search starts at that block, and goes up
 * the path only as far as needed. So sequential reading takes time linear in the number of blocks,
 * however deep the tree is. A cursor owns its buffers, and one thread at a time may use it.
 */
#pragma once

#include "types/unixfs_index.h"

/* Maximum bytes of all CIDs on the path from a file's root to a block. It allows more than 200 000
 * levels. */
#define UNIXFS_PATH_BYTES_MAX ((size_t)8 << 20)

/* A position in the block tree of one file. A zeroed struct is a cursor at the root. Call
 * unixfs_cursor_deinit before using it for another file. */
struct unixfs_cursor {
	/* For each block on the path except the root, the range of file offsets that it covers. */
	struct buf steps;
	struct buf cids; /* the binary CIDs of the blocks on the path, concatenated */
};

/* The file content that unixfs_cursor_seek has found. */
struct unixfs_span {
	/* @n bytes of content. They begin at the requested offset, and end where the content of the
	 * same block ends. */
	const uint8_t *p;
	size_t n;
	/*
	 * A range of file offsets; @end is exclusive. unixfs_cursor_seek sets it as follows:
	 * - On success, it is the range of all content in the block that @p points into.
	 * - If a block cannot be read, it is the range of the unreadable block together with all
	 *   blocks below it.
	 */
	uint64_t from, end;
};

/* A file to read, and the source of its blocks. */
struct unixfs_file {
	const struct cid *cid; /* the CID of the file's root block */
	uint64_t size;         /* size of the file in bytes */
	unixfs_get_fn get;     /* the callback that supplies blocks */
	void *arg;             /* passed to @get */
	struct err *error;     /* receives the reason if the file is invalid */
};

/*
 * Finds the content at the offset @off of @file. Returns 0, -ENOMEM, or -EIO if the file is
 * invalid.
 *
 * If the callback @file->get returns anything but 0 for a block, the function stops and returns the
 * same value. The caller can repeat the call later with the same @off. The search then resumes by
 * requesting that block again.
 */
int unixfs_cursor_seek(struct unixfs_cursor *cursor, const struct unixfs_file *file, uint64_t off,
		       struct unixfs_span *ret);

/* Returns the depth of the cursor in the tree, where the root is 0. Within the callback
 * unixfs_file.get, that is the depth of the requested block. */
size_t unixfs_cursor_depth(const struct unixfs_cursor *cursor);

/* Frees the memory of the cursor, and resets it to the root. */
void unixfs_cursor_deinit(struct unixfs_cursor *cursor);
