/*
 * Shared by the files of bitswap, and private to them and their tests: bitswap.c (peers, messages,
 * time), bitswap_wants.c (our wants) and bitswap_ledger.c (the wants of peers).
 */
#pragma once

#include "net/bitswap/bitswap.h"
#include "net/bitswap/bitswap_message.h"
#include "util/hash_table.h"
#include "util/list.h"

struct bpeer {
	struct list item; /* in bitswap->peers */
	struct peerid id;
	uint64_t moved_ms; /* when its last bytes arrived */
	bool unsaid;       /* there may be something to send to it */
	bool blocked;      /* nothing is sent before @retry_ms */
	uint64_t retry_ms; /* valid while blocked */

	/* What we want from it: sets of wants, each with the bits of its members. */
	uint64_t told;      /* in the wantlist that it has */
	uint64_t owed;      /* to be sent, for the first time or again */
	uint64_t tried;     /* it was asked for the block in this round */
	uint64_t has;       /* it sent HAVE */
	struct buf cancels; /* encoded cancels, to be sent */
	/* It may have wants that have ended: the next wantlist must be a full one. */
	bool stale;

	/* What it wants from us. */
	struct list due;     /* to be answered; oldest first */
	struct list waiting; /* for blocks that we do not have; oldest first */
	size_t n_demands;
	size_t n_answered; /* the first of @due, which are in the message being written */
};

struct want {
	struct list item; /* in bitswap->wants */
	uint64_t bit;
	struct cid cid;
	int32_t priority;    /* the oldest want has the highest */
	struct peerid hint;  /* len 0: none */
	struct bpeer *asked; /* the peer that was asked for the block; NULL: none now */
	uint64_t asked_ms;
	bool spread; /* the other peers were asked whether they have it */
	uint64_t due_ms;
};

struct bitswap {
	struct bitswap_config cfg;
	uint64_t now_ms; /* set by each call */
	uint64_t due_ms; /* the next deadline; UINT64_MAX: none */
	bool unsaid;     /* there may be something to send to a peer that is not blocked */
	struct list peers;
	size_t n_peers;

	struct list wants;
	size_t n_wants;
	uint64_t bits;       /* of all wants */
	struct bpeer *giver; /* the peer that sent the last block */

	struct hash_table demands; /* the wants of all peers, by CID */
	struct bitswap_counts counts;
};

/* bitswap.c */
/* Marks that something is to be sent to the peer. */
void bpeer_mark_pending(struct bitswap *b, struct bpeer *p);
void bitswap_due(struct bitswap *b, uint64_t ms);

/* bitswap_wants.c */
void wants_free(struct bitswap *b);
void wants_peer_up(struct bitswap *b, struct bpeer *p);
/* @p must have been removed from b->peers. */
void wants_peer_down(struct bitswap *b, struct bpeer *p);
void wants_peer_lost(struct bitswap *b, struct bpeer *p);
/* A block has arrived. False: it was not wanted. */
bool wants_block(struct bitswap *b, struct bpeer *p, const struct cid *cid);
void wants_presence(struct bitswap *b, struct bpeer *p, const struct cid *cid, bool have);
void wants_tick(struct bitswap *b);
/* Writes the wantlist of the next message to @p; call wants_sent once that is sent. */
int wants_write(const struct bitswap *b, const struct bpeer *p, struct buf *wantlist);
void wants_sent(struct bitswap *b, struct bpeer *p);

/* bitswap_ledger.c */
void ledger_apply(struct bitswap *b, struct bpeer *p, const struct bitswap_entry *en);
void ledger_clear(struct bitswap *b, struct bpeer *p); /* removes all its wants */
void ledger_have(struct bitswap *b, const struct cid *cid);
/* Appends as many answers to a message as fit; call ledger_sent once it is sent. */
int ledger_write(struct bitswap *b, struct bpeer *p, struct buf *message);
void ledger_sent(struct bitswap *b, struct bpeer *p);
