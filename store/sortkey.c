#include "store/sortkey.h"

#include <errno.h>
#include <string.h>

#include "types/hash.h"
#include "util/base_enc.h"
#include "util/order.h"

#define SORTKEY_PLAIN_MAX 400
#define SORTKEY_PREFIX 368

_Static_assert(SORTKEY_MAX >= SORTKEY_PLAIN_MAX + 5, "a key has room for sortkey_encode");

/* Five bytes have eight groups of five bits; adds 6 to each group, modulo 32. */
static uint64_t shift_groups(uint64_t group)
{
	const uint64_t ones = 0x0842108421, tops = ones << 4;

	/* Without its top bit, no group carries into the next one. */
	return ((group & ~tops) + 6 * ones) ^ (group & tops);
}

/* Writes the shifted groups of five bytes, but only the bits of @mask. @out may be @data. */
static inline void shift_five(const uint8_t *data, uint8_t *out, uint64_t mask)
{
	uint64_t groups;
	uint32_t first;

	memcpy(&first, data, sizeof(first));
	groups = shift_groups((uint64_t)__builtin_bswap32(first) << 8 | data[4]) & mask;
	first = __builtin_bswap32((uint32_t)(groups >> 8));
	memcpy(out, &first, sizeof(first));
	out[4] = (uint8_t)groups;
}

/* Writes the shifted groups of @n bytes, up to SORTKEY_PLAIN_MAX; returns the full length. */
static size_t sortkey_encode(const uint8_t *data, size_t n, uint8_t out[SORTKEY_PLAIN_MAX + 5])
{
	static const uint8_t tail_bytes[5] = { 0, 2, 3, 4, 5 }, tail_groups[5] = { 0, 2, 4, 5, 7 };
	uint8_t tail[5] = { 0 };
	size_t written = 0;

	for (; n >= 5 && written <= SORTKEY_PLAIN_MAX; written += 5, data += 5, n -= 5)
		shift_five(data, out + written, ~0ULL);
	if (n == 0 || written > SORTKEY_PLAIN_MAX)
		return written;
	memcpy(tail, data, n);
	/* The mask clears the padding groups, which the text does not have. */
	shift_five(tail, out + written, ~0ULL << (40 - 5 * tail_groups[n]));
	return written + tail_bytes[n];
}

void sortkey_of_cid(const uint8_t *cid, size_t n, struct sortkey *ret)
{
	const size_t len = sortkey_encode(cid, n, ret->bytes);

	if (len <= SORTKEY_PLAIN_MAX) {
		ret->len = (uint16_t)len;
		return;
	}
	hash_blake2b(ret->bytes + SORTKEY_PREFIX, 32, cid, n);
	ret->len = SORTKEY_PREFIX + 32;
}

int sortkey_to_cid(const uint8_t *key, size_t n, struct cid *ret)
{
	uint8_t bytes[SORTKEY_PLAIN_MAX + 5] = { 0 };
	struct sortkey again;

	if (n < 2 || n >= SORTKEY_PLAIN_MAX)
		return -EINVAL;
	memcpy(bytes, key, n);
	/* After 15 more shifts by 6, each group has gone round three times. */
	for (int i = 0; i < 15; i++)
		sortkey_encode(bytes, (n + 4) / 5 * 5, bytes);
	for (size_t len = n - 1; len <= n; len++) {
		sortkey_of_cid(bytes, len, &again);
		if (bytes_compare(again.bytes, again.len, key, n) == 0 &&
		    cid_from_bytes(bytes, len, ret, NULL) == 0)
			return 0;
	}
	return -EINVAL;
}

static int is_cid_key(const char *key, size_t n, struct cid *ret_cid)
{
	struct buf back = BUF_INIT(2 * CID_TEXT_MAX);
	uint8_t bytes[CID_BYTES_MAX];
	int len, same;

	if (n < 2 || key[0] != '/')
		return 0;
	len = base32_decode(key + 1, n - 1, bytes, sizeof(bytes));
	if (len <= 0 || cid_from_bytes(bytes, (size_t)len, ret_cid, NULL) < 0)
		return 0;
	same = base32_upper_encode(&back, bytes, (size_t)len) == 0 && back.len == n - 1 &&
	       memcmp(back.data, key + 1, n - 1) == 0;
	buf_deinit(&back);
	return same;
}

int sortkey_of_delta_key(const char *key, size_t n, struct sortkey *ret, struct cid *ret_cid)
{
	if (is_cid_key(key, n, ret_cid)) {
		sortkey_of_cid(ret_cid->bytes, ret_cid->len, ret);
		return 0;
	}
	ret_cid->len = 0;
	ret->bytes[0] = SORTKEY_OPAQUE;
	hash_blake2b(ret->bytes + 1, 32, key, n);
	ret->len = 33;
	return 1;
}

int sortkey_compare(const struct sortkey *a, const struct sortkey *b)
{
	return bytes_compare(a->bytes, a->len, b->bytes, b->len);
}
