#include "content/overlay/leaves.h"

#include <string.h>

#include "types/unixfs_write.h"

_Static_assert(sizeof(struct leaf) == 16 + LEAF_PIECES * 12, "a leaf has no padding");

bool leaf_find(const struct map *map, uint64_t content, uint64_t off, size_t n, struct leaf *ret)
{
	const uint64_t end = off + n;

	*ret = (struct leaf){ .content = content, .off = off };
	for (size_t i = 0; i < LEAF_PIECES && off < end; i++) {
		const struct item *item =
		    map_next(map, &(struct key){ ITEM_EXTENT, content, off, "" });
		const struct extent extent =
		    item ? extent_of(item) : (struct extent){ .segment = 0 };

		if (extent.segment == 0 || extent.start > off)
			return false;
		ret->pieces[i].segment = extent.segment;
		ret->pieces[i].at = extent.at + (uint32_t)(off - extent.start);
		ret->pieces[i].bytes = (uint32_t)((extent.end < end ? extent.end : end) - off);
		off += ret->pieces[i].bytes;
	}
	return n > 0 && off == end;
}

size_t leaf_size(const struct leaf *leaf)
{
	size_t n = 0;

	for (size_t i = 0; i < LEAF_PIECES; i++)
		n += leaf->pieces[i].bytes;
	return n;
}

bool leaf_is_present(const struct map *map, const struct leaf *leaf)
{
	struct leaf now;

	return leaf_find(map, leaf->content, leaf->off, leaf_size(leaf), &now) &&
	       memcmp(&now, leaf, sizeof(now)) == 0;
}

int leaf_build(const struct redo *log, const struct leaf *leaf, struct buf *ret)
{
	uint8_t *to = NULL;
	int r;

	buf_reset(ret);
	r = unixfs_write_blank_leaf(leaf_size(leaf), ret, &to);
	for (size_t i = 0; r == 0 && i < LEAF_PIECES && leaf->pieces[i].bytes > 0; i++) {
		const struct extent piece = { .end = leaf->pieces[i].bytes,
					      .segment = leaf->pieces[i].segment,
					      .at = leaf->pieces[i].at };

		r = redo_read(log, &piece, 0, to, (size_t)piece.end);
		to += piece.end;
	}
	return r;
}
