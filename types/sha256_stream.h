/* SHA-256 of bytes that arrive in pieces. One thread at a time may use a stream. */
#pragma once

#include <stddef.h>

#define SHA256_TEXT_MAX 65 /* the digest in hexadecimal digits, with a terminating zero */

struct sha256_stream;

/* Returns a new stream, or NULL if memory is short. */
struct sha256_stream *sha256_stream_new(void);

/* Frees @stream, which may be NULL. */
void sha256_stream_free(struct sha256_stream *stream);

/* Hashes the next @n bytes. */
void sha256_stream_add(struct sha256_stream *stream, const void *data, size_t n);

/* Writes the digest as sha256sum prints it. The stream then begins anew. */
void sha256_stream_end(struct sha256_stream *stream, char out[SHA256_TEXT_MAX]);
