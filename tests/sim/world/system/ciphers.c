#include "tests/sim/world/system/ciphers.h"

#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#include "tests/sim/world/system/replace.h"

#define NONCE_BYTES crypto_aead_chacha20poly1305_ietf_NPUBBYTES
#define TAG_BYTES crypto_aead_chacha20poly1305_ietf_ABYTES

/* Declares @name as the original of @function, with the type that libsodium gives it. */
#define REAL(function, name) ORIGINAL(#function, typeof(function) name)

REAL(crypto_sign_detached, real_sign);
REAL(crypto_sign_verify_detached, real_verify);
REAL(crypto_stream_xsalsa20_xor_ic, real_xor);
REAL(crypto_aead_chacha20poly1305_ietf_encrypt, real_encrypt);
REAL(crypto_aead_chacha20poly1305_ietf_decrypt, real_decrypt);

static bool uses_real;

void ciphers_use_real(void)
{
	uses_real = true;
}

/* ---- signatures ---- */

/* The signature is a checksum of the text and the key, so another text or signer is refused. */
static void make_signature(const uint8_t *text, size_t n, const uint8_t *public_key,
			   uint8_t ret[crypto_sign_BYTES])
{
	memset(ret, 0, crypto_sign_BYTES);
	crypto_shorthash(ret, text, n, public_key);
}

WRAP("crypto_sign_detached",
     int wrapped_sign(uint8_t *ret, unsigned long long *ret_size, const uint8_t *text, size_t n,
		      const uint8_t *secret_key))
{
	if (uses_real)
		return real_sign(ret, ret_size, text, n, secret_key);
	need(!ret_size);
	make_signature(text, n, secret_key + crypto_sign_SEEDBYTES, ret);
	return 0;
}

WRAP("crypto_sign_verify_detached",
     int wrapped_verify(const uint8_t *signature, const uint8_t *text, size_t n,
			const uint8_t *public_key))
{
	uint8_t expected[crypto_sign_BYTES];

	if (uses_real)
		return real_verify(signature, text, n, public_key);
	make_signature(text, n, public_key, expected);
	return memcmp(signature, expected, sizeof(expected)) == 0 ? 0 : -1;
}

/* ---- ciphers ---- */

/* Callers pass NULL for an empty text, which memmove does not allow. */
static void copy_text(uint8_t *to, const uint8_t *from, size_t n)
{
	if (n > 0)
		memmove(to, from, n);
}

/* This ignores the secret of the cluster, which all simulated peers share. */
WRAP("crypto_stream_xsalsa20_xor_ic",
     int wrapped_xor(uint8_t *to, const uint8_t *from, size_t n, const uint8_t *nonce,
		     uint64_t counter, const uint8_t *key))
{
	if (uses_real)
		return real_xor(to, from, n, nonce, counter, key);
	copy_text(to, from, n);
	return 0;
}

/* The tag has the nonce and the start of the key, so a lost or misdirected frame is noticed. */
static void make_tag(const uint8_t *nonce, const uint8_t *key, uint8_t ret[TAG_BYTES])
{
	memcpy(ret, nonce, NONCE_BYTES);
	memcpy(ret + NONCE_BYTES, key, TAG_BYTES - NONCE_BYTES);
}

WRAP("crypto_aead_chacha20poly1305_ietf_encrypt",
     int wrapped_encrypt(uint8_t *to, unsigned long long *ret_size, const uint8_t *from, size_t n,
			 const uint8_t *associated, size_t n_associated, const uint8_t *unused,
			 const uint8_t *nonce, const uint8_t *key))
{
	if (uses_real)
		return real_encrypt(to, ret_size, from, n, associated, n_associated, unused, nonce,
				    key);
	need(!ret_size);
	copy_text(to, from, n);
	make_tag(nonce, key, to + n);
	return 0;
}

WRAP("crypto_aead_chacha20poly1305_ietf_decrypt",
     int wrapped_decrypt(uint8_t *to, unsigned long long *ret_size, uint8_t *unused,
			 const uint8_t *from, size_t n, const uint8_t *associated,
			 size_t n_associated, const uint8_t *nonce, const uint8_t *key))
{
	uint8_t expected[TAG_BYTES];

	if (uses_real)
		return real_decrypt(to, ret_size, unused, from, n, associated, n_associated, nonce,
				    key);
	need(!ret_size);
	make_tag(nonce, key, expected);
	if (n < TAG_BYTES || memcmp(from + n - TAG_BYTES, expected, TAG_BYTES) != 0)
		return -1;
	copy_text(to, from, n - TAG_BYTES);
	return 0;
}
