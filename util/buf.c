#include "util/buf.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void buf_init(struct buf *buf, size_t max)
{
	*buf = (struct buf)BUF_INIT(max);
}

void buf_deinit(struct buf *buf)
{
	free(buf->data);
	buf->data = NULL;
	buf->len = 0;
	buf->cap = 0;
}

void buf_wipe(struct buf *buf)
{
	if (buf->data)
		explicit_bzero(buf->data, buf->cap);
	buf_deinit(buf);
}

int buf_reserve(struct buf *buf, size_t n)
{
	size_t want, cap = buf->cap ? buf->cap : 64;
	uint8_t *grown;

	if (__builtin_add_overflow(buf->len, n, &want))
		return -EFBIG;
	if (want <= buf->cap)
		return 0;
	if (buf->max && want > buf->max)
		return -EFBIG;
	while (cap < want && cap <= SIZE_MAX / 2)
		cap *= 2;
	if (cap < want)
		return -EFBIG;
	if (buf->max && cap > buf->max)
		cap = buf->max;
	grown = realloc(buf->data, cap);
	if (!grown)
		return -ENOMEM;
	buf->data = grown;
	buf->cap = cap;
	return 0;
}

int buf_append(struct buf *buf, const void *data, size_t n)
{
	int r;

	if (n == 0)
		return 0;
	r = buf_reserve(buf, n);
	if (r < 0)
		return r;
	memcpy(buf->data + buf->len, data, n);
	buf->len += n;
	return 0;
}

int buf_byte(struct buf *buf, uint8_t byte)
{
	return buf_append(buf, &byte, 1);
}

int buf_str(struct buf *buf, const char *text)
{
	return buf_append(buf, text, strlen(text));
}

int buf_printf(struct buf *buf, const char *fmt, ...)
{
	va_list ap;
	int n, r;

	va_start(ap, fmt);
	n = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	if (n < 0)
		return -EINVAL;
	r = buf_reserve(buf, (size_t)n + 1);
	if (r < 0)
		return r;
	va_start(ap, fmt);
	vsnprintf((char *)buf->data + buf->len, (size_t)n + 1, fmt, ap);
	va_end(ap);
	buf->len += (size_t)n;
	return 0;
}

int buf_terminate(struct buf *buf)
{
	int r = buf_reserve(buf, 1);

	if (r < 0)
		return r;
	buf->data[buf->len] = 0;
	return 0;
}
