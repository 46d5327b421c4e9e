#include "types/peerid.h"

#include <errno.h>
#include <string.h>

#include "types/cid.h"
#include "util/base_enc.h"
#include "util/buf.h"
#include "util/order.h"
#include "util/varint.h"

#define SHA2_256_LEN 32
#define NAME 0xff    /* in place of a hash function: a name follows */
#define QUOTE_MAX 80 /* length to which invalid text is cut in error messages */

bool peerid_equal(const struct peerid *a, const struct peerid *b)
{
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}

bool peerid_is_among(const struct peerid *list, size_t n, const struct peerid *id)
{
	for (size_t i = 0; i < n; i++)
		if (peerid_equal(&list[i], id))
			return true;
	return false;
}

int peerid_compare(const struct peerid *a, const struct peerid *b)
{
	return bytes_compare(a->bytes, a->len, b->bytes, b->len);
}

int peerid_from_bytes(const uint8_t *data, size_t n, struct peerid *ret, struct err *e)
{
	uint64_t code, digest;
	int code_len, digest_len;

	if (n > PEERID_BYTES_MAX)
		return err_set(e, -EBADMSG, "peer ID of %zu bytes is too long", n);
	code_len = varint_get(data, n, 1, &code);
	if (code_len < 0)
		return err_set(e, -EBADMSG, "malformed peer ID");
	digest_len = varint_get(data + code_len, n - (size_t)code_len, 1, &digest);
	if (digest_len < 0 || digest != n - (size_t)code_len - (size_t)digest_len)
		return err_set(e, -EBADMSG, "peer ID with a wrong length");
	if (code != MULTIHASH_IDENTITY && (code != MULTIHASH_SHA2_256 || digest != SHA2_256_LEN))
		return err_set(e, -EBADMSG, "peer ID with an unknown hash function");
	ret->len = (uint8_t)n;
	memcpy(ret->bytes, data, n);
	return 0;
}

static int not_a_peerid(struct err *e, const char *text, size_t n, const char *why)
{
	return err_set(e, -EINVAL, "\"%.*s\" is not a peer ID: %s",
		       (int)(n < QUOTE_MAX ? n : QUOTE_MAX), text, why);
}

int peerid_parse(const char *text, size_t n, struct peerid *ret, struct err *e)
{
	uint8_t raw[PEERID_BYTES_MAX];
	const uint8_t *hash = raw;
	struct err inner = { 0 };
	struct cid cid;
	size_t len;
	int r;

	if (n > 0 && (text[0] == '1' || (n > 1 && text[0] == 'Q' && text[1] == 'm'))) {
		r = base58_decode(text, n, raw, sizeof(raw));
		if (r < 0)
			return not_a_peerid(e, text, n, "not base58");
		len = (size_t)r;
	} else {
		if (cid_parse(text, n, &cid, NULL) < 0)
			return not_a_peerid(e, text, n, "neither base58 nor a CID");
		if (cid_codec(&cid) != CODEC_LIBP2P_KEY)
			return not_a_peerid(e, text, n, "a CID, but not of a public key");
		hash = cid_multihash(&cid, &len);
	}
	if (peerid_from_bytes(hash, len, ret, &inner) < 0)
		return not_a_peerid(e, text, n, inner.msg);
	return 0;
}

int peerid_from_name(const char *name, size_t n, struct peerid *ret)
{
	if (n == 0 || n > PEERID_NAME_MAX)
		return -EINVAL;
	*ret = (struct peerid){ .len = (uint8_t)(n + 1), .bytes = { NAME } };
	memcpy(ret->bytes + 1, name, n);
	return 0;
}

const char *peerid_name(const struct peerid *id, size_t *ret_n)
{
	if (id->len == 0 || id->bytes[0] != NAME)
		return NULL;
	*ret_n = id->len - 1U;
	return (const char *)id->bytes + 1;
}

size_t peerid_format(const struct peerid *id, char out[PEERID_TEXT_MAX])
{
	/* PEERID_BYTES_MAX bytes give 88 digits, so the caller's storage is always large enough. */
	struct buf text = {
		.data = (uint8_t *)out,
		.cap = PEERID_TEXT_MAX - 1,
		.max = PEERID_TEXT_MAX - 1,
	};

	base58_encode(&text, id->bytes, id->len);
	out[text.len] = '\0';
	return text.len;
}

struct peerid_text peerid_text(const struct peerid *id)
{
	struct peerid_text text;

	peerid_format(id, text.s);
	return text;
}

void peerid_from_ed25519(const uint8_t pub[32], struct peerid *ret)
{
	/* Identity multihash of 36 bytes: a protobuf with key type 1 and 32 bytes of key. */
	static const uint8_t prefix[] = { MULTIHASH_IDENTITY, 36, 0x08, 0x01, 0x12, 32 };

	memcpy(ret->bytes, prefix, sizeof(prefix));
	memcpy(ret->bytes + sizeof(prefix), pub, 32);
	ret->len = sizeof(prefix) + 32;
}
