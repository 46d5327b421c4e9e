#include "types/identity.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>

#include "types/pb_wire.h"
#include "util/base_enc.h"
#include "util/program.h"

#define KEY_TYPE_ED25519 1
#define SEED_LEN crypto_sign_SEEDBYTES
#define PUBLIC_LEN crypto_sign_PUBLICKEYBYTES
#define SECRET_LEN crypto_sign_SECRETKEYBYTES /* bytes: seed and public key */
#define OLD_LEN (SECRET_LEN + PUBLIC_LEN)     /* an old form repeats the public key */
/* Bytes of the protobuf, so that an RSA key of 8192 bits is still recognised. */
#define PRIVATE_KEY_MAX 8192
#define KEY_TYPE_RSA 0

/* Fields of the protobuf message PrivateKey. */
#define FIELD_TYPE 1
#define FIELD_DATA 2

static int take_secret(struct identity *id, const uint8_t secret[SECRET_LEN], struct err *e)
{
	id->secret_key = sodium_malloc(SECRET_LEN);
	if (!id->secret_key)
		return err_sys(e, -ENOMEM, "allocating guarded memory for the private key");
	memcpy(id->secret_key, secret, SECRET_LEN);
	memcpy(id->public_key, secret + SEED_LEN, PUBLIC_LEN);
	peerid_from_ed25519(id->public_key, &id->id);
	return 0;
}

int identity_generate(struct identity *ret, struct err *e)
{
	uint8_t public[PUBLIC_LEN], secret[SECRET_LEN];
	int r;

	crypto_sign_keypair(public, secret);
	r = take_secret(ret, secret, e);
	sodium_memzero(secret, sizeof(secret));
	return r;
}

/* Finds the secret in the protobuf of a private key. */
static int private_key_decode(const uint8_t *bytes, size_t n, const uint8_t **ret, struct err *e)
{
	struct pb_field field[FIELD_DATA + 1] = { 0 };
	const struct pb_field *data = &field[FIELD_DATA];

	if (pb_last(bytes, n, field, FIELD_DATA + 1) < 0)
		return err_set(e, -EINVAL, "private_key: malformed key");
	if (!data->p)
		return err_set(e, -EINVAL, "private_key: incomplete key");
	if (field[FIELD_TYPE].value != KEY_TYPE_ED25519)
		return err_set(e, -EINVAL,
			       "private_key: %s; only Ed25519 keys are supported: move "
			       "identity.json away and create a new identity with %s --init",
			       field[FIELD_TYPE].value == KEY_TYPE_RSA ? "an RSA key"
								       : "not an Ed25519 key",
			       program_command());
	if (data->n != SECRET_LEN && data->n != OLD_LEN)
		return err_set(e, -EINVAL,
			       "private_key: expected %d bytes for an Ed25519 key, got %zu",
			       SECRET_LEN, data->n);
	if (data->n == OLD_LEN &&
	    sodium_memcmp(data->p + SECRET_LEN, data->p + SEED_LEN, PUBLIC_LEN) != 0)
		return err_set(e, -EINVAL, "private_key: the two copies of the public key differ");
	*ret = data->p;
	return 0;
}

/* Whether the public half matches the seed. */
static int check_pair(const uint8_t secret[SECRET_LEN], struct err *e)
{
	uint8_t public[PUBLIC_LEN], again[SECRET_LEN];
	int differ;

	crypto_sign_seed_keypair(public, again, secret);
	differ = sodium_memcmp(again, secret, SECRET_LEN);
	sodium_memzero(again, sizeof(again));
	return differ ? err_set(e, -EINVAL,
				"private_key: the public half does not match the private one")
		      : 0;
}

/* Removes line ends and blanks, which base64 tools and editors add. -EFBIG. */
static int decode_spaced(const char *text, uint8_t *out, size_t cap)
{
	char plain[PRIVATE_KEY_MAX * 4 / 3 + 8];
	size_t n = 0;
	int r;

	for (; *text; text++) {
		if (strchr(" \t\r\n", *text))
			continue;
		if (n == sizeof(plain)) {
			sodium_memzero(plain, n);
			return -EFBIG;
		}
		plain[n++] = *text;
	}
	r = base64_decode(plain, n, out, cap);
	sodium_memzero(plain, n);
	return r;
}

static int from_private_key(const char *text, struct identity *ret, struct err *e)
{
	uint8_t raw[PRIVATE_KEY_MAX];
	const uint8_t *secret = NULL;
	int r = decode_spaced(text, raw, sizeof(raw));

	if (r < 0) {
		r = err_set(e, -EINVAL, "private_key: %s",
			    r == -EFBIG ? "too long for an Ed25519 key" : "not base64");
		goto out;
	}
	r = private_key_decode(raw, (size_t)r, &secret, e);
	if (r == 0)
		r = check_pair(secret, e);
	if (r == 0)
		r = take_secret(ret, secret, e);
out:
	sodium_memzero(raw, sizeof(raw));
	return r;
}

int identity_parse(const char *id, const char *private_key, struct identity *ret, struct err *e)
{
	char text[PEERID_TEXT_MAX];
	struct peerid want;
	int r = peerid_parse(id, strlen(id), &want, e);

	if (r < 0)
		return err_wrap(e, r, "id");
	r = from_private_key(private_key, ret, e);
	if (r < 0)
		return r;
	if (peerid_equal(&want, &ret->id))
		return 0;
	peerid_format(&ret->id, text);
	identity_clear(ret);
	return err_set(e, -EINVAL, "id: does not match private_key, whose peer ID is %s", text);
}

int identity_private_key(const struct identity *id, struct buf *out)
{
	static const uint8_t prefix[] = { 0x08, KEY_TYPE_ED25519, 0x12, SECRET_LEN };
	uint8_t raw[sizeof(prefix) + SECRET_LEN];
	int r;

	memcpy(raw, prefix, sizeof(prefix));
	memcpy(raw + sizeof(prefix), id->secret_key, SECRET_LEN);
	r = base64_encode(out, raw, sizeof(raw));
	sodium_memzero(raw, sizeof(raw));
	return r;
}

void identity_clear(struct identity *id)
{
	sodium_free(id->secret_key); /* wipes the key */
	*id = (struct identity){ 0 };
}
