#include "content/block_cache.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "types/cid_block.h"
#include "types/hash.h"
#include "types/unixfs_index.h"
#include "util/clock.h"
#include "util/container.h"

void blocks_init(struct blocks *cache)
{
	list_init(&cache->lru);
	list_init(&cache->wanted);
	list_init(&cache->read_ahead);
	uv_cond_init(&cache->wake_reader);
	list_init(&cache->queue[0]);
	list_init(&cache->queue[1]);
}

static struct block *find_block(const struct blocks *cache, const struct cid *cid)
{
	hash_table_each_match (struct block, block, &cache->by_cid,
			       hash_short(cid->bytes, cid->len), by_cid)
		if (block->cid_len == cid->len && memcmp(block->cid, cid->bytes, cid->len) == 0)
			return block;
	return NULL;
}

void blocks_evict(struct content *content, size_t bytes)
{
	struct blocks *cache = &content->blocks;

	for (struct list *at = cache->lru.prev; at != &cache->lru && cache->bytes > bytes;) {
		struct block *block = container_of(at, struct block, lru);

		at = at->prev;
		if (block->state == BLOCK_FETCHING)
			continue;
		hash_table_remove(&cache->by_cid, &block->by_cid);
		cache->bytes -= sizeof(*block) + block->n;
		cache->bytes -= block->index ? unixfs_index_size(&block->index->block) : 0;
		list_del(&block->lru);
		free(block->index);
		free(block->data);
		free(block);
	}
}

void blocks_deinit(struct content *content)
{
	blocks_evict(content, 0);
	hash_table_deinit(&content->blocks.by_cid);
}

struct block *block_find_or_add(struct content *content, const struct cid *cid)
{
	struct blocks *cache = &content->blocks;
	struct block *block = find_block(cache, cid);

	if (!block) {
		block = calloc(1, sizeof(*block) + cid->len);
		if (!block)
			return NULL;
		hash_table_add(&cache->by_cid, &block->by_cid, hash_short(cid->bytes, cid->len));
		block->content = content;
		list_init(&block->lru);
		list_init(&block->queue_link);
		block->cid_len = cid->len;
		memcpy(block->cid, cid->bytes, cid->len);
		cache->bytes += sizeof(*block);
	}
	list_del(&block->lru);
	list_add(&cache->lru, &block->lru);
	return block;
}

void block_take_data(struct block *block, int status, uint8_t *data, size_t n)
{
	assert(!block->index); /* Only cached blocks have an index, and they never change. */
	n = data ? n : 0;
	block->content->blocks.bytes += n - block->n;
	free(block->data);
	block->data = data;
	block->n = n;
	block->status = data ? status : -ENOMEM;
	block->state = block->status == 0 ? BLOCK_CACHED : BLOCK_FAILED;
}

void block_set_data(struct block *block, int status, const void *bytes, size_t n)
{
	uint8_t *data = malloc(n + 1);

	if (data)
		memcpy(data, bytes, n);
	block_take_data(block, status, data, n);
}

void block_put(struct content *content, const struct cid *cid, const uint8_t *data, size_t n)
{
	struct block *block = block_find_or_add(content, cid);

	if (block && block->state == BLOCK_FAILED && n > 0)
		block_set_data(block, 0, data, n);
}

void block_put_built(struct content *content, const struct cid *cid, const uint8_t *data, size_t n)
{
	block_put(content, cid, data, n);
	blocks_evict(content, content->blocks.max_bytes);
	content->used_ms = clock_mono_ms();
}

bool block_is_cached(struct content *content, const struct cid *cid)
{
	const struct block *block = find_block(&content->blocks, cid);

	return block && block->state == BLOCK_CACHED;
}

bool block_copy(struct content *content, const struct cid *cid, struct buf *out)
{
	const struct block *block = find_block(&content->blocks, cid);
	size_t n;
	const uint8_t *known = cid_block(cid, &n);

	if (known)
		return buf_append(out, known, n) == 0;
	return block && block->state == BLOCK_CACHED && buf_append(out, block->data, block->n) == 0;
}

/* Marks a remote block as needed, and moves it to the front if it is queued. NULL is allowed. */
static void prioritize(struct block *block)
{
	if (!block || !block->remote || block->is_needed)
		return;
	block->is_needed = true;
	if (!list_empty(&block->queue_link)) {
		list_del(&block->queue_link);
		list_add(&block->content->blocks.queue[true], &block->queue_link);
	}
}

/* A task requests its read-ahead either before or after the block that it needs, so that block is
 * the first or the last one of the run. */
void blocks_prioritize(struct content_task *task)
{
	prioritize(task->this_run.last_awaited);
	prioritize(task->this_run.first_awaited);
}
