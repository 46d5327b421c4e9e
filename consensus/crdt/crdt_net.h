/*
 * The interface between the crdt engine and the network, which is crdt_host.c in the daemon and a
 * simulation in tests/sim. Loop's thread.
 */
#pragma once

#include "consensus/consensus.h"
#include "consensus/crdt_config.h"

struct crdt_net {
	const char *topic; /* the gossip topic that publish sends to */
	/* Sends a message to all subscribers of the topic. */
	int (*publish)(void *arg, const void *p, size_t n);
	/* Requests a block until it arrives (crdt_receive_block) or is cancelled. @hint: a peer
	 * that may have it, or NULL. -EAGAIN: too many requests. */
	int (*want)(void *arg, const struct cid *cid, const struct peerid *hint);
	void (*cancel)(void *arg, const struct cid *cid);
	/* The store has this block now: send it to peers that requested it. */
	void (*have)(void *arg, const struct cid *cid);
	void *arg;
};

/* Call it before any other function of this header; @net must outlive the engine. Resumes fetching
 * blocks that were missing at the last stop. */
int crdt_attach(struct consensus *c, const struct crdt_net *net);

/* Other trusted peers are known, from the configuration or from earlier. Imports are updates by
 * default then, since the history of those peers would undo a replacement. Any thread. */
void crdt_note_others(struct consensus *c);

/* @self may be NULL. */
bool crdt_trusts(const struct crdt_config *cfg, const struct peerid *self,
		 const struct peerid *peer);

/* Handles a message from the topic. @author is trusted; @from is the neighbour that forwarded
 * it. */
void crdt_receive_heads(struct consensus *c, const struct peerid *author, const struct peerid *from,
			const uint8_t *p, size_t n);
/* Handles a requested block, whose bytes match the CID. */
void crdt_receive_block(struct consensus *c, const struct cid *cid, const struct peerid *from,
			const uint8_t *p, size_t n);
/* A subscriber of the topic has connected: appends a message for it with the heads, or nothing. */
void crdt_greet(struct consensus *c, const struct peerid *peer, struct buf *out);
/* Reads a block for another peer; works also after the engine was closed. 1: its bytes were
 * appended to @out (NULL: only the size is returned); 0: not in the store; -errno. */
int crdt_block_get(struct store *s, const struct cid *cid, struct buf *out, size_t *ret_size);

/* As consensus_ops.heads_of, has_heads and sync. */
bool crdt_heads_of(struct consensus *c, const struct peerid *peer, struct consensus_heads *ret);
int crdt_has_heads(struct consensus *c, const struct consensus_heads *heads);
void crdt_sync_state(struct consensus *c, struct consensus_sync *ret);
/* Whether no heads may be announced now, see consensus_events.withholds. */
bool crdt_withholds(struct consensus *c);
