/*
 * Unsigned varints (LEB128) as multiformats and protobuf use them. Pure functions.
 * Source: multiformats unsigned-varint; tests/vectors/varint.json.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define VARINT_MAX 10             /* bytes of the longest 64-bit varint */
#define VARINT_MULTIFORMATS_MAX 9 /* bytes of the longest varint in multiformats (63 bits) */

/* Encodes @value as a varint in its shortest form. Returns the number of bytes written. */
size_t varint_put(uint8_t out[VARINT_MAX], uint64_t value);

/* Returns the number of bytes that varint_put writes for @value. */
size_t varint_len(uint64_t value);

/* Implements varint_get for varints of more than one byte. Do not call it directly. */
int varint_get_long(const uint8_t *data, size_t n, int minimal, uint64_t *ret);

/*
 * Decodes a varint from at most @n bytes. Returns the number of bytes read, or -EBADMSG if the
 * varint is truncated or exceeds 64 bits. If @minimal is not 0, the rules of multiformats apply: a
 * varint that exceeds 63 bits or is not in its shortest form also gives -EBADMSG. The function is
 * inline because almost every varint has one byte.
 */
static inline int varint_get(const uint8_t *data, size_t n, int minimal, uint64_t *ret)
{
	if (n == 0 || data[0] >= 0x80)
		return varint_get_long(data, n, minimal, ret);
	*ret = data[0];
	return 1;
}
