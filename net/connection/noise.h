/*
 * The secure channel of a connection: Noise_XX_25519_ChaChaPoly_SHA256 as libp2p uses it. Its
 * handshake authenticates the peer and selects yamux as the stream multiplexer. All further data is
 * encrypted. The module does no I/O.
 *
 * Threads: one thread at a time for each channel.
 * Ownership: the caller owns the channel and all buffers that it passes.
 *
 * Source: noiseprotocol.org, libp2p noise; "Connections and streams" in docs/dev/network.md,
 * tests/vectors/noise.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/identity.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

/* Maximum bytes of ciphertext in one message, without its two-byte length prefix. */
#define NOISE_MESSAGE_MAX 65535
#define NOISE_PLAIN_MAX 65519 /* Maximum bytes of plaintext in one message. */

/* A secure channel. It keeps its keys in guarded memory (sodium_malloc). */
struct noise;

enum noise_state {
	NOISE_HANDSHAKE,
	NOISE_OPEN,
	NOISE_FAILED
};

/* Creates a channel. @dialer is true if the local peer has opened the connection; the function then
 * appends the first handshake message to @out. @expected is the ID that the remote peer must have,
 * or NULL to accept any peer. @self has the local peer's ID and keys, and must outlive the channel.
 * Returns 0 or -errno. */
int noise_new(const struct identity *self, bool dialer, const struct peerid *expected,
	      struct buf *out, struct noise **ret);

/* Wipes the keys and frees the channel. @noise may be NULL. */
void noise_free(struct noise *noise);

/* Returns whether the channel is in its handshake, is open, or has failed. */
enum noise_state noise_state(const struct noise *noise);

/* Processes received bytes, in pieces of any size. Appends handshake replies to @out, and decrypted
 * data to @plain. Returns 0, -EPROTO for an invalid message, -EACCES if the peer does not have the
 * expected ID, or -ENOMEM. After an error, close the connection and send nothing more. */
int noise_feed(struct noise *noise, const uint8_t *data, size_t len, struct buf *out,
	       struct buf *plain, struct err *e);

/* Encrypts @len bytes into as many messages as needed, and appends them to @out. Returns 0, -EPROTO
 * if the channel is not open, or -errno if the buffer cannot grow. */
int noise_seal(struct noise *noise, const void *data, size_t len, struct buf *out);

/* Returns the authenticated ID of the remote peer. The channel must be open. */
const struct peerid *noise_peer(const struct noise *noise);
