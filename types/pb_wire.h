/*
 * Reads and writes the protobuf wire format field by field. Accepts and rejects the same input as
 * Go's parser. Skips the content of groups, protobuf's obsolete form of nested messages. Results
 * point into the input. Any thread may call these functions.
 * Source: protobuf encoding specification.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

#define PB_GROUPS_MAX 64 /* maximum nesting of groups in a skipped field */

/* The wire type of a protobuf field. */
enum pb_wire {
	PB_VARINT = 0,
	PB_FIXED64 = 1,
	PB_BYTES = 2,
	PB_GROUP = 3,
	PB_FIXED32 = 5
};

/* A cursor over the unread bytes of a message. */
struct pb_reader {
	const uint8_t *p, *end;
};

struct pb_field {
	uint32_t number;
	enum pb_wire wire;
	uint64_t value;   /* the value of a PB_VARINT field */
	const uint8_t *p; /* the @n bytes of a PB_BYTES field */
	size_t n;
};

/* Returns a reader for the @n bytes at @data. @data may be NULL if @n is 0, as for an absent
 * field. */
static inline struct pb_reader pb_reader_of(const uint8_t *data, size_t n)
{
	return (struct pb_reader){ data, n > 0 ? data + n : data };
}

/* Reads the next field. Returns 1 for a field, 0 at the end of the message, or -EBADMSG. */
int pb_next(struct pb_reader *reader, struct pb_field *ret);

/*
 * Reads a whole message into the array @ret of @n_ret elements, indexed by field number. A varint
 * field sets only @value of its element, and a PB_BYTES field only @p and @n. If a field repeats,
 * its last occurrence wins. Skips other wire types, and field numbers of @n_ret or higher. The
 * elements of absent fields stay unchanged. Returns 0 or -EBADMSG.
 */
int pb_last(const uint8_t *data, size_t n, struct pb_field *ret, unsigned n_ret);

/* ---- writing ---- */

/*
 * Appends fields to a buffer. After an error, further writes do nothing, and pb_end returns the
 * error.
 */
struct pb_writer {
	struct buf *out;
	size_t before; /* the length of @out when the writer was created */
	int error;     /* the first error as -errno, or 0 */
};

/* Returns a writer that appends to @out. */
static inline struct pb_writer pb_writer_of(struct buf *out)
{
	return (struct pb_writer){ out, out->len, 0 };
}

/* Appends a varint field with the number @field, even if @value is 0. */
void pb_put_uint(struct pb_writer *writer, unsigned field, uint64_t value);

/* Appends a length-delimited field with the @n bytes at @data. Appends nothing if @data is NULL. */
void pb_put_bytes(struct pb_writer *writer, unsigned field, const void *data, size_t n);

/*
 * Writes the header of an embedded message whose last bytes are not in the buffer. The message
 * consists of:
 * - the bytes from the offset @from to the end of the buffer, and
 * - @more further bytes, which the caller sends separately, right after the buffer's content.
 *
 * At @from, the function inserts the tag of @field and the total length of the message. Bitswap
 * uses this to send a block without copying the block into the buffer.
 */
void pb_embed_more(struct pb_writer *writer, unsigned field, size_t from, size_t more);

/* Wraps the bytes from the offset @from to the end of the buffer as an embedded message, by
 * inserting the tag of @field and the length before them. */
static inline void pb_embed(struct pb_writer *writer, unsigned field, size_t from)
{
	pb_embed_more(writer, field, from, 0);
}

/* Finishes writing, and returns 0 if all writes have succeeded. Otherwise removes all that the
 * writer has appended to the buffer, and returns the first error (-ENOMEM or -EFBIG). */
int pb_end(struct pb_writer *writer);
