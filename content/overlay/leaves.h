/*
 * A leaf of a large file, described by where the log has its bytes. The log never changes bytes
 * that an extent has named, so equal descriptions mean equal blocks, and a block can be built
 * before its version. Any thread that may read the map.
 */
#pragma once

#include "content/overlay/redo.h"

#define LEAF_PIECES 2 /* A leaf that is written in one go can cross the end of a segment. */

/* It has no padding, and is compared by its bytes. */
struct leaf {
	uint64_t content, off;
	struct {
		uint32_t segment, at, bytes;
	} pieces[LEAF_PIECES];
};

/* Describes @n bytes of the file with this content. False: they are not all in the log, or in too
 * many pieces. */
bool leaf_find(const struct map *map, uint64_t content, uint64_t off, size_t n, struct leaf *ret);
size_t leaf_size(const struct leaf *leaf);
bool leaf_is_present(const struct map *map, const struct leaf *leaf);
/* Replaces the content of @ret by the block, which has no attributes. @bytes is for its own use. It
 * needs no lock, and fails if the log has dropped the bytes. */
int leaf_build(const struct redo *log, const struct leaf *leaf, struct buf *bytes, struct buf *ret);
