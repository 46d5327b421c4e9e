/*
 * The private state of gossip. gossip.c handles topics and messages, gossip_peer.c the peers,
 * gossip_control.c the control messages, and gossip_mesh.c the heartbeat.
 *
 * A topic is identified by its index in gossip.topics. A set of topics is a bit mask in which bit 0
 * is the first topic. gossip.h describes threads and ownership.
 *
 * The mesh of a topic is the set of connected peers to which the topic's messages are forwarded.
 * The heartbeat is a periodic maintenance run. There are four control messages:
 * - GRAFT adds a peer to a mesh.
 * - PRUNE removes a peer from a mesh. The peer may not rejoin for a time (the backoff).
 * - IHAVE offers the IDs of recent messages to peers outside the mesh, at each heartbeat.
 * - IWANT requests messages by ID.
 *
 * A peer that subscribes to a topic is brought up to date with:
 * - the "retained" messages, which gossip_publish_latest has stored;
 * - a "greeting", which is a message with data from the topic's `greet` callback.
 */
#pragma once

#include "net/gossip/gossip.h"
#include "net/gossip/gossip_cache.h"
#include "net/gossip/gossip_latest.h"
#include "net/gossip/gossip_past.h"
#include "net/gossip/gossip_rpc.h"
#include "net/gossip/gossip_seen.h"
#include "net/gossip/gossip_twins.h"

#define GOSSIP_ALL_TOPICS ((1u << GOSSIP_TOPICS_MAX) - 1)

/* The state of one directly connected peer. */
struct gossip_peer {
	struct peerid id;
	bool used;     /* True if this slot of gossip.peers holds a peer. */
	bool up;       /* True while the outgoing stream to the peer is open. */
	bool heard;    /* True while the incoming stream from the peer is open. */
	bool told;     /* True once the peer has sent its subscriptions. */
	bool outbound; /* True if the local peer has dialled the connection. */
	/* True if this peer is assumed to send its messages directly to all of its neighbours, as
	 * gossip_publish_latest does. pinfs marks direct messages by putting a subscription into
	 * their frame. The flag becomes true when this peer sends such a frame with a message of
	 * which it is the author.
	 *
	 * A message of this peer may then still arrive first through another neighbour. The local
	 * peer does not forward that message, because the author has already distributed it. The
	 * flag has no effect on topics with a `wants_past` callback. */
	bool direct;
	/* @subscribed is the bit mask of the topics that the peer subscribes to. @mesh has the
	 * topics whose local mesh contains the peer. */
	uint32_t subscribed, mesh;
	/* Bit mask of the topics whose retained messages and greeting were already sent to the
	 * peer. A topic's bit is set even if sending has failed. */
	uint32_t greeted;
	/* For each topic, the time before which neither side may send GRAFT, or 0. */
	uint64_t backoff_ms[GOSSIP_TOPICS_MAX];
	/* Counters since the last heartbeat:
	 * - @ihave_rpcs: frames with IHAVE from the peer;
	 * - @bad_signatures: messages with an invalid signature from the peer;
	 * - @asked: messages that were requested in reply to the peer's IHAVE. */
	unsigned ihave_rpcs, bad_signatures, asked;
	size_t given; /* Bytes sent in reply to the peer's IWANT since the last heartbeat. */
};

/* The last message that the local peer has sent on a topic with gossip_publish or as a greeting. If
 * a greeting has the same data, gossip_greet sends this message again instead of signing a new one.
 * Peers that already have the message then recognise it as a duplicate. */
struct gossip_said {
	uint64_t hash; /* The hash of the message's data. */
	/* The encoded message. It is empty if the topic has no `greet` callback. */
	struct buf frame;
};

struct gossip {
	struct gossip_config cfg;
	/* The parameters D, Dlo, Dhi, Dout and Dlazy of the gossipsub specification:
	 * - @d: the target size of a mesh;
	 * - @d_low and @d_high: the lower and upper bound of that size;
	 * - @d_out: the minimum number of mesh members to which the connection is outbound;
	 * - @d_lazy: the minimum number of peers that are sent IHAVE, if so many exist. */
	unsigned d, d_low, d_high, d_out, d_lazy;
	struct gossip_topic topics[GOSSIP_TOPICS_MAX];
	/* The owned strings that the names in @topics point to. */
	char *names[GOSSIP_TOPICS_MAX];
	unsigned n_topics;
	struct gossip_peer peers[GOSSIP_PEERS_MAX];
	struct gossip_seen seen;
	struct gossip_past past;
	struct gossip_latest latest; /* The messages that are retained for later subscribers. */
	struct gossip_twins twins;
	struct gossip_cache cache;
	struct gossip_counts counts;
	uint64_t seqno; /* The sequence number of the next published message. */
	struct gossip_said said[GOSSIP_TOPICS_MAX];
	/* For each topic, the hash of the data of the last delivered message. A received greeting
	 * with the same data tells nothing new, so it is not forwarded. */
	uint64_t heard[GOSSIP_TOPICS_MAX];
	uint64_t deadline; /* The time in ms of the next heartbeat. */
};

/* The state during the processing of one received frame, including the reply being collected. */
struct gossip_turn {
	struct gossip *gossip;
	struct gossip_peer *peer;
	uint64_t now_ms;
	/* @subscribed is true if the received frame contains subscriptions. @ihave is true if it
	 * contains IHAVE. */
	bool subscribed, ihave;
	/* Bit masks of topics. The reply has a GRAFT for each topic in @graft, and a PRUNE for each
	 * topic in @prune. */
	uint32_t graft, prune;
	/* @iwant has the message IDs to request from the peer. @answer has the encoded messages
	 * that the peer has requested. */
	struct buf iwant, answer;
};

/* ---- gossip.c ---- */

/* Returns the name of the topic with the index @topic. */
struct gossip_bytes gossip_topic_name(const struct gossip *gossip, unsigned topic);

/* Returns the index of the topic @name, or -1 if the local peer has not subscribed to it. */
int gossip_topic_find(const struct gossip *gossip, struct gossip_bytes name);

/* Queues @frame for @peer, and returns true. If the queue is full, increments gossip.counts.dropped
 * and returns false. */
bool gossip_send(struct gossip *gossip, const struct gossip_peer *peer, const struct buf *frame);

/* Appends to @out the greeting for @peer. Appends nothing if the topic has no `greet` callback, or
 * if the callback provides no data. If the local peer's last message on the topic had the same
 * data, that message is appended instead of a new one, so that peers recognise the duplicate by its
 * ID. */
void gossip_greet(struct gossip *gossip, unsigned topic, const struct peerid *peer, uint64_t now_ms,
		  struct buf *out);

/* ---- gossip_peer.c ---- */

/* Returns the state of the peer @id, or NULL if the peer is unknown. */
struct gossip_peer *gossip_peer_find(struct gossip *gossip, const struct peerid *id);

/* Returns the state of the peer @id, adding it if necessary, or NULL if all slots are in use. */
struct gossip_peer *gossip_peer_get(struct gossip *gossip, const struct peerid *id);

/* Returns true while the backoff after a PRUNE forbids sending GRAFT for @topic to the peer. */
bool gossip_peer_backs_off(const struct gossip_peer *peer, unsigned topic, uint64_t now_ms);

/* Records that @peer has subscribed to @topic, or has unsubscribed. Unknown topics are ignored. */
void gossip_peer_subscription(struct gossip *gossip, struct gossip_peer *peer,
			      struct gossip_bytes topic, bool subscribe);

/* Brings @peer up to date on each topic to which it has newly subscribed: sends it the topic's
 * retained messages and the topic's greeting. */
void gossip_peer_send_latest(struct gossip *gossip, struct gossip_peer *peer, uint64_t now_ms);

/* Resets the peers' per-heartbeat counters, and frees the slots of disconnected peers whose backoff
 * has expired. */
void gossip_peers_shift(struct gossip *gossip, uint64_t now_ms);

/* ---- gossip_control.c ---- */

/* Handles one ID of a received IHAVE. If the local peer has not seen that message, adds an IWANT
 * for it to the reply, which @turn collects. Here and in the next three functions, @turn points to
 * the struct gossip_turn of the received frame. */
void gossip_control_ihave(void *turn, struct gossip_bytes topic, const struct gossip_id *id);

/* Handles one ID of a received IWANT: adds the message to the reply if it is cached. */
void gossip_control_iwant(void *turn, const struct gossip_id *id);

/* Handles a received GRAFT by adding its sender to the mesh of @topic. The function refuses the
 * GRAFT with a PRUNE in either of these cases:
 * 1. The sender's backoff has not ended.
 * 2. The mesh is full (gossip.d_high peers), and the connection to the sender is inbound. */
void gossip_control_graft(void *turn, struct gossip_bytes topic);

/* Handles a received PRUNE: removes the peer from the mesh, and starts a backoff of @backoff_s
 * seconds, or of the default length if that is 0. */
void gossip_control_prune(void *turn, struct gossip_bytes topic, uint64_t backoff_s);

/* Requests the messages that @author published shortly before the message @id, which has just
 * arrived. The request is added to the reply as an IWANT. It is made only if some topic wants these
 * messages (gossip_topic.wants_past), and only once for each author. */
void gossip_control_past(struct gossip_turn *turn, const struct peerid *author,
			 const struct gossip_id *id);

/* Sends the reply that was collected in @turn, if the stream to the peer is open. */
void gossip_control_answer(struct gossip_turn *turn);

/* ---- gossip_mesh.c ---- */

/* Returns the number of peers in the mesh of @topic. */
size_t gossip_mesh_size(const struct gossip *gossip, unsigned topic);

/* Adds @peer to the mesh of each topic in the mask @topics if that mesh has fewer than gossip.d_low
 * peers. Skips topics for which the peer's backoff has not ended. Returns the mask of the topics
 * for which the caller must send GRAFT. */
uint32_t gossip_mesh_join(struct gossip *gossip, struct gossip_peer *peer, uint32_t topics,
			  uint64_t now_ms);

/* Removes @peer from the mesh of @topic, and keeps it out at least until the time @until_ms. */
void gossip_mesh_leave(struct gossip_peer *peer, unsigned topic, uint64_t until_ms);

/* Sends @peer one frame of control messages. The caller puts any IHAVE and IWANT into @control.
 * This function adds a GRAFT for each topic in the mask @graft, and a PRUNE for each topic in the
 * mask @prune. If sending fails, the GRAFTs are undone: @peer leaves the meshes of these topics. */
void gossip_mesh_send_control(struct gossip *gossip, struct gossip_peer *peer, uint32_t graft,
			      uint32_t prune, struct gossip_rpc_control *control);
