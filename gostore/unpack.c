#include "gostore/unpack.h"

#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>

#define RATIO_MAX 22 /* three bytes become at most 64 */

static size_t take_number(struct cursor *cursor, size_t bytes)
{
	struct span taken = cursor_take(cursor, bytes);
	size_t n = 0;

	for (size_t i = taken.n; i-- > 0;)
		n = n << 8 | taken.p[i];
	return n;
}

/* Appends a Snappy literal. Its length is in @tag, or in up to four bytes after the tag. */
static int literal(struct cursor *cursor, uint8_t tag, size_t room, struct buf *out)
{
	size_t n = tag >> 2;
	struct span bytes;

	if (n >= 60)
		n = take_number(cursor, n - 59);
	bytes = cursor_take(cursor, n + 1);
	return cursor->bad || bytes.n > room ? -EBADMSG : buf_append(out, bytes.p, bytes.n);
}

/* Appends a copy of earlier output. The source may overlap the bytes being appended. */
static int copy(struct cursor *cursor, uint8_t tag, size_t room, struct buf *out)
{
	bool near = (tag & 3) == 1;
	size_t n = near ? (tag >> 2 & 7) + 4u : (tag >> 2) + 1u;
	size_t far_bytes = (tag & 3) == 2 ? 2 : 4;
	size_t back = take_number(cursor, near ? 1 : far_bytes);
	uint8_t *to = out->data + out->len;

	if (near)
		back |= (size_t)(tag >> 5) << 8;
	if (cursor->bad || back == 0 || back > out->len || n > room)
		return -EBADMSG;
	out->len += n;
	if (back >= n)
		memcpy(to, to - back, n);
	else
		for (; n > 0; n--, to++)
			*to = *(to - back);
	return 0;
}

int unpack_snappy(struct span in, struct buf *out)
{
	struct cursor cursor = cursor_of(in);
	uint64_t size = cursor_varint(&cursor);
	int r = cursor.bad || size > in.n * RATIO_MAX ? -EBADMSG : 0;

	buf_reset(out);
	if (r == 0)
		r = buf_reserve(out, size + 1); /* allocates even if the size is 0 */
	while (r == 0 && cursor.p < cursor.end) {
		uint8_t tag = *cursor.p++;

		r = tag & 3 ? copy(&cursor, tag, size - out->len, out)
			    : literal(&cursor, tag, size - out->len, out);
	}
	if (r == 0 && out->len != size)
		r = -EBADMSG;
	return r == -EFBIG ? -EBADMSG : r;
}

/* ---- libzstd ---- */

static size_t (*decompress)(void *, size_t, const void *, size_t);
static pthread_once_t load_once = PTHREAD_ONCE_INIT;

static void load_zstd(void)
{
	void *library = dlopen("libzstd.so.1", RTLD_NOW);
	void *symbol = library ? dlsym(library, "ZSTD_decompress") : NULL;

	/* ISO C does not convert an object pointer to a function pointer. */
	memcpy(&decompress, &symbol, sizeof(decompress));
}

int unpack_zstd(struct span in, size_t size, struct buf *out)
{
	size_t n;
	int r;

	pthread_once(&load_once, load_zstd);
	if (!decompress)
		return -ENOTSUP;
	buf_reset(out);
	r = buf_reserve(out, size);
	if (r < 0)
		return r == -EFBIG ? -EBADMSG : r;
	n = decompress(out->data, size, in.p, in.n); /* an error is greater than any size */
	if (n > size)
		return -EBADMSG;
	out->len = n;
	return 0;
}
