/*
 * Addresses and counters of the network for the mount. Updated every few seconds on the loop's
 * thread, because only that thread may call the host; read from any thread.
 */
#pragma once

#include <pthread.h>

#include "cluster/members/others.h"

#define NET_STATE_MS 2000 /* interval between two updates */

struct members_options;

struct net_state {
	const struct members_options *opt;
	/* Selects the peers whose addresses are listed. */
	bool (*is_member)(void *arg, const struct peerid *peer);
	/* Whether a peer was written to peers/remove. Such a peer does not count as unreachable. */
	bool (*is_removed)(void *arg, const struct peerid *peer);
	void *arg;

	pthread_mutex_t lock; /* protects all below */
	struct cluster_network now;
	struct buf own, others; /* struct multiaddr: of this peer and of the others, with IDs */
	struct buf unreached;   /* It has a struct cluster_unreached for each such peer. */
};

/* The fields above the lock must be set before. */
void net_state_init(struct net_state *ns);
void net_state_deinit(struct net_state *ns);
/* Updates the state. Loop's thread. */
void net_state_take(struct net_state *ns);
void net_state_get(struct net_state *ns, struct cluster_network *ret);
/* Appends the addresses. */
int net_state_addresses(struct net_state *ns, struct buf *own, struct buf *others);
int net_state_unreached(struct net_state *ns, struct buf *out);
