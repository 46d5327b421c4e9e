#include "types/cid.h"

#include <errno.h>
#include <string.h>

#include "types/hash.h"
#include "util/base_enc.h"
#include "util/order.h"
#include "util/varint.h"

#define V0_LEN 34 /* bytes of the binary form: 0x12, 0x20 and a digest */
#define V0_TEXT_LEN 46
#define SHA2_256_LEN 32

/* Length to which invalid text is cut in error messages. */
#define QUOTE_MAX 80

bool cid_equal(const struct cid *a, const struct cid *b)
{
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}

void cid_copy(struct cid *dst, const struct cid *src)
{
	dst->len = src->len;
	memcpy(dst->bytes, src->bytes, src->len);
}

int cid_compare(const void *a, const void *b)
{
	const struct cid *x = a, *y = b;

	return bytes_compare(x->bytes, x->len, y->bytes, y->len);
}

/* Reads a varint at *@at and advances *@at. */
static int next_varint(const uint8_t *data, size_t n, size_t *at, uint64_t *ret)
{
	int r = varint_get(data + *at, n - *at, 1, ret);

	if (r < 0)
		return r;
	*at += (size_t)r;
	return 0;
}

int cid_prefix_len(const uint8_t *data, size_t n, struct err *e)
{
	uint64_t version, codec, hash, digest;
	size_t at = 0;

	if (n == 0) /* @data may be NULL */
		return err_set(e, -EBADMSG, "empty CID");
	if (n >= 2 && data[0] == MULTIHASH_SHA2_256 && data[1] == SHA2_256_LEN)
		return n >= V0_LEN ? V0_LEN : err_set(e, -EBADMSG, "truncated CID of version 0");
	if (next_varint(data, n, &at, &version) < 0)
		return err_set(e, -EBADMSG, "malformed CID version");
	if (version != 1)
		return err_set(e, -EBADMSG, "unknown CID version %llu",
			       (unsigned long long)version);
	if (next_varint(data, n, &at, &codec) < 0 || next_varint(data, n, &at, &hash) < 0 ||
	    next_varint(data, n, &at, &digest) < 0)
		return err_set(e, -EBADMSG, "malformed CID");
	if (digest > n - at)
		return err_set(e, -EBADMSG, "truncated digest in a CID");
	if (digest > CID_BYTES_MAX - at)
		return err_set(e, -EBADMSG, "CID is longer than %d bytes", CID_BYTES_MAX);
	return (int)(at + (size_t)digest);
}

static int check_bytes(const uint8_t *data, size_t n, struct err *e)
{
	int r = cid_prefix_len(data, n, e);

	if (r >= 0 && (size_t)r != n)
		return err_set(e, -EBADMSG, "%zu unexpected bytes after the CID", n - (size_t)r);
	return r < 0 ? r : 0;
}

int cid_from_bytes(const uint8_t *data, size_t n, struct cid *ret, struct err *e)
{
	int r = check_bytes(data, n, e);

	if (r < 0)
		return r;
	ret->len = (uint16_t)n;
	memcpy(ret->bytes, data, n);
	return 0;
}

static int not_a_cid(struct err *e, const char *text, size_t n, const char *why)
{
	return err_set(e, -EINVAL, "\"%.*s\" is not a CID: %s",
		       (int)(n < QUOTE_MAX ? n : QUOTE_MAX), text, why);
}

int cid_parse(const char *text, size_t n, struct cid *ret, struct err *e)
{
	struct err inner;
	bool is_v0 = n == V0_TEXT_LEN && text[0] == 'Q' && text[1] == 'm';
	int r;

	ret->len = 0;
	if (n < 2)
		return not_a_cid(e, text, n, "too short");
	if (is_v0)
		r = base58_decode(text, n, ret->bytes, sizeof(ret->bytes));
	else
		r = multibase_decode(text, n, ret->bytes, sizeof(ret->bytes));
	if (r == -EFBIG)
		return not_a_cid(e, text, n, "too long");
	if (r < 0)
		return not_a_cid(e, text, n, "not a text form of a CID");
	if (check_bytes(ret->bytes, (size_t)r, e ? &inner : NULL) < 0)
		return not_a_cid(e, text, n, e ? inner.msg : "");
	if (is_v0 && r != V0_LEN)
		return not_a_cid(e, text, n, "not a sha2-256 multihash");
	ret->len = (uint16_t)r;
	return 0;
}

size_t cid_format(const struct cid *cid, char out[CID_TEXT_MAX + 1])
{
	/* Every CID fits, so the buffer never reallocates the caller's storage. */
	struct buf text = { .data = (uint8_t *)out, .cap = CID_TEXT_MAX, .max = CID_TEXT_MAX };

	if (cid_defined(cid) && cid_version(cid) == 0) {
		base58_encode(&text, cid->bytes, cid->len);
	} else if (cid_defined(cid)) {
		out[text.len++] = 'b';
		base32_lower_encode(&text, cid->bytes, cid->len);
	}
	out[text.len] = '\0';
	return text.len;
}

struct cid_text cid_text(const struct cid *cid)
{
	struct cid_text text;

	cid_format(cid, text.s);
	return text;
}

unsigned cid_version(const struct cid *cid)
{
	return cid->bytes[0] == MULTIHASH_SHA2_256 ? 0 : 1;
}

uint64_t cid_codec(const struct cid *cid)
{
	uint64_t codec = CODEC_DAG_PB;

	if (cid_version(cid) == 1)
		varint_get(cid->bytes + 1, cid->len - 1u, 1, &codec);
	return codec;
}

const uint8_t *cid_multihash(const struct cid *cid, size_t *ret_len)
{
	size_t skip = cid_version(cid) == 1 ? 1 + varint_len(cid_codec(cid)) : 0;

	*ret_len = cid->len - skip;
	return cid->bytes + skip;
}

void cid_of_block(uint64_t codec, const void *data, size_t n, struct cid *ret)
{
	size_t at = 0;

	ret->bytes[at++] = 1;
	at += varint_put(ret->bytes + at, codec);
	ret->bytes[at++] = MULTIHASH_SHA2_256;
	ret->bytes[at++] = SHA2_256_LEN;
	hash_sha256(ret->bytes + at, data, n);
	ret->len = (uint16_t)(at + SHA2_256_LEN);
}
