/*
 * The Ed25519 key pair of this peer, and the text form of "id" and "private_key" in identity.json.
 * An identity owns its secret key, which is in guarded memory (sodium_malloc), until
 * identity_clear. The functions access no files, and any thread may call them after hash_init.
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
	uint8_t *secret_key; /* 64 bytes in guarded memory: the seed, then the public key */
};

/* Generates a random key pair and its peer ID. Returns 0 or -ENOMEM. */
int identity_generate(struct identity *ret, struct err *e);

/* Parses the two values of identity.json. @private_key is libp2p's protobuf in base64, with a key
 * of 64 bytes or, in an old form, 96. Checks that the private and public halves of the key match,
 * and that @id is its peer ID. Returns 0, -ENOMEM, or -EINVAL with the reason. */
int identity_parse(const char *id, const char *private_key, struct identity *ret, struct err *e);

/* Appends the private key in base64, as identity.json stores it. The caller must wipe @out after
 * use. Returns 0, -ENOMEM or -EFBIG. */
int identity_private_key(const struct identity *id, struct buf *out);

/* Wipes and frees the secret key, and zeroes @id. */
void identity_clear(struct identity *id);
