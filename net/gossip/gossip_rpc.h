/*
 * Parses and writes the frames (RPCs) of gossipsub, and signs and verifies their messages.
 *
 * A frame carries subscriptions, published messages and control messages. The control message IHAVE
 * offers messages by ID, and IWANT requests them. After a GRAFT, its sender and receiver forward
 * the messages of a topic to each other. A PRUNE ends this forwarding, and can specify a "backoff":
 * the time to wait before the next GRAFT.
 *
 * The functions keep no state, and any thread may call them. The structs only point to memory of
 * the caller.
 *
 * Source: libp2p specs, pubsub (strict signing); ipfs-cluster defines the ids of messages;
 * tests/vectors/gossipsub.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/gossip/gossip.h"
#include "types/identity.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

struct gossip_bytes {
	const uint8_t *p; /* The bytes of a field, or NULL if the field is absent. */
	size_t n;
};

struct gossip_id {
	uint8_t bytes[GOSSIP_ID_BYTES];
};

/* A published message. @from is the author's peer ID, and @key the author's optional public key. */
struct gossip_message {
	struct gossip_bytes from, data, seqno, topic, signature, key;
};

/* Callbacks that receive the parts of a frame. Their pointer arguments are only valid during the
 * call. Message IDs whose length is not GOSSIP_ID_BYTES are skipped. */
struct gossip_rpc_events {
	void (*subscription)(void *arg, struct gossip_bytes topic, bool subscribe);
	void (*message)(void *arg, const struct gossip_message *parsed);
	void (*ihave)(void *arg, struct gossip_bytes topic, const struct gossip_id *id);
	void (*iwant)(void *arg, const struct gossip_id *id);
	void (*graft)(void *arg, struct gossip_bytes topic);
	/* Receives a PRUNE. @backoff_s is 0 if the peer has not specified a backoff. */
	void (*prune)(void *arg, struct gossip_bytes topic, uint64_t backoff_s);
};

/* Parses a frame, and passes its parts to @events. Returns 0, or -EBADMSG without any callback if
 * the frame is malformed or too large. */
int gossip_rpc_read(const uint8_t *frame, size_t n, const struct gossip_rpc_events *events,
		    void *arg, struct err *e);

/* The functions that write a frame return 0, -ENOMEM, or -EFBIG if the frame does not fit within
 * the size limit of the buffer @out. After an error, @out is unchanged. Two concatenated frames
 * form one valid frame. */

/* Appends a frame that subscribes to @n topics, at most GOSSIP_TOPICS_MAX. Returns 0 or -errno. */
int gossip_rpc_subscriptions(const struct gossip_bytes *topics, size_t n, struct buf *out);

/* Appends a frame that contains @message. Returns 0 or -errno. */
int gossip_rpc_message(const struct gossip_message *message, struct buf *out);

/* The control messages for one outgoing frame. @graft and @prune hold names of topics. */
struct gossip_rpc_control {
	struct gossip_bytes graft[GOSSIP_TOPICS_MAX], prune[GOSSIP_TOPICS_MAX];
	size_t n_graft, n_prune;
	uint64_t backoff_s; /* The backoff in seconds that each PRUNE requests. */
	struct {
		struct gossip_bytes topic;
		const struct gossip_id *ids;
		size_t n;
	} ihave[GOSSIP_TOPICS_MAX];
	size_t n_ihave;
	const struct gossip_id *iwant;
	size_t n_iwant;
};

/* Appends a frame that contains the control messages @control. Returns 0 or -errno. */
int gossip_rpc_control(const struct gossip_rpc_control *control, struct buf *out);

/* ---- one message: its author, id and signature ---- */

/* Parses the author's peer ID into @ret, and checks the length of the sequence number. Returns 0,
 * or -EBADMSG if either field is invalid. gossip_message_id and gossip_message_verify rely on these
 * checks, so call this function first for each received message. */
int gossip_message_author(const struct gossip_message *message, struct peerid *ret);

/* Computes the message ID: the first 16 bytes of the author's peer ID, then the sequence number.
 * Both fields must be valid, which gossip_message_author checks. */
void gossip_message_id(const struct gossip_message *message, struct gossip_id *ret);

/* Verifies the author's signature. Returns 0, -EBADMSG if it is missing or invalid, or -ENOMEM. */
int gossip_message_verify(const struct gossip_message *message);

/* Signs the fields from, data, seqno and topic of @message with the key of @self.
 * message->signature then points to the buffer @signature, which must outlive @message. Returns 0
 * or -ENOMEM. */
int gossip_message_sign(struct gossip_message *message, const struct identity *self,
			uint8_t signature[64]);
