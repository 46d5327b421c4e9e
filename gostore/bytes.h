/*
 * Reads numbers and strings from the bytes of a file, without copying or owning them. Any thread
 * may call the functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A borrowed range of bytes. */
struct span {
	const uint8_t *p;
	size_t n;
};

/* A read position that never passes @end. After a malformed or truncated value, @bad stays set, and
 * all further reads return 0 or an empty span. */
struct cursor {
	const uint8_t *p, *end;
	bool bad;
};

/* Returns a cursor at the start of @bytes. */
static inline struct cursor cursor_of(struct span bytes)
{
	return (struct cursor){ bytes.p, bytes.n > 0 ? bytes.p + bytes.n : bytes.p, false };
}

/* Consumes and returns the next @n bytes. */
struct span cursor_take(struct cursor *cursor, uint64_t n);

/* Consumes and returns an unsigned varint. */
uint64_t cursor_varint(struct cursor *cursor);

/* Consumes a varint length and that many bytes, and returns the bytes. */
struct span cursor_string(struct cursor *cursor);

/* Return the little-endian (le) or big-endian (be) number at @data. The caller checks the
 * bounds. */
uint16_t bytes_le16(const uint8_t *data);
uint32_t bytes_le32(const uint8_t *data);
uint64_t bytes_le64(const uint8_t *data);
uint16_t bytes_be16(const uint8_t *data);
uint32_t bytes_be32(const uint8_t *data);
uint64_t bytes_be64(const uint8_t *data);

/* Returns whether @text is a prefix of @bytes. */
bool bytes_begin_with(struct span bytes, const char *text);

/* Returns whether @bytes has exactly the characters of @text. */
bool bytes_equal(struct span bytes, const char *text);

/* Returns the CRC-32C @crc, updated with @n more bytes. Pass 0 to start a checksum. */
uint32_t bytes_crc32c(uint32_t crc, const uint8_t *data, size_t n);
