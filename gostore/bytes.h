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

/* Returns a cursor at the start of @s. */
static inline struct cursor cursor_of(struct span s)
{
	return (struct cursor){ s.p, s.n > 0 ? s.p + s.n : s.p, false };
}

/* Consumes and returns the next @n bytes. */
struct span cursor_take(struct cursor *c, uint64_t n);

/* Consumes and returns an unsigned varint. */
uint64_t cursor_varint(struct cursor *c);

/* Consumes a varint length and that many bytes, and returns the bytes. */
struct span cursor_string(struct cursor *c);

/* Return the little-endian (le) or big-endian (be) number at @p. The caller checks the bounds. */
uint16_t bytes_le16(const uint8_t *p);
uint32_t bytes_le32(const uint8_t *p);
uint64_t bytes_le64(const uint8_t *p);
uint16_t bytes_be16(const uint8_t *p);
uint32_t bytes_be32(const uint8_t *p);
uint64_t bytes_be64(const uint8_t *p);

/* Returns whether @text is a prefix of @s. */
bool bytes_begin_with(struct span s, const char *text);

/* Returns whether @s has exactly the characters of @text. */
bool bytes_equal(struct span s, const char *text);

/* Returns the CRC-32C @crc, updated with @n more bytes. Pass 0 to start a checksum. */
uint32_t bytes_crc32c(uint32_t crc, const uint8_t *p, size_t n);
