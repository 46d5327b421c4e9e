/*
 * The interface between the crdt engine and the network, which is crdt_host.c in the daemon and a
 * simulation in tests/sim. The engine calls the network through struct crdt_net, and the network
 * calls the functions of this header.
 *
 * The history of the pinset is a DAG of blocks. Each peer announces its heads, the latest blocks of
 * its history, and the other peers fetch and merge the blocks that they lack.
 *
 * All calls are on the loop thread, unless a comment says otherwise. Messages and blocks are only
 * borrowed for the duration of a call.
 */
#pragma once

#include "consensus/consensus.h"
#include "consensus/crdt_config.h"

/* The services that the network provides to the engine. Each callback receives @arg. */
struct crdt_net {
	const char *topic; /* the gossip topic that publish sends to */
	/* Sends a message to all subscribers of the topic. Returns 0 or -errno. */
	int (*publish)(void *arg, const void *data, size_t n);
	/* Requests the block @cid from other peers. The request stays open until the network passes
	 * the block to crdt_receive_block, or the engine calls @cancel. @hint is a peer that may
	 * have the block, or NULL. Returns 0, -EAGAIN if too many requests are open, or another
	 * -errno. */
	int (*want)(void *arg, const struct cid *cid, const struct peerid *hint);
	/* Cancels the request for the block @cid. */
	void (*cancel)(void *arg, const struct cid *cid);
	/* Reports that the block @cid has been stored, so that the network can send it to peers
	 * that requested it. */
	void (*have)(void *arg, const struct cid *cid);
	/* Reports that the history was replaced. The network stops offering earlier announcements,
	 * whose blocks may be gone, and asks the connected peers to announce all their heads. Peers
	 * that run ipfs-cluster-service do not answer. The callback may be NULL. */
	void (*restart)(void *arg);
	/* Chooses a connected peer that serves runs of blocks (run.h), preferably @hint, which may
	 * be NULL. Returns false if there is none. The callback may be NULL. */
	bool (*run_source)(void *arg, const struct peerid *hint, struct peerid *ret);
	/* Sends the encoded @request for a run to @peer. Returns 0 or -errno. After 0, the network
	 * later calls crdt_receive_run once, even if the transfer fails. The engine sends no
	 * further request until then. The callback may be NULL if @run_source is. */
	int (*ask_run)(void *arg, const struct peerid *peer, const struct buf *request);
	void *arg;
};

/* Connects the engine to @net, which must outlive it, and resumes fetching the blocks that were
 * missing at the last stop. Call it before passing any message to the engine. Returns 0 or
 * -ENOMEM. */
int crdt_attach(struct consensus *base, const struct crdt_net *net);

/* Tells the engine that other trusted peers exist. Any thread may call it.
 *
 * An import can either replace this peer's history or add blocks to that history. After this call,
 * adding is the default. The reason is that the other peers still have the old history. This peer
 * would fetch and merge their blocks again, which would undo a replacement. */
void crdt_note_others(struct consensus *base);

/* Returns true if @cfg trusts @peer, or if @peer equals @self. @self may be NULL. Any thread may
 * call it. */
bool crdt_trusts(const struct crdt_config *cfg, const struct peerid *self,
		 const struct peerid *peer);

/* Decodes an announcement of heads, and fetches the unknown ones. Drops a malformed message. The
 * caller has checked that @author is trusted. @from is the connected peer that forwarded the
 * message. */
void crdt_receive_heads(struct consensus *base, const struct peerid *author,
			const struct peerid *from, const uint8_t *data, size_t n);

/* Like crdt_receive_heads, for an announcement that @author made before this peer first heard from
 * it. The announcement counts as outdated, and does not replace another one of @author. */
void crdt_receive_old_heads(struct consensus *base, const struct peerid *author,
			    const struct peerid *from, const uint8_t *data, size_t n);

/* Queues a requested block to be merged. The caller has checked that its bytes match @cid.
 * @from has sent the block. */
void crdt_receive_block(struct consensus *base, const struct cid *cid, const struct peerid *from,
			const uint8_t *data, size_t n);

/* Passes the answer to crdt_net.ask_run, and may take the memory of @run. The engine checks each
 * block. If the transfer has failed, @is_complete is false, and @run has the bytes until then. */
void crdt_receive_run(struct consensus *base, struct buf *run, bool is_complete);

/* Handles @peer, a newly connected subscriber of the topic:
 * 1. If @peer is trusted, records that other trusted peers exist, like crdt_note_others.
 * 2. Appends an announcement of the local heads to @out, for the caller to send to @peer. Appends
 *    nothing if there are no heads or this peer must not announce them yet (crdt_withholds).
 * 3. Repeats the requests for the blocks that no peer has provided so far. */
void crdt_greet(struct consensus *base, const struct peerid *peer, struct buf *out);

/* Reads the block @cid for another peer: sets *ret_size, and appends the bytes to @out unless @out
 * is NULL. Works even after the engine has closed. Returns 1 if the block is stored, 0 if not, or
 * -errno. */
int crdt_block_get(struct store *store, const struct cid *cid, struct buf *out, size_t *ret_size);

/* Copies the heads that @peer announced last to *ret. Returns false if no announcement of @peer is
 * known. Any thread may call it. */
bool crdt_heads_of(struct consensus *base, const struct peerid *peer, struct consensus_heads *ret);

/* Returns 1 if this peer has merged all of @heads, 0 if not, or -errno. Any thread may call it. */
int crdt_has_heads(struct consensus *base, const struct consensus_heads *heads);

/* Copies the progress of fetching other peers' blocks to *ret. Any thread may call it. */
void crdt_sync_state(struct consensus *base, struct consensus_sync *ret);

/* Returns true while this peer must not announce its heads. The code in cluster/ decides that,
 * through the callback consensus_events.withholds. It forbids announcements while this peer has not
 * yet met another peer of its cluster, or is still joining the cluster. A joining peer first has to
 * resolve the conflicts between its own pins and those of the cluster. If it announced its heads
 * before that, the other peers would merge the conflicting pins. */
bool crdt_withholds(struct consensus *base);
