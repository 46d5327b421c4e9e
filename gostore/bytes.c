#include "gostore/bytes.h"

#include <pthread.h>
#include <string.h>

#include "util/varint.h"

struct span cursor_take(struct cursor *cursor, uint64_t n)
{
	struct span bytes = { cursor->p, n };

	if (n > (size_t)(cursor->end - cursor->p)) {
		cursor->bad = true;
		cursor->p = cursor->end;
		return (struct span){ cursor->end, 0 };
	}
	cursor->p += n;
	return bytes;
}

uint64_t cursor_varint(struct cursor *cursor)
{
	uint64_t value;
	int n = varint_get(cursor->p, (size_t)(cursor->end - cursor->p), 0, &value);

	if (n < 0) {
		cursor->bad = true;
		cursor->p = cursor->end;
		return 0;
	}
	cursor->p += n;
	return value;
}

struct span cursor_string(struct cursor *cursor)
{
	return cursor_take(cursor, cursor_varint(cursor));
}

uint16_t bytes_le16(const uint8_t *data)
{
	uint16_t v;

	memcpy(&v, data, sizeof(v));
	return v;
}

uint32_t bytes_le32(const uint8_t *data)
{
	uint32_t v;

	memcpy(&v, data, sizeof(v));
	return v;
}

uint64_t bytes_le64(const uint8_t *data)
{
	uint64_t value;

	memcpy(&value, data, sizeof(value));
	return value;
}

uint16_t bytes_be16(const uint8_t *data)
{
	return __builtin_bswap16(bytes_le16(data));
}

uint32_t bytes_be32(const uint8_t *data)
{
	return __builtin_bswap32(bytes_le32(data));
}

uint64_t bytes_be64(const uint8_t *data)
{
	return __builtin_bswap64(bytes_le64(data));
}

bool bytes_begin_with(struct span bytes, const char *text)
{
	size_t n = strlen(text);

	return bytes.n >= n && memcmp(bytes.p, text, n) == 0;
}

bool bytes_equal(struct span bytes, const char *text)
{
	return bytes.n == strlen(text) && memcmp(bytes.p, text, bytes.n) == 0;
}

/* ---- CRC-32C, eight bytes at a time ---- */

static uint32_t crc_tables[8][256];
static pthread_once_t crc_once = PTHREAD_ONCE_INIT;

static void fill_tables(void)
{
	for (uint32_t i = 0; i < 256; i++) {
		uint32_t crc = i;

		for (int k = 0; k < 8; k++)
			crc = crc & 1 ? 0x82f63b78u ^ crc >> 1 : crc >> 1;
		crc_tables[0][i] = crc;
	}
	for (int t = 1; t < 8; t++)
		for (uint32_t i = 0; i < 256; i++) {
			uint32_t crc = crc_tables[t - 1][i];

			crc_tables[t][i] = crc_tables[0][crc & 0xff] ^ crc >> 8;
		}
}

uint32_t bytes_crc32c(uint32_t crc, const uint8_t *data, size_t n)
{
	pthread_once(&crc_once, fill_tables);
	crc = ~crc;
	for (; n >= 8; n -= 8, data += 8) {
		uint64_t word = bytes_le64(data) ^ crc;

		crc = 0;
		for (int t = 0; t < 8; t++)
			crc ^= crc_tables[7 - t][word >> 8 * t & 0xff];
	}
	while (n--)
		crc = crc_tables[0][(crc ^ *data++) & 0xff] ^ crc >> 8;
	return ~crc;
}
