#include "types/cid_block.h"

#include <assert.h>
#include <string.h>

#include "types/hash.h"
#include "types/sha256_many.h"
#include "util/base_enc.h"
#include "util/container.h"
#include "util/varint.h"

/* Kubo refuses digests of other lengths. A short one could also be that of another block. */
#define DIGEST_MIN 20
#define DIGEST_MAX 128

#define BLAKE2B_MAX 64

/* These are the digests of no bytes, for the other hash functions that Kubo accepts. */
static const struct {
	uint64_t function;
	const char *hex;
} empty_digests[] = {
	/* sha1 */
	{ 0x11, "da39a3ee5e6b4b0d3255bfef95601890afd80709" },
	/* sha2-256 */
	{ 0x12, "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855" },
	/* sha2-512 */
	{ 0x13, "cf83e1357eefb8bdf1542850d66d8007d620e4050b5715dc83f4a921d36ce9ce"
		"47d0d13c5d85f2b0ff8318d2877eec2f63b931bd47417a81a538327af927da3e" },
	/* sha3-512 */
	{ 0x14, "a69f73cca23a9ac5c8b567dc185a756e97c982164fe25859e0d1dcc1475c80a6"
		"15b2123af1f5f94c11e3e9402c3ac558f500199d95b6d3e301758586281dcd26" },
	/* sha3-384 */
	{ 0x15, "0c63a75b845e4f7d01107d852e4c2485c51a50aaaa94fc61995e71bbee983a2a"
		"c3713831264adb47fb6bd1e058d5f004" },
	/* sha3-256 */
	{ 0x16, "a7ffc6f8bf1ed76651c14756a061d662f580ff4de43b49fa82d80a4b80f8434a" },
	/* sha3-224 */
	{ 0x17, "6b4e03423667dbb73b6e15454f0eb1abd4597f9a1b078e3f5b5a6bc7" },
	/* shake-256 */
	{ 0x19, "46b9dd2b0ba88d13233b3feb743eeb243fcd52ea62b81b82b50c27646ed5762f"
		"d75dc4ddd8c0f200cb05019d67b592f6fc821c49479ab48640292eacb3b7c4be" },
	/* keccak-256 */
	{ 0x1b, "c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470" },
	/* keccak-512 */
	{ 0x1d, "0eab42de4c3ceb9235fc91acffe746b29c29a8c366b7c60e4e67c466f36a4304"
		"c00fa9caf9d87976ba469bcbe06713b435f091ef2769fb160cdab33d3670680e" },
	/* blake3 */
	{ 0x1e, "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"
		"e00f03e7b69af26b7faaf09fcd333050338ddfe085b8cc869ca98b206c08243a"
		"26f5487789e8f660afe6c99ef9e0c52b92e7393024a80459cf91f476f9ffdbda"
		"7001c22e159b402631f277ca96f2defdf1078282314e763699a31c5363165421" },
	/* dbl-sha2-256 */
	{ 0x56, "5df6e0e2761359d30a8275058e299fcc0381534545f55cf43e41983f5d4c9456" },
	/* blake2s-256 */
	{ 0xb260, "69217a3079908094e11121d042354a7c1f55b6482ca1a51e1b250dfd1ed0eef9" },
};

/* A multihash can have only the first @n bytes of a digest. False: no such digest is known. */
static bool find_empty_digest(uint64_t function, size_t n, uint8_t ret[DIGEST_MAX])
{
	if (n < DIGEST_MIN || n > DIGEST_MAX)
		return false;
	if (function >= MULTIHASH_BLAKE2B + n && function <= MULTIHASH_BLAKE2B + BLAKE2B_MAX) {
		hash_blake2b(ret, (size_t)(function - MULTIHASH_BLAKE2B), "", 0);
		return true;
	}
	for (size_t i = 0; i < ARRAY_LEN(empty_digests); i++) {
		const char *hex = empty_digests[i].hex;

		if (empty_digests[i].function == function)
			return strlen(hex) >= 2 * n &&
			       base16_decode(hex, 2 * n, ret, DIGEST_MAX) > 0;
	}
	return false;
}

/* Returns the length of the digest, which is the end of the CID. */
static size_t read_multihash(const struct cid *cid, uint64_t *ret_function)
{
	const uint8_t *hash;
	uint64_t n = 0;
	size_t len;
	int at;

	*ret_function = UINT64_MAX;
	if (!cid_defined(cid))
		return 0;
	hash = cid_multihash(cid, &len);
	at = varint_get(hash, len, 1, ret_function);
	assert(at > 0); /* a struct cid was checked when it was made */
	varint_get(hash + at, len - (size_t)at, 1, &n);
	assert(n < len);
	return (size_t)n;
}

const uint8_t *cid_block(const struct cid *cid, size_t *ret_n)
{
	uint8_t empty[DIGEST_MAX];
	uint64_t function;
	const size_t n = read_multihash(cid, &function);
	const uint8_t *digest = cid->bytes + cid->len - n;

	if (function != MULTIHASH_IDENTITY &&
	    (!find_empty_digest(function, n, empty) || memcmp(empty, digest, n) != 0))
		return NULL;
	*ret_n = function == MULTIHASH_IDENTITY ? n : 0;
	return digest;
}

bool cid_block_is_damaged(const struct cid *cid, const void *data, size_t n)
{
	uint8_t computed[HASH_DIGEST_MAX];
	uint64_t function;
	const size_t digest_len = read_multihash(cid, &function);
	const uint8_t *digest = cid->bytes + cid->len - digest_len;
	size_t known_len, computed_len;

	if (cid_block(cid, &known_len))
		return n != known_len || (n > 0 && memcmp(data, digest, n) != 0);
	if (n == 0)
		return true;
	computed_len = hash_digest(function, data, n, computed);
	return computed_len > 0 &&
	       (digest_len > computed_len || memcmp(computed, digest, digest_len) != 0);
}

/* Returns the digest in @cid if that is a complete one of SHA-256, and otherwise NULL. */
static const uint8_t *find_sha256(const struct cid *cid)
{
	uint64_t function;
	const size_t n = read_multihash(cid, &function);

	return function == MULTIHASH_SHA2_256 && n == HASH_SHA256_BYTES ? cid->bytes + cid->len - n
									: NULL;
}

void cid_block_check_many(struct cid_block_check *checks, size_t n)
{
	struct sha256_message messages[4 * SHA256_MANY];
	struct {
		const uint8_t *expected;
		bool *is_damaged;
	} pending[ARRAY_LEN(messages)];
	size_t n_pending = 0;

	for (size_t i = 0; i < n; i++) {
		struct cid_block_check *check = &checks[i];
		const uint8_t *expected = find_sha256(check->cid);

		if (expected) {
			pending[n_pending].expected = expected;
			pending[n_pending].is_damaged = &check->is_damaged;
			messages[n_pending++] = (struct sha256_message){ check->data, check->n };
		} else {
			check->is_damaged = cid_block_is_damaged(check->cid, check->data, check->n);
		}
		if (n_pending < ARRAY_LEN(messages) && i + 1 < n)
			continue;
		sha256_many(messages, n_pending);
		for (size_t k = 0; k < n_pending; k++)
			*pending[k].is_damaged =
			    memcmp(messages[k].digest, pending[k].expected, HASH_SHA256_BYTES) != 0;
		n_pending = 0;
	}
}

bool cid_block_can_check(const struct cid *cid)
{
	uint8_t digest[HASH_DIGEST_MAX];
	uint64_t function;
	size_t n;

	read_multihash(cid, &function);
	return function == MULTIHASH_SHA2_256 || cid_block(cid, &n) ||
	       hash_digest(function, "", 0, digest) > 0;
}

static void build_cid(uint64_t codec, uint64_t function, const uint8_t *digest, size_t n,
		      struct cid *ret)
{
	size_t at = 0;

	ret->bytes[at++] = 1;
	at += varint_put(ret->bytes + at, codec);
	at += varint_put(ret->bytes + at, function);
	at += varint_put(ret->bytes + at, n);
	memcpy(ret->bytes + at, digest, n);
	ret->len = (uint16_t)(at + n);
}

bool cid_of_empty_block(const struct cid *like, struct cid *ret)
{
	uint8_t empty[DIGEST_MAX];
	uint64_t function;
	const size_t n = read_multihash(like, &function);

	if (!find_empty_digest(function, n, empty))
		return false;
	build_cid(CODEC_RAW, function, empty, n, ret);
	return true;
}

void cid_of_sha256(uint64_t codec, const uint8_t *digest, struct cid *ret)
{
	build_cid(codec, MULTIHASH_SHA2_256, digest, HASH_SHA256_BYTES, ret);
}
