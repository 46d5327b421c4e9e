/*
 * Reads and writes the protobuf wire format field by field. Accepts and rejects the same as Go's
 * parser; groups are skipped. Results point into the input; any thread.
 * Source: protobuf encoding specification.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

#define PB_GROUPS_MAX 64 /* nested groups in an unknown field */

enum pb_wire {
	PB_VARINT = 0,
	PB_FIXED64 = 1,
	PB_BYTES = 2,
	PB_GROUP = 3,
	PB_FIXED32 = 5
};

struct pb_reader {
	const uint8_t *p, *end;
};

struct pb_field {
	uint32_t number;
	enum pb_wire wire;
	uint64_t value;   /* for PB_VARINT */
	const uint8_t *p; /* for PB_BYTES */
	size_t n;
};

/* @p may be NULL if @n is 0, as for an absent field. */
static inline struct pb_reader pb_reader_of(const uint8_t *p, size_t n)
{
	return (struct pb_reader){ p, n > 0 ? p + n : p };
}

/* Reads the next field: 1; 0: end; -EBADMSG. */
int pb_next(struct pb_reader *r, struct pb_field *ret);

/* Finds the last number and the last bytes of each field of a message whose number is below @n_ret,
 * and stores them at that index of @ret, which keeps its value for an absent field. -EBADMSG: the
 * message is malformed. */
int pb_last(const uint8_t *p, size_t n, struct pb_field *ret, unsigned n_ret);

/* ---- writing: appends to @out, and does nothing after the first error ---- */

struct pb_writer {
	struct buf *out;
	size_t before; /* bytes that @out already had */
	int error;
};

static inline struct pb_writer pb_writer_of(struct buf *out)
{
	return (struct pb_writer){ out, out->len, 0 };
}

void pb_put_uint(struct pb_writer *w, unsigned field, uint64_t v);
void pb_put_bytes(struct pb_writer *w, unsigned field, const void *p, size_t n); /* NULL: none */
/* Makes all that was appended since @out had @from bytes an embedded message, which ends with @more
 * bytes that the caller sends by itself. */
void pb_embed_more(struct pb_writer *w, unsigned field, size_t from, size_t more);
static inline void pb_embed(struct pb_writer *w, unsigned field, size_t from)
{
	pb_embed_more(w, field, from, 0);
}
int pb_end(struct pb_writer *w); /* returns the error, after which @out is as before */
