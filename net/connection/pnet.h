/*
 * Implements libp2p's private network: all bytes of a TCP connection are encrypted with XSalsa20,
 * and the key is the secret that all peers of the cluster share (the setting cluster.secret). There
 * is no framing and no authentication.
 *
 * The module does no I/O. One thread at a time may use a struct pnet, which owns no memory.
 *
 * Source: libp2p pnet; "Connections and streams" in docs/dev/network.md, tests/vectors/pnet.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PNET_NONCE 24 /* The size of a nonce in bytes. */
#define PNET_KEY 32   /* The size of the key in bytes. */

/* The keystream for one direction of a connection. */
struct pnet_stream {
	uint8_t nonce[PNET_NONCE];
	uint64_t at; /* The position in the keystream, in bytes. */
};

/* The encryption state of one connection. */
struct pnet {
	/* The cluster secret, which is not copied. It must stay valid for as long as the connection
	 * exists. */
	const uint8_t *key;
	struct pnet_stream out, in;
	size_t in_nonce; /* The number of bytes of the peer's nonce that have arrived. */
};

/* Initialises @pnet and generates pnet->out.nonce, which the caller must send unencrypted before
 * any other byte. */
void pnet_init(struct pnet *pnet, const uint8_t key[PNET_KEY]);

/* Encrypts the next @n outgoing bytes in place. @n need not be a multiple of the cipher's block
 * size. */
void pnet_encrypt(struct pnet *pnet, uint8_t *data, size_t n);

/* Decrypts the next @n received bytes in place. The first PNET_NONCE bytes of a connection are the
 * peer's nonce, not encrypted data. Returns the number of nonce bytes at the start of @data, which
 * the caller must skip. The plaintext follows those bytes. */
size_t pnet_decrypt(struct pnet *pnet, uint8_t *data, size_t n);

/* Returns whether @data, the first @n bytes of a connection, can be a nonce. A nonce is random, so
 * ASCII text, as in HTTP or SSH, and the header of a TLS record belong to another protocol. About
 * one real nonce in a million is rejected too. */
bool pnet_is_nonce(const uint8_t *data, size_t n);

/* Wipes @pnet, but not the caller's key. */
void pnet_clear(struct pnet *pnet);
