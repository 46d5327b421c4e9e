#include "net/connection/noise_symmetric.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>

#define NONCE crypto_aead_chacha20poly1305_ietf_NPUBBYTES
#define COUNTER_MAX UINT64_MAX /* reserved by the specification */

_Static_assert(NOISE_TAG == crypto_aead_chacha20poly1305_ietf_ABYTES, "length of a ChaChaPoly tag");
_Static_assert(NOISE_KEY == crypto_scalarmult_BYTES, "length of a Curve25519 key");

/* Exactly as long as a hash, so the specification uses the name itself as the initial h, not its
 * hash. */
static const char protocol_name[] = "Noise_XX_25519_ChaChaPoly_SHA256";
_Static_assert(sizeof(protocol_name) - 1 == crypto_hash_sha256_BYTES,
	       "the name must have the length of a hash");

static void nonce_put(uint8_t out[NONCE], uint64_t counter)
{
	memset(out, 0, NONCE);
	for (size_t i = 0; i < sizeof(counter); i++)
		out[4 + i] = (uint8_t)(counter >> 8 * i);
}

int noise_cipher_seal(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_len,
		      const uint8_t *data, size_t n, struct buf *out)
{
	uint8_t nonce[NONCE];
	int r;

	if (cipher->counter == COUNTER_MAX)
		return -EPROTO;
	r = buf_reserve(out, n + NOISE_TAG);
	if (r < 0)
		return r;
	nonce_put(nonce, cipher->counter++);
	crypto_aead_chacha20poly1305_ietf_encrypt(out->data + out->len, NULL, data, n, ad, ad_len,
						  NULL, nonce, cipher->key);
	out->len += n + NOISE_TAG;
	return 0;
}

int noise_cipher_open(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_len,
		      const uint8_t *data, size_t n, struct buf *out)
{
	uint8_t nonce[NONCE];
	int r;

	if (n < NOISE_TAG || cipher->counter == COUNTER_MAX)
		return -EPROTO;
	/* One more byte, so that the buffer is allocated for an empty plaintext too. */
	r = buf_reserve(out, n - NOISE_TAG + 1);
	if (r < 0)
		return r;
	nonce_put(nonce, cipher->counter);
	if (crypto_aead_chacha20poly1305_ietf_decrypt(out->data + out->len, NULL, NULL, data, n, ad,
						      ad_len, nonce, cipher->key) < 0)
		return -EPROTO;
	cipher->counter++;
	out->len += n - NOISE_TAG;
	return 0;
}

/* HMAC of @n bytes, followed by the byte @last unless that is 0. */
static void hmac(const uint8_t key[32], const uint8_t *data, size_t n, uint8_t last,
		 uint8_t out[32])
{
	crypto_auth_hmacsha256_state state;

	crypto_auth_hmacsha256_init(&state, key, 32);
	crypto_auth_hmacsha256_update(&state, data, n);
	if (last)
		crypto_auth_hmacsha256_update(&state, &last, 1);
	crypto_auth_hmacsha256_final(&state, out);
	sodium_memzero(&state, sizeof(state));
}

/* HKDF of the specification with two outputs. @first may be the same memory as @ck. */
static void hkdf(const uint8_t ck[32], const uint8_t *input, size_t n, uint8_t first[32],
		 uint8_t second[32])
{
	uint8_t temporary[32];

	hmac(ck, input, n, 0, temporary);
	hmac(temporary, NULL, 0, 1, first);
	hmac(temporary, first, 32, 2, second);
	sodium_memzero(temporary, sizeof(temporary));
}

void noise_symmetric_init(struct noise_symmetric *state)
{
	memset(state, 0, sizeof(*state));
	memcpy(state->h, protocol_name, sizeof(state->h));
	memcpy(state->ck, protocol_name, sizeof(state->ck));
	noise_mix_hash(state, NULL, 0); /* the empty prologue */
}

void noise_mix_hash(struct noise_symmetric *state, const uint8_t *data, size_t n)
{
	crypto_hash_sha256_state sha256;

	crypto_hash_sha256_init(&sha256);
	crypto_hash_sha256_update(&sha256, state->h, sizeof(state->h));
	crypto_hash_sha256_update(&sha256, data, n);
	crypto_hash_sha256_final(&sha256, state->h);
}

int noise_mix_dh(struct noise_symmetric *state, const uint8_t secret[NOISE_KEY],
		 const uint8_t public[NOISE_KEY])
{
	uint8_t shared[NOISE_KEY];

	/* Fails if the result is zero. */
	if (crypto_scalarmult(shared, secret, public) < 0)
		return -EPROTO;
	hkdf(state->ck, shared, NOISE_KEY, state->ck, state->cipher.key);
	state->cipher.counter = 0;
	sodium_memzero(shared, sizeof(shared));
	return 0;
}

int noise_seal_and_hash(struct noise_symmetric *state, const uint8_t *data, size_t n,
			struct buf *out)
{
	size_t at = out->len;
	int r = noise_cipher_seal(&state->cipher, state->h, sizeof(state->h), data, n, out);

	if (r == 0)
		noise_mix_hash(state, out->data + at, out->len - at);
	return r;
}

int noise_open_and_hash(struct noise_symmetric *state, const uint8_t *data, size_t n,
			struct buf *out)
{
	int r = noise_cipher_open(&state->cipher, state->h, sizeof(state->h), data, n, out);

	if (r == 0)
		noise_mix_hash(state, data, n);
	return r;
}

void noise_split(const struct noise_symmetric *state, struct noise_cipher *from_dialer,
		 struct noise_cipher *from_listener)
{
	hkdf(state->ck, NULL, 0, from_dialer->key, from_listener->key);
	from_dialer->counter = 0;
	from_listener->counter = 0;
}
