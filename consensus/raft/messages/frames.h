/*
 * Splits the byte stream between two raft peers into frames. A frame has a header, a message, and
 * optional bulk data, such as a snapshot.
 *
 * The parser accepts bytes in pieces of any size. It checks lengths before it stores anything, and
 * allocates memory as the data arrive, not as the header announces them. It does no I/O, and one
 * thread at a time may use it.
 *
 * Source: "Raft between peers" in docs/dev/formats.md.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

#define FRAMES_HEAD 13                /* Size of an encoded frame header in bytes. */
#define FRAMES_DATA_FIRST (64u << 10) /* Initial size in bytes of the buffer for bulk data. */

/* The decoded header of a frame. */
struct frames_head {
	uint8_t kind;
	uint32_t len;  /* Length of the message in bytes. */
	uint64_t data; /* Length in bytes of the bulk data that follow the message. */
};

/* Receives a complete frame. The message @body is valid during the call. @data is the bulk data or
 * NULL, and the callback must free it with raft_free. Returns 0 or -errno. After an error, the
 * parser is unusable and must be freed with frames_clear. */
typedef int (*frames_fn)(void *arg, const struct frames_head *head, const uint8_t *body, void *data,
			 struct err *e);

/* The frame parser of one stream. */
struct frames {
	/* Maximum bytes of a message. The frames_fn that receives a frame may change the limit for
	 * the next frame. */
	uint32_t len_max;
	uint64_t data_max; /* Maximum bytes of bulk data in a frame. */
	struct buf part;   /* The header and message of the current frame, as far as received. */
	uint8_t *data;     /* The bulk data of the current frame, as far as received. */
	size_t data_len, data_cap;
};

/* Initialises a parser with limits in bytes for the message and the bulk data of a frame. */
void frames_init(struct frames *frames, uint32_t len_max, uint64_t data_max);

/* Frees the parser's buffers, including any incomplete frame. */
void frames_clear(struct frames *frames);

/* Parses the next @n bytes of the stream, and calls @fn for each complete frame. Returns 0, -EFBIG
 * if a length exceeds its limit, -ENOMEM, or the error of @fn. */
int frames_feed(struct frames *frames, const uint8_t *bytes, size_t n, frames_fn fn, void *arg,
		struct err *e);

/* Encodes the frame header @head into @out. */
void frames_put_head(const struct frames_head *head, uint8_t out[FRAMES_HEAD]);
