/*
 * Implements CipherState and SymmetricState of the Noise specification (sections 5.1 and 5.2) for
 * Curve25519, ChaCha20-Poly1305 and SHA-256.
 *
 * Threads: one thread at a time for each struct.
 * Ownership: the structs hold secrets, so the caller keeps them in guarded memory and wipes them.
 *
 * Source: noiseprotocol.org.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

#define NOISE_KEY 32 /* The size of a key in bytes. */
#define NOISE_TAG 16 /* The size of an authentication tag in bytes. */

struct noise_cipher {
	uint8_t key[NOISE_KEY];
	uint64_t counter; /* The nonce of the next message. */
};

struct noise_symmetric {
	/* @h is the "handshake hash", a running hash of the handshake's messages. @ck is the
	 * "chaining key", which accumulates the Diffie-Hellman secrets. The cipher keys are derived
	 * from @ck. */
	uint8_t h[32], ck[32];
	/* Encrypts handshake messages. The first noise_mix_dh sets its key. */
	struct noise_cipher cipher;
};

/* Encrypts @n bytes, and appends the ciphertext and its tag to @out. The tag also authenticates the
 * associated data @ad. Returns 0, -EPROTO if the nonces are used up, or -errno if the buffer cannot
 * grow. */
int noise_cipher_seal(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_len,
		      const uint8_t *data, size_t n, struct buf *out);

/* Decrypts @n bytes, which end with the tag, and appends the plaintext to @out. @ad is the
 * associated data. Returns 0, -EPROTO if authentication fails, or -errno if the buffer cannot
 * grow. */
int noise_cipher_open(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_len,
		      const uint8_t *data, size_t n, struct buf *out);

/* Initialises the state for Noise_XX_25519_ChaChaPoly_SHA256, the variant that libp2p uses. The
 * "prologue", optional data that Noise hashes before the first message, is empty. */
void noise_symmetric_init(struct noise_symmetric *state);

/* Adds @n bytes to the handshake hash (MixHash in the specification). */
void noise_mix_hash(struct noise_symmetric *state, const uint8_t *data, size_t n);

/* Computes the Diffie-Hellman secret of the two keys, and derives a new cipher key from it
 * (MixKey). Returns 0, or -EPROTO if the Diffie-Hellman result is zero, which means that @public is
 * invalid. */
int noise_mix_dh(struct noise_symmetric *state, const uint8_t secret[NOISE_KEY],
		 const uint8_t public[NOISE_KEY]);

/* Encrypts @n bytes to @out, and adds the ciphertext to the handshake hash (EncryptAndHash).
 * noise_mix_dh must have run before. Returns 0 or an error of noise_cipher_seal. */
int noise_seal_and_hash(struct noise_symmetric *state, const uint8_t *data, size_t n,
			struct buf *out);

/* Decrypts @n bytes to @out, and adds the ciphertext to the handshake hash (DecryptAndHash).
 * noise_mix_dh must have run before. Returns 0 or an error of noise_cipher_open. */
int noise_open_and_hash(struct noise_symmetric *state, const uint8_t *data, size_t n,
			struct buf *out);

/* Derives one cipher for each direction from the completed handshake (Split). */
void noise_split(const struct noise_symmetric *state, struct noise_cipher *from_dialer,
		 struct noise_cipher *from_listener);
