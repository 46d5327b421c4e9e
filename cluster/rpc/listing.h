/*
 * Asks other members to list the statuses of their pins (PinTracker.StatusAll), and corrects the
 * lists of Go peers.
 *
 * For its list, a Go peer reads only the recursive pins of its Kubo. So it lists every direct pin
 * that it holds as unexpectedly_unpinned. Its status of a single pin (PinTracker.Status) is right,
 * and this module asks for that in place of each such entry. Source: ipfs-cluster 1.1.6
 * ipfsconn/ipfshttp/ipfshttp.go, PinLs and PinLsCid.
 *
 * All functions and callbacks run on the loop's thread. A listing frees itself when it has ended.
 */
#pragma once

#include "cluster/members/fanout.h"

/* One listing asks each Go peer about at most this many direct pins. Each question costs that peer
 * a call of its Kubo. */
#define LISTING_CHECKS_MAX 1000

struct cluster;

struct listing_call {
	uint32_t filter;  /* has the bit (1 << status) for each wanted status; 0 selects all pins */
	uint64_t ms;      /* the timeout for the list of a pinfs peer; 0 means FANOUT_MS */
	struct buf peers; /* the members to ask, as an array of struct peerid */
	/* Direct pins beyond LISTING_CHECKS_MAX are left out. Otherwise they keep the status that
	 * the Go peer has listed. */
	bool omits_unchecked;
	/* Receives one status of @peer as msgpack, which is valid only during the call. Returns
	 * false to get no further statuses of that peer. */
	bool (*value)(void *arg, const struct peerid *peer, const uint8_t *data, size_t n);
	/* Works like fanout_call.done. A member has also failed if it has not answered a question
	 * about a direct pin. */
	void (*done)(void *arg, struct fanout_peer *peers, size_t n);
	void *arg;
};

/* Starts a listing. Like fanout_start, it always frees call->peers, takes the result @r of filling
 * that buffer, and returns 0 or -errno. After an error, no callback is called. */
int listing_start(struct cluster *cluster, struct listing_call *call, int r);
