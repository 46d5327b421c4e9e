#include "archive/view/blocks.h"

#include <errno.h>
#include <stdlib.h>

#include "types/hash.h"
#include "util/container.h"

/* This is enough for the path to a leaf, with blocks of the largest size. */
#define CACHE_BYTES ((size_t)32 << 20)

struct cached_block {
	struct hash_link by_cid;
	struct list by_use;
	struct unixfs decoded;
	struct unixfs_index *index;
	size_t n_bytes; /* all memory of the block */
	size_t cid_len;
	uint8_t bytes[]; /* the CID, and then the block */
};

void view_blocks_init(struct view_blocks *blocks, struct view_source *source)
{
	*blocks = (struct view_blocks){ .source = source };
	list_init(&blocks->by_use);
}

static void evict_down_to(struct view_blocks *blocks, size_t n_bytes)
{
	list_each_entry_safe (struct cached_block, block, &blocks->by_use, by_use) {
		if (blocks->n_bytes <= n_bytes)
			break;
		hash_table_remove(&blocks->by_cid, &block->by_cid);
		list_del(&block->by_use);
		blocks->n_bytes -= block->n_bytes;
		free(block->index);
		free(block);
	}
}

void view_blocks_deinit(struct view_blocks *blocks)
{
	evict_down_to(blocks, 0);
	hash_table_deinit(&blocks->by_cid);
}

void view_blocks_trim(struct view_blocks *blocks)
{
	evict_down_to(blocks, CACHE_BYTES);
}

static int add(struct view_blocks *blocks, const struct cid *cid, const struct buf *data,
	       struct unixfs *ret, struct err *e)
{
	struct cached_block *block = malloc(sizeof(*block) + cid->len + data->len);

	if (!block)
		return view_fail(e, -ENOMEM);
	*block = (struct cached_block){ .cid_len = cid->len };
	memcpy(mempcpy(block->bytes, cid->bytes, cid->len), data->data, data->len);
	if (unixfs_decode(cid, block->bytes + cid->len, data->len, &block->decoded) < 0) {
		free(block);
		return err_set(e, -EIO,
			       "the block %.100s was already invalid when it was saved; get the "
			       "content from its source",
			       cid_text(cid).s);
	}
	block->index = malloc(unixfs_index_size(&block->decoded));
	if (!block->index) {
		free(block);
		return view_fail(e, -ENOMEM);
	}
	unixfs_index_init(block->index, &block->decoded);
	block->n_bytes = sizeof(*block) + cid->len + data->len + unixfs_index_size(&block->decoded);
	blocks->n_bytes += block->n_bytes;
	hash_table_add(&blocks->by_cid, &block->by_cid, hash_short(cid->bytes, cid->len));
	list_add_tail(&blocks->by_use, &block->by_use);
	*ret = block->decoded;
	return 0;
}

int view_blocks_get(struct view_blocks *blocks, const struct cid *cid, struct unixfs *ret,
		    struct err *e)
{
	const struct buf *data;
	int r;

	hash_table_each_match (struct cached_block, block, &blocks->by_cid,
			       hash_short(cid->bytes, cid->len), by_cid) {
		if (block->cid_len != cid->len || memcmp(block->bytes, cid->bytes, cid->len) != 0)
			continue;
		list_del(&block->by_use);
		list_add_tail(&blocks->by_use, &block->by_use);
		*ret = block->decoded;
		return 0;
	}
	r = view_source_read(blocks->source, cid, &data, e);
	return r < 0 ? r : add(blocks, cid, data, ret, e);
}
