/*
 * Identifies a *leaf*, a data block of a large file, by the position of its bytes in the redo log.
 * The log never overwrites file bytes, so equal positions mean equal blocks. This lets a leaf be
 * uploaded while the file is still being written, and be reused by the next version.
 *
 * Any thread that may read the map may call the functions. A struct leaf is a plain value, and does
 * not prevent the log from dropping the leaf's bytes.
 */
#pragma once

#include "content/overlay/redo.h"

/* The maximum number of log ranges in a leaf. A leaf that is written sequentially can cross the end
 * of one log segment, and then consists of two ranges. */
#define LEAF_PIECES 2

/* The position of a leaf in its file and in the log. The struct has no padding, so memcmp compares
 * it. */
struct leaf {
	/* @content identifies the file: it is the id under which the map stores the file's written
	 * ranges (inode.content). @off is the leaf's offset in the file. */
	uint64_t content, off;
	struct {
		uint32_t segment, at, bytes; /* a range of a segment's data file; zeros if unused */
	} pieces[LEAF_PIECES];
};

/* Sets @ret to the position of the @n bytes at @off of the file whose inode.content is @content.
 * Returns false if these bytes are not all in the log, or are in more than LEAF_PIECES ranges. */
bool leaf_find(const struct map *map, uint64_t content, uint64_t off, size_t n, struct leaf *ret);

/* Returns the number of file bytes in the leaf. */
size_t leaf_size(const struct leaf *leaf);

/* Returns whether the file in @map still has the leaf's bytes at the same position of the log. */
bool leaf_is_present(const struct map *map, const struct leaf *leaf);

/* Replaces the content of @ret by the UnixFS block of the leaf, without mode or mtime. Needs no
 * lock. Returns 0 or -errno; -EIO if the log has dropped the bytes. */
int leaf_build(const struct redo *log, const struct leaf *leaf, struct buf *ret);
