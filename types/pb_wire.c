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

static size_t put_tag(uint8_t *to, unsigned field, enum pb_wire wire, uint64_t value)
{
	const size_t n = varint_put(to, (uint64_t)field << 3 | wire);

	return n + varint_put(to + n, value);
}

void pb_put_uint(struct pb_writer *writer, unsigned field, uint64_t value)
{
	uint8_t bytes[2 * VARINT_MAX];

	if (writer->error == 0)
		writer->error =
		    buf_append(writer->out, bytes, put_tag(bytes, field, PB_VARINT, value));
}

void pb_put_bytes(struct pb_writer *writer, unsigned field, const void *data, size_t n)
{
	uint8_t head[2 * VARINT_MAX];
	const size_t head_len = put_tag(head, field, PB_BYTES, n);

	if (!data || writer->error < 0)
		return;
	writer->error = buf_reserve(writer->out, head_len + n);
	if (writer->error < 0)
		return;
	memcpy(writer->out->data + writer->out->len, head, head_len);
	memcpy(writer->out->data + writer->out->len + head_len, data, n);
	writer->out->len += head_len + n;
}

void pb_embed_more(struct pb_writer *writer, unsigned field, size_t from, size_t more)
{
	uint8_t head[2 * VARINT_MAX];
	const size_t n = put_tag(head, field, PB_BYTES, writer->out->len - from + more);

	if (writer->error == 0)
		writer->error = buf_reserve(writer->out, n);
	if (writer->error < 0)
		return;
	if (writer->out->len > from)
		memmove(writer->out->data + from + n, writer->out->data + from,
			writer->out->len - from);
	memcpy(writer->out->data + from, head, n);
	writer->out->len += n;
}

int pb_end(struct pb_writer *writer)
{
	if (writer->error < 0)
		writer->out->len = writer->before;
	return writer->error;
}
