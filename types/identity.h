/*
 * The Ed25519 key pair of this peer, and the text form of "id" and "private_key" in identity.json.
 * An identity owns its secret key until identity_clear. The key is in guarded memory, which
 * libsodium's sodium_malloc provides for secrets. The functions access no files, and any thread may
 * call them after hash_init.
 * Source: libp2p crypto.proto; tests/vectors/identity.json.
 */
#pragma once

#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

struct identity {
	struct peerid id;
	uint8_t public_key[32];
	/* 64 bytes in guarded memory: the secret seed from which the key pair is derived, then the
	 * public key. */
	uint8_t *secret_key;
};

/* Generates a random key pair and its peer ID. Returns 0 or -ENOMEM. */
int identity_generate(struct identity *ret, struct err *e);

/*
 * Parses the values "id" and "private_key" of identity.json. @private_key is a protobuf message of
 * libp2p in base64. It contains the 64 bytes of identity.secret_key. An old form of 96 bytes, which
 * repeats the public key, is accepted too.
 *
 * Checks that the public key belongs to the seed, and that @id is the peer ID of that key. Returns
 * 0, -ENOMEM, or -EINVAL with the reason.
 */
int identity_parse(const char *id, const char *private_key, struct identity *ret, struct err *e);

/* Appends the private key in base64, as identity.json stores it. The caller must wipe @out after
 * use. Returns 0, -ENOMEM or -EFBIG. */
int identity_private_key(const struct identity *id, struct buf *out);

/* Wipes and frees the secret key, and zeroes @id. */
void identity_clear(struct identity *id);
