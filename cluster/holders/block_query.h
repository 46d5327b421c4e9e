/*
 * Asks this peer and other members which of some blocks they can supply (PinTracker.Holes).
 *
 * Call the functions on the loop's thread. The module owns each poll, and closing the cluster waits
 * for them.
 */
#pragma once

#include "types/peerid.h"
#include "types/rpc_holes.h"

/* A member that has not answered within this time counts as unreachable. */
#define BLOCK_QUERY_ANSWER_MS 4000

struct block_question;
struct cluster;
struct fanout_call;

enum supplier_kind {
	SUPPLIER_ANSWERED,
	SUPPLIER_UNREACHABLE, /* All its supplies are SUPPLY_LATER. */
	/* The member is connected, but lacks the method or refuses it. All its supplies are
	 * SUPPLY_UNKNOWN. */
	SUPPLIER_OPAQUE,
};

struct supplier {
	struct peerid peer;
	enum supplier_kind kind;
	uint8_t supplies[RPC_HOLES_BLOCKS_MAX]; /* an enum block_supply for each block */
};

/* Receives the answers. The first of the @n @suppliers is this peer. */
typedef void (*supply_done)(void *arg, const struct supplier *suppliers, size_t n);

/* Appends each trusted, connected peer to @out, as a struct peerid. A member that was removed is
 * among them, because it can still send blocks. Returns 0 or -ENOMEM. */
int block_query_list_connected(const struct cluster *cluster, struct buf *out);

/* Asks this peer and the connected @peers about at most RPC_HOLES_BLOCKS_MAX @blocks. Returns 0,
 * and calls @done after that. Otherwise returns -ENOMEM, or -ECANCELED if the cluster is closing.
 */
int block_query_ask(struct cluster *cluster, const struct buf *peers, struct cid_run blocks,
		    supply_done done, void *arg);

/* Like block_query_ask, for one @member and an array of @n @blocks. */
int block_query_ask_member(struct cluster *cluster, const struct peerid *member,
			   const struct cid *blocks, size_t n, supply_done done, void *arg);

/* Implements tracker_events.ask_for_blocks. Returns false if no answer will follow. A block is
 * never unavailable while this peer has no working Kubo. */
bool block_query_answer_question(struct cluster *cluster, struct block_question *question);

enum block_reach {
	BLOCK_MAY_ARRIVE,  /* A reachable machine has the block, or there is a doubt. */
	BLOCK_UNAVAILABLE, /* No reachable machine can send it now. */
	BLOCK_LOST, /* Each member has denied it, is removed, or has been silent for too long. */
};

/* Asks about one @block, which need not be a hole. Returns false if @done will not follow. */
bool block_query_find_block(struct cluster *cluster, const struct cid *block,
			    void (*done)(void *arg, enum block_reach reach), void *arg);

/* Starts @call as PinTracker.Holes with @request. @r and the result are as for fanout_start. */
int block_query_start_call(struct cluster *cluster, struct fanout_call *call,
			   const struct rpc_holes_request *request, int r);

/* Sends @news to @peer, which has the method, and ignores the answer. */
void block_query_send_news(struct cluster *cluster, const struct peerid *peer,
			   const struct rpc_holes_request *news);
