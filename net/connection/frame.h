/*
 * Reads and writes length-prefixed frames, which the libp2p protocols "identify", "gossip" and
 * "bitswap" use. A frame is an unsigned varint with the length of the payload, followed by the
 * payload.
 *
 * Threads: one thread at a time for each reader.
 * Ownership: a reader owns the buffer of its incomplete frame, which frame_reader_clear frees.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

/* Reassembles frames from bytes that arrive in pieces of any size. */
struct frame_reader {
	size_t max;      /* The largest accepted payload, in bytes. */
	struct buf body; /* The part of the current payload that has arrived. */
	uint8_t head[4]; /* The length prefix of the current frame. */
	/* @n_head counts the bytes in @head. @want is the payload length that they encode. */
	size_t n_head, want;
};

/* Initialises a reader that accepts payloads of up to @max bytes. */
void frame_reader_init(struct frame_reader *reader, size_t max);

/* Discards an incomplete frame and frees its buffer. The reader can be used again. */
void frame_reader_clear(struct frame_reader *reader);

/*
 * Consumes @n received bytes, and calls @fn with the payload of each complete frame. Returns 0, or
 * one of these errors, after which no more bytes may be fed:
 *  - The first negative result of @fn.
 *  - -EFBIG if a payload exceeds reader->max.
 *  - -EPROTO if a length prefix has more than 4 bytes, or is not the shortest encoding of the
 *    length.
 *  - -ENOMEM.
 */
int frame_feed(struct frame_reader *reader, const uint8_t *data, size_t n,
	       int (*fn)(void *arg, const uint8_t *frame, size_t n), void *arg, struct err *e);

/* Appends a frame with the payload @data of @n bytes to @out. Returns 0, -ENOMEM, or -EFBIG if @n
 * needs a prefix of more than 4 bytes or @out would grow beyond its maximum size, out->max. */
int frame_write(const void *data, size_t n, struct buf *out);
