#include "types/pb_wire.h"

#include <errno.h>
#include <string.h>

#include "util/varint.h"

#define WIRE_GROUP_END 4
#define FIELD_NUMBER_MAX ((1u << 29) - 1)

static int read_varint(struct pb_reader *reader, uint64_t *ret)
{
	int n = varint_get(reader->p, (size_t)(reader->end - reader->p), 0, ret);

	if (n < 0)
		return -EBADMSG;
	reader->p += n;
	return 0;
}

static int read_tag(struct pb_reader *reader, struct pb_field *ret)
{
	if (read_varint(reader, &ret->value) < 0 || ret->value >> 3 == 0 ||
	    ret->value >> 3 > FIELD_NUMBER_MAX)
		return -EBADMSG;
	ret->number = (uint32_t)(ret->value >> 3);
	ret->wire = (enum pb_wire)(ret->value & 7);
	return 0;
}

static int pb_wire_skip(struct pb_reader *reader, size_t n)
{
	if (n > (size_t)(reader->end - reader->p))
		return -EBADMSG;
	reader->p += n;
	return 0;
}

/* Reads the value after a tag, except for groups. */
static int read_value(struct pb_reader *reader, struct pb_field *ret)
{
	switch (ret->wire) {
	case PB_VARINT:
		return read_varint(reader, &ret->value);
	case PB_BYTES:
		if (read_varint(reader, &ret->value) < 0 ||
		    ret->value > (size_t)(reader->end - reader->p))
			return -EBADMSG;
		ret->p = reader->p;
		ret->n = (size_t)ret->value;
		reader->p += ret->n;
		return 0;
	case PB_FIXED64:
		return pb_wire_skip(reader, 8);
	case PB_FIXED32:
		return pb_wire_skip(reader, 4);
	default:
		return -EBADMSG;
	}
}

/* Not inlined: its array would add a stack-protector check to every field. */
static __attribute__((noinline)) int skip_group(struct pb_reader *reader, uint32_t number)
{
	uint32_t open[PB_GROUPS_MAX];
	size_t depth = 0;

	open[depth++] = number;
	while (depth > 0) {
		struct pb_field inner;

		if (read_tag(reader, &inner) < 0)
			return -EBADMSG;
		if (inner.wire == PB_GROUP) {
			if (depth == PB_GROUPS_MAX)
				return -EBADMSG;
			open[depth++] = inner.number;
		} else if (inner.wire == WIRE_GROUP_END) {
			if (open[--depth] != inner.number)
				return -EBADMSG;
		} else if (read_value(reader, &inner) < 0) {
			return -EBADMSG;
		}
	}
	return 0;
}

int pb_next(struct pb_reader *reader, struct pb_field *ret)
{
	int err;

	if (reader->p == reader->end)
		return 0;
	if (read_tag(reader, ret) < 0)
		return -EBADMSG;
	err = ret->wire == PB_GROUP ? skip_group(reader, ret->number) : read_value(reader, ret);
	return err < 0 ? err : 1;
}

int pb_last(const uint8_t *data, size_t n, struct pb_field *ret, unsigned n_ret)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field field;
	int more;

	while ((more = pb_next(&reader, &field)) == 1) {
		if (field.number >= n_ret)
			continue;
		if (field.wire == PB_VARINT)
			ret[field.number].value = field.value;
		if (field.wire == PB_BYTES) {
			ret[field.number].p = field.p;
			ret[field.number].n = field.n;
		}
	}
	return more;
}

/* The head of a field is its tag, and its value or length. Each of them normally has one byte. */
struct head {
	uint64_t tag, value;
	size_t len;
};

static inline struct head head_of(unsigned field, enum pb_wire wire, uint64_t value)
{
	const uint64_t tag = (uint64_t)field << 3 | wire;

	return (struct head){ tag, value,
			      (tag | value) < 0x80 ? 2 : varint_len(tag) + varint_len(value) };
}

static inline void put_head(uint8_t *to, struct head head)
{
	if (head.len > 2) {
		varint_put(to + varint_put(to, head.tag), head.value);
		return;
	}
	to[0] = (uint8_t)head.tag;
	to[1] = (uint8_t)head.value;
}

/* Adds @n bytes to the output. Returns their address, or NULL if the writer has failed. */
static inline uint8_t *extend(struct pb_writer *writer, size_t n)
{
	struct buf *out = writer->out;

	if (writer->error == 0 && out->cap - out->len < n)
		writer->error = buf_reserve(out, n);
	if (writer->error < 0)
		return NULL;
	out->len += n;
	return out->data + out->len - n;
}

void pb_put_uint(struct pb_writer *writer, unsigned field, uint64_t value)
{
	const struct head head = head_of(field, PB_VARINT, value);
	uint8_t *to = extend(writer, head.len);

	if (to)
		put_head(to, head);
}

void pb_put_bytes(struct pb_writer *writer, unsigned field, const void *data, size_t n)
{
	const struct head head = head_of(field, PB_BYTES, n);
	uint8_t *to = data ? extend(writer, head.len + n) : NULL;

	if (!to)
		return;
	put_head(to, head);
	memcpy(to + head.len, data, n);
}

void pb_embed_more(struct pb_writer *writer, unsigned field, size_t from, size_t more)
{
	const size_t n = writer->out->len - from;
	const struct head head = head_of(field, PB_BYTES, n + more);
	uint8_t *end = extend(writer, head.len);

	if (!end)
		return;
	memmove(end - n + head.len, end - n, n);
	put_head(end - n, head);
}

int pb_end(struct pb_writer *writer)
{
	if (writer->error < 0)
		writer->out->len = writer->before;
	return writer->error;
}
