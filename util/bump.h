/*
 * An arena (bump allocator) for data with one lifetime, such as a decoded message. Its total size
 * is limited, and all its allocations are freed together. One thread at a time may use an arena.
 */
#pragma once

#include <stddef.h>

struct bump_chunk;

/* To create an empty arena, zero the struct and set @left to the size limit. */
struct bump {
	struct bump_chunk *chunks; /* the chunks of heap memory, newest first */
	size_t left;               /* bytes that may still be allocated */
	int err; /* why the last failed allocation failed: -ENOMEM, or -EFBIG at the size limit */
};

/* Allocates @n zeroed bytes, aligned for any type. On failure, returns NULL and sets @bump->err. */
void *bump_alloc(struct bump *bump, size_t n);

/* Releases all allocations, but keeps the newest chunk for reuse. Does not restore @bump->left,
 * which the caller must set again. */
void bump_reset(struct bump *bump);

/*
 * Frees all memory of an arena. Pass the arena's field @chunks, which may be NULL. The field is not
 * reset, so initialise the arena again before reusing it.
 */
void bump_free_all(struct bump_chunk *chunks);
