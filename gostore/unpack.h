/*
 * Decompresses blocks of tables. Any thread may call the functions.
 * Source: google/snappy format_description.txt.
 */
#pragma once

#include "gostore/bytes.h"
#include "util/buf.h"

/* Decompresses Snappy data, replacing the content of @out. Returns 0, -ENOMEM, or -EBADMSG if
 * the data is malformed or decompresses to more than the size limit of the buffer @out. */
int unpack_snappy(struct span in, struct buf *out);

/* Decompresses Zstandard data of at most @size decompressed bytes, replacing the content of @out.
 * libzstd is loaded on demand, since few stores need it. Returns 0, -ENOMEM, -EBADMSG if the data
 * is malformed or too large, or -ENOTSUP if the library is not installed. */
int unpack_zstd(struct span in, size_t size, struct buf *out);
