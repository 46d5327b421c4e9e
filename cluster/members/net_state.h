/*
 * A snapshot of the members' addresses and of this peer's network counters, for the mount. Only the
 * loop's thread may call the libp2p host, so that thread updates the snapshot every few seconds.
 * Any thread may read it. struct members owns it.
 */
#pragma once

#include <pthread.h>

#include "cluster/members/others.h"

/* Interval between two updates of the snapshot. */
#define NET_STATE_MS 2000

struct members_options;

struct net_state {
	const struct members_options *opt;
	/* Returns whether @peer is a member. Only the addresses of members are listed in
	 * @others. */
	bool (*is_member)(void *arg, const struct peerid *peer);
	/* Returns whether a user has taken @peer out of service through the mounted file
	 * peers/remove. The snapshot leaves such a peer out of its count of known trusted peers. */
	bool (*is_removed)(void *arg, const struct peerid *peer);
	void *arg;

	pthread_mutex_t lock; /* protects the fields below */
	struct cluster_network now;
	/* The addresses of this peer and of the other members, as arrays of struct multiaddr. Each
	 * address ends with its peer ID. */
	struct buf own, others;
	/* The trusted peers that have a known address but no connection, as an array of struct
	 * cluster_unreached. */
	struct buf unreached;
};

/* Initialises the lock. The caller has set the fields above the lock, and zeroed the others. */
void net_state_init(struct net_state *ns);

/* Frees the memory of the snapshot. */
void net_state_deinit(struct net_state *ns);

/* Replaces the snapshot by the current state of the network. If no trusted peer is connected, also
 * dials the known ones. Runs on the loop's thread. */
void net_state_take(struct net_state *ns);

/* Copies the counters of the snapshot to @ret. */
void net_state_get(struct net_state *ns, struct cluster_network *ret);

/* Appends the addresses of this peer to @own, and those of the other members to @others, each as a
 * struct multiaddr. Returns 0 or a negative errno. */
int net_state_addresses(struct net_state *ns, struct buf *own, struct buf *others);

/* Appends a struct cluster_unreached for each trusted peer that has a known address but no
 * connection. Returns 0 or a negative errno. */
int net_state_unreached(struct net_state *ns, struct buf *out);
