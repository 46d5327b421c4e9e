/*
 * Implements Bitswap 1.2: requests blocks by CID from connected peers, and serves their requests.
 * It does not interpret the content of blocks. A "want" is a request that stays open until the
 * block arrives or the requester cancels the want. A want-block asks for the data, a want-have only
 * whether the peer has it. The "wantlist" of a peer is the set of its open wants.
 *
 * The module does no I/O and reads no clock. The caller passes received messages to bitswap_feed,
 * gets outgoing messages through the `send` callback, and supplies the current time as @now_ms.
 *
 * Only bitswap_tick, bitswap_feed and bitswap_writable call `send`. They combine the queued
 * requests and answers into as few messages as possible. Other functions, such as bitswap_want,
 * only queue what has to be sent. bitswap_deadline then returns 0, which tells the caller to run
 * bitswap_tick at once.
 *
 * Threads: one thread at a time.
 * Ownership: the caller stores the blocks. Pointers passed to callbacks are valid during the call.
 *
 * Source: libp2p specs, bitswap; boxo 0.39 as ipfs-cluster 1.1.6 runs it; "Bitswap" in
 * docs/dev/network.md, tests/vectors/bitswap.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define BITSWAP_MESSAGE_MAX (4u << 20) /* Maximum bytes of one message. */
#define BITSWAP_BLOCK_MAX (2u << 20)   /* Blocks with more bytes are neither sent nor accepted. */
#define BITSWAP_CID_MAX 168            /* Received CIDs with more bytes are ignored. */
/* Maximum number of peers that bitswap_peer_up accepts. */
#define BITSWAP_PEERS_MAX 512
/* Maximum number of open block requests that are stored for one remote peer. */
#define BITSWAP_PEER_WANTS_MAX 1024
/* Maximum number of open block requests that are stored for all remote peers together. */
#define BITSWAP_DEMANDS_MAX 65536
/* Maximum number of blocks that the local peer requests at a time. It cannot exceed 64, because
 * sets of requests are stored as bit masks in a uint64_t. */
#define BITSWAP_WANTS_MAX 64
/* If a peer only asks whether the local peer has a block (want-have), and the block has at most
 * this many bytes, the answer is the block itself. */
#define BITSWAP_INLINE_MAX 1024
/* Answers are batched into messages of about this many bytes. A larger block is sent alone. */
#define BITSWAP_REPLY_TARGET 16384
/* If the peer that was asked for a block sends nothing for this time, other peers are asked. */
#define BITSWAP_ASK_MS 5000
/* The longest wait for a block from one peer, even if that peer keeps sending data. */
#define BITSWAP_ASK_MAX_MS 60000
/* If no peer is left to ask for a block, the search for it starts again after this time. */
#define BITSWAP_AGAIN_MS 30000
/* Sending to a peer pauses for this time after a message could not be sent, or was reported as
 * lost. bitswap_writable ends the pause early. */
#define BITSWAP_RETRY_MS 1000

struct bitswap;

struct bitswap_config {
	/* Looks up a local block, without blocking for long. If the block exists, it sets
	 * *ret_size, appends the data to @out unless @out is NULL, and returns 1. A result of 0 or
	 * -errno means that the block is missing. */
	int (*get)(void *arg, const struct cid *cid, struct buf *out, size_t *ret_size);
	/* Receives a requested block, whose data was verified against @cid. The want for this block
	 * is already removed. The callback may call any function of this header except bitswap_feed
	 * and bitswap_free. */
	void (*block)(void *arg, const struct cid *cid, const struct peerid *from,
		      const uint8_t *data, size_t n);
	/* Queues a message for the peer @to. The callback must add the length prefix that precedes
	 * each message on a stream. It returns false if it cannot queue the message; this module
	 * then builds the message anew later, and tries again. The callback must not call functions
	 * of this header. */
	bool (*send)(void *arg, const struct peerid *to, const uint8_t *message, size_t n);
	void *arg;      /* The first argument of `get` and `block`. */
	void *send_arg; /* The first argument of `send`. */
};

/* Statistics since bitswap_new. */
struct bitswap_counts {
	uint64_t wanted;               /* Blocks that the local peer has requested. */
	uint64_t received;             /* Requested blocks that have arrived. */
	uint64_t unwanted;             /* Blocks that arrived without an open request. */
	uint64_t malformed;            /* Received messages that could not be parsed. */
	uint64_t served, served_bytes; /* Blocks sent to peers, and their total size. */
};

/* Creates a bitswap instance with a copy of @cfg. Returns 0 or -ENOMEM. */
int bitswap_new(const struct bitswap_config *cfg, struct bitswap **ret);

/* Frees the instance without sending any message. @bitswap may be NULL. */
void bitswap_free(struct bitswap *bitswap);

/* Adds a connected peer that supports bitswap. The local peer asks @peer to send each wanted block,
 * except those that it is already waiting to receive from another peer. Does nothing if @peer was
 * already added. Returns 0, -ENOSPC if there are too many peers, or -ENOMEM. */
int bitswap_peer_up(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms);

/* Removes @peer, and forgets the requests that @peer has sent. If the local peer was waiting for
 * @peer to send a block, it asks other peers for that block. */
void bitswap_peer_down(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms);

/* Processes one message from a peer, and sends the answers. It ignores peers that bitswap_peer_up
 * has not added. Returns 0, or -EBADMSG if the message is malformed. A malformed message has no
 * effect, and the caller should reset the stream on which it has arrived. */
int bitswap_feed(struct bitswap *bitswap, const struct peerid *from, const uint8_t *message,
		 size_t n, uint64_t now_ms, struct err *e);

/* Reports that part of a message has arrived from the peer @from. This restarts the timeout
 * BITSWAP_ASK_MS for the blocks that the local peer is waiting to receive from that peer. */
void bitswap_progress(struct bitswap *bitswap, const struct peerid *from, uint64_t now_ms);

/* Sends the pending messages for @peer. Call it when the peer's send queue has room again. */
void bitswap_writable(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms);

/* Reports that messages to @peer may have been lost, for example because the stream to it broke.
 * After BITSWAP_RETRY_MS, the local peer repeats all open wants that it had sent to @peer. */
void bitswap_lost(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms);

/* Requests a block until it arrives or bitswap_cancel is called. @hint is the peer to ask first, or
 * NULL. Does nothing if the block is already requested. Returns 0, -EAGAIN if BITSWAP_WANTS_MAX
 * requests are open, -EINVAL if the CID's hash is not sha2-256, or -ENOMEM. */
int bitswap_want(struct bitswap *bitswap, const struct cid *cid, const struct peerid *hint,
		 uint64_t now_ms);

/* Cancels the request for a block, if there is one. The peers that were asked for the block are
 * sent a cancel message. */
void bitswap_cancel(struct bitswap *bitswap, const struct cid *cid);

/* Reports a newly stored local block, so that peers that wait for it get an answer. */
void bitswap_have(struct bitswap *bitswap, const struct cid *cid, uint64_t now_ms);

/* Returns the time in ms at which to call bitswap_tick. 0 means at once, and UINT64_MAX never. */
uint64_t bitswap_deadline(const struct bitswap *bitswap);

/* Handles expired timeouts, and sends the pending messages. */
void bitswap_tick(struct bitswap *bitswap, uint64_t now_ms);

/* Copies the current statistics to @ret. */
void bitswap_counts(const struct bitswap *bitswap, struct bitswap_counts *ret);
