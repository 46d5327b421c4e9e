/*
 * A growing byte buffer with a size limit. Not thread-safe; one owner. A failed append leaves the
 * buffer unchanged. Zero-initialised memory, with @max set if wanted, is a valid empty buffer.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct buf {
	uint8_t *data; /* NULL until memory is needed */
	size_t len;
	size_t cap;
	size_t max; /* limit of @len, beyond which appends return -EFBIG; 0: none */
};

#define BUF_INIT(limit)                                                                            \
	{                                                                                          \
		.max = (limit)                                                                     \
	}

void buf_init(struct buf *b, size_t max);
/* Frees the memory; the buffer is empty and can be used again. */
void buf_deinit(struct buf *b);
/* The same for secrets: overwrites the memory first. */
void buf_wipe(struct buf *b);
static inline void buf_reset(struct buf *b) /* empties the buffer, but keeps its memory */
{
	b->len = 0;
}

/* Makes room for @n more bytes. -ENOMEM, -EFBIG. */
int buf_reserve(struct buf *b, size_t n);
int buf_append(struct buf *b, const void *p, size_t n);
int buf_byte(struct buf *b, uint8_t c);
int buf_str(struct buf *b, const char *s);
int buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds a terminating zero that does not count in @len, so that @data is a C string. */
int buf_terminate(struct buf *b);

/* Iterates over a buffer that has texts, each with its terminating zero. */
#define buf_each_text(text, texts)                                                                 \
	for (const char *(text) = (const char *)(texts)->data;                                     \
	     (texts)->len > 0 && (text) < (const char *)(texts)->data + (texts)->len;              \
	     (text) += strlen(text) + 1)
