#include "util/bump.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CHUNK_MIN 4096
#define ALIGNMENT _Alignof(max_align_t)

struct bump_chunk {
	struct bump_chunk *next;
	size_t size, used;
	_Alignas(max_align_t) unsigned char data[];
};

void *bump_alloc(struct bump *bump, size_t n)
{
	struct bump_chunk *chunk = bump->chunks;
	void *ret;

	if (n > bump->left || (n = (n + ALIGNMENT - 1) & ~(ALIGNMENT - 1)) > bump->left) {
		bump->err = -EFBIG;
		return NULL;
	}
	if (!chunk || n > chunk->size - chunk->used) {
		size_t size = chunk ? 2 * chunk->size : CHUNK_MIN;

		if (size > bump->left)
			size = bump->left;
		if (size < n)
			size = n;
		chunk = malloc(sizeof(*chunk) + size);
		if (!chunk) {
			bump->err = -ENOMEM;
			return NULL;
		}
		chunk->next = bump->chunks;
		chunk->size = size;
		chunk->used = 0;
		bump->chunks = chunk;
	}
	ret = chunk->data + chunk->used;
	chunk->used += n;
	bump->left -= n;
	return memset(ret, 0, n);
}

void bump_reset(struct bump *bump)
{
	struct bump_chunk *last = bump->chunks;

	if (!last)
		return;
	bump_free_all(last->next);
	last->next = NULL;
	last->used = 0;
}

void bump_free_all(struct bump_chunk *chunks)
{
	while (chunks) {
		struct bump_chunk *next = chunks->next;

		free(chunks);
		chunks = next;
	}
}
