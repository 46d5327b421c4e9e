/*
 * Splits a response of Kubo, which is a sequence of JSON values (with or without line breaks), into
 * single values as bytes arrive. The parser buffers at most one value, and does no I/O. The caller
 * owns it, and uses it from one thread at a time.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "util/buf.h"
#include "util/err.h"
#include "util/json_place.h"

#define STREAM_DEPTH_MAX 16 /* levels of objects and arrays; Kubo's responses have at most 4 */

/* The state of the parser. */
struct stream {
	struct buf value; /* the bytes of the value that is being received */
	/* The nesting depth at the end of @value, and whether that position is inside a string. */
	struct json_place at;
};

/* Receives one JSON value, which the parser releases after the callback. A negative result stops
 * stream_feed, which returns it. */
typedef int (*stream_each)(void *arg, json_t *value, struct err *e);

/* Initialises a parser for values of at most @max_value bytes. */
void stream_init(struct stream *stream, size_t max_value);

/* Frees the buffer of the parser. */
void stream_deinit(struct stream *stream);

/* Parses the next @n bytes, and calls @each for every value that they complete. Returns 0, -EBADMSG
 * if the input is not a sequence of JSON objects and arrays, or -EFBIG if a value exceeds the
 * limit. After a failure, only stream_deinit may be called. */
int stream_feed(struct stream *stream, const void *bytes, size_t n, stream_each each, void *arg,
		struct err *e);

/* Checks the end of the input. Returns 0, or -EBADMSG if the last value is incomplete. */
int stream_end(const struct stream *stream, struct err *e);
