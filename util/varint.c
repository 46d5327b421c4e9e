#include "util/varint.h"

#include <errno.h>

size_t varint_put(uint8_t out[VARINT_MAX], uint64_t value)
{
	size_t n = 0;

	while (value >= 0x80) {
		out[n++] = (uint8_t)(value | 0x80);
		value >>= 7;
	}
	out[n++] = (uint8_t)value;
	return n;
}

size_t varint_len(uint64_t value)
{
	size_t n = 1;

	for (; value >= 0x80; value >>= 7)
		n++;
	return n;
}

int varint_get_long(const uint8_t *data, size_t n, int minimal, uint64_t *ret)
{
	size_t max = minimal ? VARINT_MULTIFORMATS_MAX : VARINT_MAX;
	uint64_t value = 0;

	for (size_t i = 0; i < n && i < max; i++) {
		uint64_t bits = data[i] & 0x7f;

		if (i == VARINT_MAX - 1 && data[i] > 1)
			return -EBADMSG;
		value |= bits << (7 * i);
		if (data[i] & 0x80)
			continue;
		if (minimal && i > 0 && data[i] == 0)
			return -EBADMSG;
		*ret = value;
		return (int)i + 1;
	}
	return -EBADMSG;
}
