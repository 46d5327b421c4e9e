/*
 * A growing byte buffer with an optional size limit. A buffer owns its memory, and one thread at a
 * time may use it.
 *
 * Functions that append return 0, -ENOMEM, or -EFBIG if the buffer would exceed its limit. After a
 * failure, the buffer is unchanged.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A zeroed struct is an empty buffer without a size limit. */
struct buf {
	uint8_t *data; /* the content; NULL until memory is needed; moves when the buffer grows */
	size_t len;    /* number of bytes in use */
	size_t cap;    /* number of bytes allocated */
	size_t max;    /* upper limit of @len; 0 means no limit */
};

/* Initialiser for an empty buffer that holds at most @limit bytes; 0 means no limit. */
#define BUF_INIT(limit)                                                                            \
	{                                                                                          \
		.max = (limit)                                                                     \
	}

/* Initialises an empty buffer that holds at most @max bytes; 0 means no limit. */
void buf_init(struct buf *buf, size_t max);

/* Frees the memory of the buffer. The buffer is then empty, and can be used again. */
void buf_deinit(struct buf *buf);

/* Overwrites the memory of the buffer with zeros, then frees it. Use it for secrets. */
void buf_wipe(struct buf *buf);

/* Empties the buffer, but keeps its memory for reuse. */
static inline void buf_reset(struct buf *buf)
{
	buf->len = 0;
}

/* Makes room for @n more bytes, without changing the length. Returns 0, -ENOMEM or -EFBIG. */
int buf_reserve(struct buf *buf, size_t n);

/* Appends the @n bytes at @data, which may be NULL if @n is 0. Returns 0, -ENOMEM or -EFBIG. */
int buf_append(struct buf *buf, const void *data, size_t n);

/* Appends one byte. Returns 0, -ENOMEM or -EFBIG. */
int buf_byte(struct buf *buf, uint8_t byte);

/* Appends the string @text without its terminating zero. Returns 0, -ENOMEM or -EFBIG. */
int buf_str(struct buf *buf, const char *text);

/* Appends text formatted as by printf. Returns 0, -ENOMEM, -EFBIG, or -EINVAL if formatting
 * fails. */
int buf_printf(struct buf *buf, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/*
 * Writes a zero byte after the content, so that @buf->data is a C string. The length does not
 * change, but the zero byte must fit within the size limit. Returns 0, -ENOMEM or -EFBIG.
 */
int buf_terminate(struct buf *buf);

/*
 * Loops over the buffer @texts, which holds zero-terminated strings one after the other.
 * @texts->len must include the zero of the last string. Declares @text, which points to the current
 * string.
 */
#define buf_each_text(text, texts)                                                                 \
	for (const char *(text) = (const char *)(texts)->data;                                     \
	     (texts)->len > 0 && (text) < (const char *)(texts)->data + (texts)->len;              \
	     (text) += strlen(text) + 1)
