/*
 * The wire format of remote calls: consecutive msgpack objects without length prefixes. The client
 * sends a ServiceID, which names the method, and then the arguments. The server sends pairs of a
 * response header and a value.
 *
 * The module does no I/O. One thread at a time may use a struct gorpc_frames, which owns its
 * buffer.
 *
 * Source: go-libp2p-gorpc 0.6; "RPC" in docs/dev/network.md;
 * tests/vectors/cluster-rpc-streams.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/rpc/gorpc.h"
#include "types/msgpack.h"
#include "util/buf.h"
#include "util/err.h"

/* Maximum buffered bytes of one call. It leaves room for an incomplete value, and for data that
 * arrives while the method has paused the delivery of arguments (gorpc_hold). */
#define GORPC_BUFFER_MAX (GORPC_VALUE_MAX + (512u << 10))

/* The role of a msgpack object, which follows from its position in the stream. */
enum gorpc_frame {
	GORPC_FRAME_ID,
	GORPC_FRAME_ARGUMENT,
	GORPC_FRAME_HEADER,
	GORPC_FRAME_VALUE,
};

/* Splits the bytes that one side of a call sends into msgpack objects. */
struct gorpc_frames {
	bool of_caller; /* True if the bytes come from the client, false if from the server. */
	size_t n;       /* The number of complete objects so far. */
	struct buf in;
	/* The offset in @in of the first byte that gorpc_frames_next has not returned yet. */
	size_t at;
	struct mp_scan scan; /* The progress in finding the end of the current object. */
};

/* Initialises @frames. @of_caller is true if the bytes will come from the client, and false if they
 * will come from the server. */
void gorpc_frames_init(struct gorpc_frames *frames, bool of_caller);

/* Discards the buffered bytes and frees the buffer. */
void gorpc_frames_clear(struct gorpc_frames *frames);

/* Buffers @n received bytes. Returns 0, -EFBIG above GORPC_BUFFER_MAX, or -ENOMEM. */
int gorpc_frames_feed(struct gorpc_frames *frames, const uint8_t *data, size_t n);

/* Takes the next complete object from the buffer. *ret is valid until the next gorpc_frames_feed or
 * gorpc_frames_clear. Returns 1 if an object was taken, 0 if more bytes are needed, -EBADMSG for
 * invalid msgpack, or -EFBIG if the object is too large. */
int gorpc_frames_next(struct gorpc_frames *frames, enum gorpc_frame *ret_kind, const uint8_t **ret,
		      size_t *ret_n);

/* Returns the number of buffered bytes that gorpc_frames_next has not returned yet. */
size_t gorpc_frames_waiting(const struct gorpc_frames *frames);

/* A ServiceID: the first object of a call, which names the method. */
struct gorpc_id {
	char service[GORPC_NAME_MAX + 1], method[GORPC_NAME_MAX + 1];
};

/* Appends @id to @out as msgpack. Returns 0 or -errno. */
int gorpc_id_write(const struct gorpc_id *id, struct buf *out);

/* Decodes a ServiceID. Returns 0, or -EBADMSG if it is malformed, or a name is too long or contains
 * a zero byte. */
int gorpc_id_read(const uint8_t *data, size_t n, struct gorpc_id *ret, struct err *e);

/* A decoded response header. */
struct gorpc_header {
	bool failed;
	/* The kind of error, if @failed is true. An unknown kind is read as GORPC_SERVER. */
	enum gorpc_error type;
	/* The error message in UTF-8, or "" unless @failed is true. */
	char error[GORPC_ERROR_TEXT_MAX + 1];
};

/* Appends a response header for the method @id to @out. @error is the error message, or NULL for
 * success. Returns 0 or -errno. */
int gorpc_header_write(const struct gorpc_id *id, enum gorpc_error type, const char *error,
		       struct buf *out);

/* Decodes a response header. Returns 0, or -EBADMSG if it is malformed. */
int gorpc_header_read(const uint8_t *data, size_t n, struct gorpc_header *ret, struct err *e);
