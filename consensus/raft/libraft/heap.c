#include "consensus/raft/libraft/heap.h"

#include <malloc.h>
#include <pthread.h>
#include <raft.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util/list.h"
#include "util/spool.h"

#define PAGE_BYTES 4096

struct large_block {
	struct list item;
	struct spool bytes; /* in a file */
};

static struct {
	pthread_mutex_t lock;
	struct list blocks;
	char *folder;
} heap = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void free_large(struct large_block *block)
{
	spool_deinit(&block->bytes);
	free(block);
}

static void *alloc_large(size_t n)
{
	struct large_block *block = calloc(1, sizeof(*block));

	if (!block)
		return NULL;
	block->bytes.folder = heap.folder;
	if (spool_reserve(&block->bytes, n) < 0 || !block->bytes.in_file) {
		free_large(block);
		return NULL;
	}
	spool_seal(&block->bytes); /* the log may have thousands of blocks */
	block->bytes.len = n;
	pthread_mutex_lock(&heap.lock);
	list_add(&heap.blocks, &block->item);
	pthread_mutex_unlock(&heap.lock);
	return block->bytes.data;
}

/* The block that begins at @memory, or NULL if @memory is from malloc. With @take, removes it from
 * the list. */
static struct large_block *find_large(const void *memory, bool take)
{
	struct large_block *found = NULL;

	if ((uintptr_t)memory % PAGE_BYTES != 0)
		return NULL;
	pthread_mutex_lock(&heap.lock);
	list_each_entry (struct large_block, block, &heap.blocks, item)
		if (block->bytes.data == memory) {
			found = block;
			break;
		}
	if (found && take)
		list_del(&found->item);
	pthread_mutex_unlock(&heap.lock);
	return found;
}

static void *heap_malloc(void *none, size_t n)
{
	void *memory = n >= HEAP_LARGE ? alloc_large(n) : NULL;

	return memory ? memory : malloc(n);
}

static void heap_free(void *none, void *memory)
{
	struct large_block *block = memory ? find_large(memory, true) : NULL;

	if (block)
		free_large(block);
	else
		free(memory);
}

static void *heap_calloc(void *none, size_t count, size_t n)
{
	return calloc(count, n);
}

static void *heap_realloc(void *none, void *memory, size_t n)
{
	const struct large_block *block = memory ? find_large(memory, false) : NULL;
	size_t had;
	void *copy;

	if (!block && n < HEAP_LARGE)
		return realloc(memory, n);
	had = block ? block->bytes.len : malloc_usable_size(memory);
	copy = heap_malloc(NULL, n);
	if (copy && memory) {
		memcpy(copy, memory, had < n ? had : n);
		heap_free(NULL, memory);
	}
	return copy;
}

void heap_begin(const char *folder)
{
	/* Only libraft's own raft_io uses aligned memory. */
	static struct raft_heap hooks = { .malloc = heap_malloc,
					  .free = heap_free,
					  .calloc = heap_calloc,
					  .realloc = heap_realloc };

	if (heap.folder)
		return;
	heap.folder = strdup(folder);
	if (!heap.folder)
		return;
	list_init(&heap.blocks);
	raft_heap_set(&hooks);
}
