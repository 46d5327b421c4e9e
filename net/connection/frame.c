#include "net/connection/frame.h"

#include <errno.h>
#include <stdbool.h>

#include "util/varint.h"

#define HEAD_MAX sizeof(((struct frame_reader *)0)->head)
/* the greatest length that HEAD_MAX bytes can encode */
#define FRAME_MAX ((1u << 7 * HEAD_MAX) - 1)

void frame_reader_init(struct frame_reader *reader, size_t max)
{
	*reader = (struct frame_reader){ .max = max, .body = BUF_INIT(max) };
}

void frame_reader_clear(struct frame_reader *reader)
{
	buf_deinit(&reader->body);
	reader->n_head = 0;
	reader->want = 0;
}

static bool head_complete(const struct frame_reader *reader)
{
	return reader->n_head > 0 && !(reader->head[reader->n_head - 1] & 0x80);
}

static int read_length(struct frame_reader *reader, uint8_t byte, struct err *e)
{
	uint64_t n;

	if (reader->n_head == HEAD_MAX)
		return err_set(e, -EPROTO, "invalid frame length: longer than 4 bytes");
	reader->head[reader->n_head++] = byte;
	if (!head_complete(reader) && reader->n_head < HEAD_MAX)
		return 0;
	if (varint_get(reader->head, reader->n_head, 1, &n) < 0)
		return err_set(e, -EPROTO, "invalid frame length: not a minimal uvarint");
	if (n > reader->max)
		return err_set(e, -EFBIG, "frame of %llu bytes exceeds the limit of %zu",
			       (unsigned long long)n, reader->max);
	reader->want = (size_t)n;
	return 0;
}

/* Calls @fn when the frame is complete. Adds to @used how many bytes of @data belonged to it. */
static int read_payload(struct frame_reader *reader, const uint8_t *data, size_t n,
			int (*fn)(void *arg, const uint8_t *frame, size_t n), void *arg,
			size_t *used, struct err *e)
{
	size_t missing = reader->want - reader->body.len, part = missing < n ? missing : n;
	int err = buf_append(&reader->body, data, part);

	if (err < 0)
		return err_sys(e, err, "receiving a frame of %zu bytes", reader->want);
	*used += part;
	if (part < missing)
		return 0;
	err = fn(arg, reader->body.data, reader->want);
	if (err < 0)
		return err; /* @fn may have freed the reader */
	frame_reader_clear(reader);
	return 0;
}

int frame_feed(struct frame_reader *reader, const uint8_t *data, size_t n,
	       int (*fn)(void *arg, const uint8_t *frame, size_t n), void *arg, struct err *e)
{
	size_t used = 0;
	int err = 0;

	while (err == 0 && used < n) {
		if (!head_complete(reader))
			err = read_length(reader, data[used++], e);
		if (err == 0 && head_complete(reader))
			err = read_payload(reader, data + used, n - used, fn, arg, &used, e);
	}
	return err;
}

int frame_write(const void *data, size_t n, struct buf *out)
{
	uint8_t head[VARINT_MAX];
	size_t head_len;
	int r;

	if (n > FRAME_MAX)
		return -EFBIG;
	head_len = varint_put(head, n);
	r = buf_reserve(out, head_len + n);
	if (r < 0)
		return r;
	buf_append(out, head, head_len);
	return buf_append(out, data, n);
}
