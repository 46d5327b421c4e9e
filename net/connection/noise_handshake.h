/*
 * Writes and reads the three messages of the Noise XX handshake, without their length prefixes. The
 * dialer sends messages 1 and 3, and the listener sends message 2. A handshake cannot continue
 * after an error.
 *
 * Each side generates two key pairs for a handshake, which Noise calls "ephemeral" and "static".
 * Messages 2 and 3 end with a "payload" that proves the sender's peer ID. It contains a signature
 * of the static key, made with the sender's permanent identity key.
 *
 * The module is private to noise.c, which owns the structs. One thread at a time may use them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/connection/noise_symmetric.h"
#include "types/identity.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define NOISE_MESSAGE_1 32     /* The size of handshake message 1 in bytes. */
#define NOISE_MESSAGE_2_MIN 96 /* The size of message 2 in bytes, not counting its payload. */
#define NOISE_MESSAGE_3_MIN 64 /* The size of message 3 in bytes, not counting its payload. */

/* The secret keys of one connection. They belong in guarded memory (sodium_malloc). */
struct noise_secrets {
	struct {
		struct noise_symmetric symmetric;
		/* The local private keys: the ephemeral one, and the static one in @fixed. */
		uint8_t ephemeral[NOISE_KEY], fixed[NOISE_KEY];
	} handshake; /* These secrets are wiped when the handshake is complete. */
	struct noise_cipher send, receive; /* The ciphers for the data after the handshake. */
};

struct noise_handshake {
	const struct identity *self;
	struct noise_secrets *secrets;
	/* The local public keys. @fixed is what Noise calls the static key. */
	uint8_t ephemeral[NOISE_KEY], fixed[NOISE_KEY];
	/* The remote peer's ephemeral and static public keys. */
	uint8_t peer_ephemeral[NOISE_KEY], peer_fixed[NOISE_KEY];
	struct peerid peer; /* The remote peer's ID, once its signature is verified. */
};

/* Starts a handshake with newly generated keys. @self and @secrets must outlive @handshake. */
void noise_handshake_init(struct noise_handshake *handshake, const struct identity *self,
			  struct noise_secrets *secrets);

/* Appends message 1, the dialer's ephemeral key, to @out. Returns 0 or -errno. */
int noise_write_1(struct noise_handshake *handshake, struct buf *out);

/* Appends message 2, the listener's two public keys and its signed identity, to @out. Returns 0 or
 * -errno. */
int noise_write_2(struct noise_handshake *handshake, struct buf *out);

/* Appends message 3, the dialer's static key and signed identity, to @out. Returns 0 or -errno. */
int noise_write_3(struct noise_handshake *handshake, struct buf *out);

/* Reads the dialer's ephemeral key from message 1. Returns 0, or -EPROTO if it is invalid. */
int noise_read_1(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e);

/* Verifies message 2, and sets handshake->peer to the listener's ID. Returns 0, -EPROTO or
 * -ENOMEM. */
int noise_read_2(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e);

/* Verifies message 3, and sets handshake->peer to the dialer's ID. Returns 0, -EPROTO or
 * -ENOMEM. */
int noise_read_3(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e);

/* Call it after message 3. It stores the keys for sending and receiving data in handshake->secrets,
 * and wipes the secrets that only the handshake needed. @dialer is true if the local peer is the
 * dialer. */
void noise_handshake_finish(struct noise_handshake *handshake, bool dialer);

/*
 * Verifies the decrypted payload of message 2 or 3, and stores the sender's ID in @ret_peer. The
 * payload contains the sender's identity key, a signature of @static_key made with the identity
 * key, and the stream multiplexers that the sender supports. Any thread may call this function.
 * Returns 0, or -EPROTO if the payload is malformed, has an invalid signature, or does not list
 * yamux.
 *
 * Source: libp2p noise; tests/vectors/noise.json.
 */
int noise_payload_read(const uint8_t *data, size_t n, const uint8_t static_key[32],
		       struct peerid *ret_peer, struct err *e);
