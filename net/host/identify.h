/*
 * Encodes and decodes the messages of libp2p's identify protocol, in which a peer reports its
 * protocols, addresses and agent version (the name and version of its software). On a new
 * connection, each side opens an identify stream, and the other side answers. After a change, a
 * peer opens a push stream and sends the message unasked. A message consists of length-prefixed
 * frames. The end of the stream marks the end of the message.
 *
 * The module does no I/O. A reader (struct identify_reader) collects the frames of one incoming
 * message. One thread at a time may use a reader. The caller owns readers and decoded messages, and
 * clears them.
 *
 * Source: libp2p specs, identify; "Connections and streams" in docs/dev/network.md,
 * tests/vectors/identify.json.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "net/connection/frame.h"
#include "types/multiaddr.h"
#include "util/buf.h"
#include "util/err.h"

#define IDENTIFY_PROTOCOL "/ipfs/id/1.0.0"
#define IDENTIFY_PUSH_PROTOCOL "/ipfs/id/push/1.0.0"
#define IDENTIFY_TIMEOUT_MS 5000 /* Timeout for receiving a whole message. */
#define IDENTIFY_FRAME_MAX 8192  /* Maximum bytes of a received frame. */
#define IDENTIFY_FRAMES_MAX 10   /* Maximum number of frames in a received message. */
#define IDENTIFY_OURS_MAX 4096   /* Maximum bytes of an outgoing message, which is one frame. */
/* Maximum number of addresses read from a message. Further addresses are ignored. Malformed
 * addresses are skipped, and do not count. */
#define IDENTIFY_ADDRS_MAX 500
/* Maximum number of protocol names read from a message. Further names are ignored. */
#define IDENTIFY_PROTOCOLS_MAX 1000
#define IDENTIFY_TEXT_MAX 256 /* Protocol names and versions with more bytes are ignored. */

struct identify_bytes {
	const uint8_t *p; /* The bytes of a field, or NULL if the message lacks the field. */
	size_t n;
};

struct identify {
	/* The sender's public key, in libp2p's protobuf encoding for keys (PublicKey). The sender's
	 * peer ID is derived from these bytes. */
	struct identify_bytes public_key;
	/* The receiver's address as the sender sees it, as a binary multiaddr. */
	struct identify_bytes observed;
	struct identify_bytes protocol_version, agent;
	/* The sender's listen addresses as binary multiaddrs, and the names of its protocols. */
	const struct identify_bytes *addrs, *protocols;
	size_t n_addrs, n_protocols;
	/* In a decoded message, @items and @message own the memory that the other fields point
	 * to. */
	struct identify_bytes *items;
	struct buf message;
};

/* Appends the message to @out as one frame. Returns 0, -EFBIG if it exceeds IDENTIFY_OURS_MAX, or
 * -ENOMEM. */
int identify_write(const struct identify *id, struct buf *out);

/* Frees the memory of a message that identify_finish has decoded. */
void identify_clear(struct identify *id);

/* Collects the frames of one incoming message. */
struct identify_reader {
	struct frame_reader frames;
	/* The concatenated payloads of the frames, which are decoded as one protobuf message. So
	 * the addresses and protocols of all frames add up. For any other field, the last value
	 * wins. */
	struct buf message;
	unsigned n_frames;
};

/* Prepares a reader for one message. */
void identify_reader_init(struct identify_reader *reader);

/* Frees the reader's buffers. */
void identify_reader_clear(struct identify_reader *reader);

/* Consumes @n bytes from the stream. Returns 0, -EFBIG if a frame is too large or there are too
 * many frames, -EPROTO or -EBADMSG for malformed data, or -ENOMEM. After an error, reset the
 * stream. */
int identify_feed(struct identify_reader *reader, const uint8_t *data, size_t n, struct err *e);

/* Decodes the message after the stream has ended. The caller frees @ret with identify_clear.
 * Returns 0, -EBADMSG if the message is missing or truncated, or -ENOMEM. */
int identify_finish(struct identify_reader *reader, struct identify *ret, struct err *e);
