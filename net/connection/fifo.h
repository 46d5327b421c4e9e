/*
 * A first-in, first-out queue of bytes. A zeroed struct is an empty FIFO.
 *
 * Threads: one thread at a time.
 * Ownership: the FIFO owns its buffer, which fifo_clear frees.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

struct fifo {
	struct buf in;
	size_t taken; /* The number of bytes at the start of @in that were already removed. */
};

/* Copies @n bytes to the end of the FIFO. Returns 0 or -ENOMEM. */
static inline int fifo_append(struct fifo *fifo, const void *data, size_t n)
{
	return buf_append(&fifo->in, data, n);
}

/* Returns the number of queued bytes. */
static inline size_t fifo_len(const struct fifo *fifo)
{
	return fifo->in.len - fifo->taken;
}

/* Returns the address of the queued bytes, which is valid until the FIFO changes. The FIFO must not
 * be empty. */
static inline const uint8_t *fifo_front(const struct fifo *fifo)
{
	return fifo->in.data + fifo->taken;
}

/* Removes the first @n bytes. @n must not exceed fifo_len. */
void fifo_take(struct fifo *fifo, size_t n);

/* Frees the buffer and leaves an empty FIFO. */
void fifo_clear(struct fifo *fifo);
