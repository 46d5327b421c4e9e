#include "util/base_enc.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#define BAD 0xff /* in the tables below: not a digit */

static const char digits_32[] = "abcdefghijklmnopqrstuvwxyz234567";
static const char digits_36[] = "0123456789abcdefghijklmnopqrstuvwxyz";
static const char digits_58[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
static const char digits_64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* The values of digits. */
static uint8_t value_2[256], value_16[256], value_32[256], value_32hex[256], value_36[256],
    value_58[256], value_58flickr[256], value_64[256], value_64url[256];
/* The base32 digits of 0 to 1023, two per entry. */
#define PAIRS_32 2048
static uint8_t pairs_32_lower[PAIRS_32], pairs_32_upper[PAIRS_32];

static void fill(uint8_t value[256], const char *digits, size_t n, bool any_case)
{
	memset(value, BAD, 256);
	for (size_t i = 0; i < n; i++) {
		value[(uint8_t)digits[i]] = (uint8_t)i;
		if (any_case)
			value[toupper(digits[i])] = (uint8_t)i;
	}
}

__attribute__((constructor)) static void fill_all(void)
{
	static const char flickr[] = "123456789abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ";

	fill(value_2, digits_36, 2, false);
	fill(value_16, digits_36, 16, true);
	fill(value_32, digits_32, 32, true);
	fill(value_32hex, digits_36, 32, true);
	fill(value_36, digits_36, 36, true);
	fill(value_58, digits_58, 58, false);
	fill(value_58flickr, flickr, 58, false);
	fill(value_64, digits_64, 64, false);
	fill(value_64url, digits_64, 62, false);
	value_64url['-'] = 62;
	value_64url['_'] = 63;
	for (size_t i = 0; i < PAIRS_32; i++) {
		pairs_32_lower[i] = (uint8_t)digits_32[i & 1 ? i >> 1 & 31 : i >> 6];
		pairs_32_upper[i] = (uint8_t)toupper(pairs_32_lower[i]);
	}
}

/*
 * Encodings with a whole number of bits per digit.
 */

int base16_encode(struct buf *out, const uint8_t *data, size_t n)
{
	uint8_t *to;
	int r = n > SIZE_MAX / 2 ? -EFBIG : buf_reserve(out, 2 * n);

	if (r < 0)
		return r;
	to = out->data + out->len;
	for (size_t i = 0; i < n; i++) {
		*to++ = (uint8_t)digits_36[data[i] >> 4];
		*to++ = (uint8_t)digits_36[data[i] & 15];
	}
	out->len += 2 * n;
	return 0;
}

static inline void base32_group(uint8_t to[8], uint64_t bits, const uint8_t pairs[PAIRS_32])
{
	memcpy(to, &pairs[bits >> 30 << 1], 2);
	memcpy(to + 2, &pairs[(bits >> 20 & 1023) << 1], 2);
	memcpy(to + 4, &pairs[(bits >> 10 & 1023) << 1], 2);
	memcpy(to + 6, &pairs[(bits & 1023) << 1], 2);
}

static inline uint64_t load_40(const uint8_t *data)
{
	uint32_t first;

	memcpy(&first, data, sizeof(first));
	return (uint64_t)__builtin_bswap32(first) << 8 | data[4];
}

static int base32_encode(struct buf *out, const uint8_t *data, size_t n,
			 const uint8_t pairs[PAIRS_32])
{
	uint64_t rest = 0;
	uint8_t *to, *end;
	size_t len, i;
	int r;

	if (n > SIZE_MAX / 8 - 1)
		return -EFBIG;
	len = (n * 8 + 4) / 5;
	r = buf_reserve(out, len);
	if (r < 0)
		return r;
	to = out->data + out->len;
	end = to + len;
	for (i = 0; i + 5 <= n; i += 5, to += 8)
		base32_group(to, load_40(data + i), pairs);
	for (unsigned shift = 32; i < n; i++, shift -= 8)
		rest |= (uint64_t)data[i] << shift;
	for (; to < end; rest <<= 5)
		*to++ = pairs[2 * (rest >> 35 & 31) + 1];
	out->len += len;
	return 0;
}

int base32_lower_encode(struct buf *out, const uint8_t *data, size_t n)
{
	return base32_encode(out, data, n, pairs_32_lower);
}

int base32_upper_encode(struct buf *out, const uint8_t *data, size_t n)
{
	return base32_encode(out, data, n, pairs_32_upper);
}

int base64_encode(struct buf *out, const uint8_t *data, size_t n)
{
	size_t i, len;
	uint8_t *to;
	int r;

	if (n > SIZE_MAX / 2)
		return -EFBIG;
	len = (n + 2) / 3 * 4;
	r = buf_reserve(out, len);
	if (r < 0)
		return r;
	to = out->data + out->len;
	for (i = 0; i < n; i += 3) {
		size_t left = n - i;
		uint32_t bits = (uint32_t)data[i] << 16;

		if (left > 1)
			bits |= (uint32_t)data[i + 1] << 8;
		if (left > 2)
			bits |= data[i + 2];
		*to++ = (uint8_t)digits_64[bits >> 18];
		*to++ = (uint8_t)digits_64[bits >> 12 & 63];
		*to++ = left > 1 ? (uint8_t)digits_64[bits >> 6 & 63] : '=';
		*to++ = left > 2 ? (uint8_t)digits_64[bits & 63] : '=';
	}
	out->len += len;
	return 0;
}

/* @bits per digit. The bits left at the end must be zero, and fewer than a digit. */
static int bits_decode(const uint8_t value[256], unsigned bits, const char *text, size_t n,
		       uint8_t *out, size_t cap)
{
	uint32_t acc = 0;
	unsigned have = 0;
	size_t len = 0;

	for (size_t i = 0; i < n; i++) {
		uint8_t digit = value[(uint8_t)text[i]];

		if (digit == BAD)
			return -EINVAL;
		acc = acc << bits | digit;
		have += bits;
		if (have < 8)
			continue;
		have -= 8;
		if (len == cap)
			return -EFBIG;
		out[len++] = (uint8_t)(acc >> have);
		acc &= (1u << have) - 1;
	}
	return have >= bits || acc ? -EINVAL : (int)len;
}

/* Text padded with '=' to a multiple of @group digits; the padding is required. */
static int padded_decode(const uint8_t value[256], unsigned bits, size_t group, const char *text,
			 size_t n, uint8_t *out, size_t cap)
{
	size_t pad = 0;

	if (n % group)
		return -EINVAL;
	while (pad < n && pad < group && text[n - 1 - pad] == '=')
		pad++;
	return pad == group ? -EINVAL : bits_decode(value, bits, text, n - pad, out, cap);
}

int base16_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return bits_decode(value_16, 4, text, n, out, cap);
}

int base32_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	const uint8_t *chars = (const uint8_t *)text;
	size_t len = 0, i = 0;
	int r;

	for (; n - i >= 8 && cap - len >= 5; i += 8, len += 5) {
		uint64_t bits = 0;
		uint8_t seen = 0;

		for (size_t k = 0; k < 8; k++) {
			uint8_t digit = value_32[chars[i + k]];

			seen |= digit;
			bits = bits << 5 | digit;
		}
		if (seen & 0x80)
			return -EINVAL;
		out[len] = (uint8_t)(bits >> 32);
		out[len + 1] = (uint8_t)(bits >> 24);
		out[len + 2] = (uint8_t)(bits >> 16);
		out[len + 3] = (uint8_t)(bits >> 8);
		out[len + 4] = (uint8_t)bits;
	}
	r = bits_decode(value_32, 5, text + i, n - i, out + len, cap - len);
	return r < 0 ? r : (int)len + r;
}

int base64_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return padded_decode(value_64, 6, 4, text, n, out, cap);
}

/*
 * Encodings of one big number, least significant limb first. Each leading zero byte is a leading
 * zero digit.
 */

#define LIMBS_MAX (BASE_ENC_MAX / 4 + 1)

struct radix {
	uint32_t base;
	unsigned chunk;      /* digits that fit into 32 bits */
	uint32_t chunk_base; /* @base to the power of @chunk */
};

static const struct radix radix_36 = { 36, 6, 2176782336u };
static const struct radix radix_58 = { 58, 5, 656356768u };

/* Divides by @divisor and returns the remainder. Inline, because a constant divisor makes it twice
 * as fast. */
static inline __attribute__((always_inline)) uint32_t limbs_div(uint32_t *limb, size_t *used,
								uint32_t divisor)
{
	uint64_t rest = 0;

	for (size_t i = *used; i-- > 0;) {
		rest = rest << 32 | limb[i];
		limb[i] = (uint32_t)(rest / divisor);
		rest %= divisor;
	}
	while (*used > 0 && limb[*used - 1] == 0)
		--*used;
	return (uint32_t)rest;
}

static inline __attribute__((always_inline)) int number_encode(struct buf *out, const uint8_t *data,
							       size_t n, const struct radix *radix,
							       const char *digits)
{
	char text[BASE_ENC_MAX * 2]; /* filled from the end; base 36 needs 1.55 digits per byte */
	uint32_t limb[LIMBS_MAX];
	size_t zeros = 0, used, at = sizeof(text);

	if (n > BASE_ENC_MAX)
		return -EFBIG;
	while (zeros < n && data[zeros] == 0)
		zeros++;
	used = (n - zeros + 3) / 4;
	memset(limb, 0, used * sizeof(*limb));
	for (size_t i = 0; i < n - zeros; i++)
		limb[i / 4] |= (uint32_t)data[n - 1 - i] << (8 * (i % 4));
	while (used > 0) {
		uint32_t rest = limbs_div(limb, &used, radix->chunk_base);

		/* The most significant chunk has no leading zero digits. */
		for (unsigned k = 0; used > 0 ? k < radix->chunk : rest > 0; k++) {
			text[--at] = digits[rest % radix->base];
			rest /= radix->base;
		}
	}
	for (size_t i = 0; i < zeros; i++)
		text[--at] = digits[0];
	return buf_append(out, text + at, sizeof(text) - at);
}

int base36_encode(struct buf *out, const uint8_t *data, size_t n)
{
	return number_encode(out, data, n, &radix_36, digits_36);
}

int base58_encode(struct buf *out, const uint8_t *data, size_t n)
{
	return number_encode(out, data, n, &radix_58, digits_58);
}

/* limb = limb * @mul + @add; -EFBIG: needs more than @max limbs. */
static int limbs_mul_add(uint32_t *limb, size_t *used, size_t max, uint32_t mul, uint32_t add)
{
	uint64_t carry = add;

	for (size_t i = 0; i < *used; i++) {
		carry += (uint64_t)limb[i] * mul;
		limb[i] = (uint32_t)carry;
		carry >>= 32;
	}
	if (carry == 0)
		return 0;
	if (*used == max)
		return -EFBIG;
	limb[(*used)++] = (uint32_t)carry;
	return 0;
}

/* Writes @zeros zero bytes, then the number, most significant byte first. */
static int limbs_store(const uint32_t *limb, size_t used, size_t zeros, uint8_t *out, size_t cap)
{
	size_t len = used * 4;

	if (used > 0)
		len -= (size_t)__builtin_clz(limb[used - 1]) / 8;
	if (zeros > cap || len > cap - zeros)
		return -EFBIG;
	memset(out, 0, zeros);
	for (size_t i = 0; i < len; i++)
		out[zeros + len - 1 - i] = (uint8_t)(limb[i / 4] >> (8 * (i % 4)));
	return (int)(zeros + len);
}

static int number_decode(const char *text, size_t n, const struct radix *radix,
			 const uint8_t value[256], uint8_t *out, size_t cap)
{
	uint32_t limb[LIMBS_MAX];
	size_t used = 0, zeros = 0, i, max = cap / 4 + 1;

	if (max > LIMBS_MAX)
		max = LIMBS_MAX;
	while (zeros < n && value[(uint8_t)text[zeros]] == 0)
		zeros++;
	for (i = zeros; i < n;) {
		uint32_t mul = 1, add = 0;

		for (unsigned k = 0; k < radix->chunk && i < n; k++, i++) {
			uint8_t digit = value[(uint8_t)text[i]];

			if (digit == BAD)
				return -EINVAL;
			mul *= radix->base;
			add = add * radix->base + digit;
		}
		if (limbs_mul_add(limb, &used, max, mul, add) < 0)
			return -EFBIG;
	}
	return limbs_store(limb, used, zeros, out, cap);
}

int base36_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return number_decode(text, n, &radix_36, value_36, out, cap);
}

int base58_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	return number_decode(text, n, &radix_58, value_58, out, cap);
}

int multibase_decode(const char *text, size_t n, uint8_t *out, size_t cap)
{
	if (n == 0)
		return -EINVAL;
	switch (*text++) {
	case '\0':
		if (n - 1 > cap || n - 1 > BASE_ENC_MAX)
			return -EFBIG;
		memcpy(out, text, n - 1);
		return (int)n - 1;
	case '0':
		return bits_decode(value_2, 1, text, n - 1, out, cap);
	case 'f':
	case 'F':
		return base16_decode(text, n - 1, out, cap);
	case 'b':
	case 'B':
		return base32_decode(text, n - 1, out, cap);
	case 'c':
	case 'C':
		return padded_decode(value_32, 5, 8, text, n - 1, out, cap);
	case 'v':
	case 'V':
		return bits_decode(value_32hex, 5, text, n - 1, out, cap);
	case 't':
	case 'T':
		return padded_decode(value_32hex, 5, 8, text, n - 1, out, cap);
	case 'k':
	case 'K':
		return base36_decode(text, n - 1, out, cap);
	case 'z':
		return base58_decode(text, n - 1, out, cap);
	case 'Z':
		return number_decode(text, n - 1, &radix_58, value_58flickr, out, cap);
	case 'm':
		return bits_decode(value_64, 6, text, n - 1, out, cap);
	case 'M':
		return base64_decode(text, n - 1, out, cap);
	case 'u':
		return bits_decode(value_64url, 6, text, n - 1, out, cap);
	case 'U':
		return padded_decode(value_64url, 6, 4, text, n - 1, out, cap);
	default:
		return -EINVAL;
	}
}

int percent_encode(struct buf *out, const void *data, size_t n, const char *keep)
{
	const uint8_t *at = data;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		uint8_t byte = at[i];

		if (value_36[byte] != BAD || (byte && (strchr("-_.", byte) || strchr(keep, byte))))
			r = buf_byte(out, byte);
		else
			r = buf_printf(out, "%%%02X", byte);
	}
	return r;
}
