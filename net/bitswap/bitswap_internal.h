/*
 * The private state of bitswap, for its files and their tests. bitswap.c handles peers, messages
 * and time. bitswap_wants.c handles the local peer's block requests ("wants"), and bitswap_ledger.c
 * the requests of remote peers ("demands"). bitswap.h describes threads and ownership.
 *
 * A "wantlist" is a list of wants in a message.
 *
 * Each want has a "search" (or "round") for a peer that delivers the block. One peer at a time is
 * asked to send the block. The other peers may be asked whether they have the block, and answer
 * with HAVE or DONT_HAVE. If no peer delivers the block, a new search begins after
 * BITSWAP_AGAIN_MS.
 */
#pragma once

#include "net/bitswap/bitswap.h"
#include "net/bitswap/bitswap_message.h"
#include "util/hash_table.h"
#include "util/list.h"

/* A remote peer that takes part in bitswap. */
struct bpeer {
	struct list item; /* The entry in bitswap.peers. */
	struct peerid id;
	uint64_t moved_ms; /* The time at which data last arrived from the peer. */
	bool unsaid;       /* True if wants or answers may be waiting to be sent to the peer. */
	bool blocked;      /* True if sending has failed, and pauses until @retry_ms. */
	uint64_t retry_ms;

	/* The set of wants that were sent to the peer. Each open want has one bit of its own
	 * (want.bit, below). @owed, @tried and @has are sets of the same kind. */
	uint64_t told;
	/* The wants that must be sent to the peer, for the first time or again. */
	uint64_t owed;
	/* The wants whose block the peer was asked to send. A want's bit is cleared when a new
	 * search for its block begins. */
	uint64_t tried;
	uint64_t has;       /* The wants that the peer has answered with HAVE. */
	struct buf cancels; /* Encoded cancel entries that have yet to be sent. */
	/* True if the peer's copy of the local wantlist may be outdated, so the full list must be
	 * sent next. */
	bool stale;

	struct list due;     /* The peer's requests that need an answer, oldest first. */
	struct list waiting; /* The peer's requests for locally missing blocks, oldest first. */
	size_t n_demands;    /* The number of requests in @due and @waiting. */
	/* The number of answers in the message that is being built. They belong to the first
	 * requests in @due. */
	size_t n_answered;
};

/* The local peer's request for one block. */
struct want {
	struct list item; /* The entry in bitswap.wants. */
	/* The single bit that stands for this want in the masks of struct bpeer. */
	uint64_t bit;
	struct cid cid;
	int32_t priority;    /* The priority sent to peers. Older wants have higher values. */
	struct peerid hint;  /* The peer to ask first. Its length is 0 if there is none. */
	struct bpeer *asked; /* The peer from which the block is currently expected, or NULL. */
	uint64_t asked_ms;   /* The time of the request to @asked. */
	/* True once the local peer has asked the other peers whether they have the block
	 * (want-have) in the current search. This question skips the peers that were already asked
	 * to send the block. */
	bool spread;
	uint64_t due_ms; /* The time at which to ask another peer, or to restart the search. */
};

struct bitswap {
	struct bitswap_config cfg;
	uint64_t now_ms; /* The time that the caller has passed most recently. */
	uint64_t due_ms; /* The time of the next timeout, or UINT64_MAX if there is none. */
	/* True if a message may be ready to be sent. Messages for peers to which sending is paused
	 * do not count. */
	bool unsaid;
	struct list peers;
	size_t n_peers;

	struct list wants;
	size_t n_wants;
	uint64_t bits; /* The want.bit values that are in use. */
	/* The peer that has most recently delivered a block, or NULL. It is asked first for a new
	 * block, unless want.hint names another peer. */
	struct bpeer *giver;

	struct hash_table demands; /* The open requests of all remote peers, by CID. */
	struct bitswap_counts counts;
};

/* ---- bitswap.c ---- */

/* Records that wants or answers are waiting to be sent to @peer. */
void bpeer_mark_pending(struct bitswap *bitswap, struct bpeer *peer);

/* Schedules a timeout at the time @ms: sets bitswap->due_ms to the earlier of its current value and
 * @ms. */
void bitswap_due(struct bitswap *bitswap, uint64_t ms);

/* ---- bitswap_wants.c ---- */

/* Frees all local wants without sending cancel messages. */
void wants_free(struct bitswap *bitswap);

/* Includes the new @peer in the search for the wanted blocks. */
void wants_peer_up(struct bitswap *bitswap, struct bpeer *peer);

/* Asks other peers for the blocks that were expected from @peer. The caller must have removed @peer
 * from bitswap->peers. */
void wants_peer_down(struct bitswap *bitswap, struct bpeer *peer);

/* Schedules sending the full wantlist to @peer, because earlier messages may have been lost. */
void wants_peer_lost(struct bitswap *bitswap, struct bpeer *peer);

/* Ends the want for a block that @peer has delivered. Returns false if the block was not wanted. */
bool wants_block(struct bitswap *bitswap, struct bpeer *peer, const struct cid *cid);

/*
 * Records a HAVE or DONT_HAVE answer from @peer about the block @cid. In two cases, the function
 * also continues the search for the block:
 *  - The answer is DONT_HAVE, and the block was expected from @peer (want.asked). The function then
 *    asks other peers.
 *  - The answer is HAVE, and the block is not expected from any peer. The function then requests
 *    the block, unless @peer was already asked to send it in the current search.
 */
void wants_presence(struct bitswap *bitswap, struct bpeer *peer, const struct cid *cid, bool have);

/* Asks the next peer, or restarts the search, for each want that has timed out. */
void wants_tick(struct bitswap *bitswap);

/* Appends to @wantlist the encoded entries of the next message to @peer. Cancellations and wants
 * never share a message: if cancellations are pending, the function appends only those, and leaves
 * the wants for the next call. Call wants_sent after sending the message. Returns 0 or -errno. */
int wants_write(const struct bitswap *bitswap, const struct bpeer *peer, struct buf *wantlist);

/* Records that the entries from wants_write were sent to @peer. */
void wants_sent(struct bitswap *bitswap, struct bpeer *peer);

/* ---- bitswap_ledger.c ---- */

/* Adds, updates or cancels a block request of @peer, as the received wantlist @entry says. */
void ledger_apply(struct bitswap *bitswap, struct bpeer *peer, const struct bitswap_entry *entry);

/* Removes all block requests of @peer. */
void ledger_clear(struct bitswap *bitswap, struct bpeer *peer);

/* Schedules an answer to each request that waits for the block @cid. */
void ledger_have(struct bitswap *bitswap, const struct cid *cid);

/* Appends answers to the requests of @peer to @message, up to a size of about BITSWAP_REPLY_TARGET
 * bytes. Call ledger_sent after sending the message. Returns 0 or -errno. */
int ledger_write(struct bitswap *bitswap, struct bpeer *peer, struct buf *message);

/* Records that the answers from ledger_write were sent. A request that was answered with DONT_HAVE
 * moves to peer->waiting, until the block is stored locally. The other answered requests are
 * removed. */
void ledger_sent(struct bitswap *bitswap, struct bpeer *peer);
