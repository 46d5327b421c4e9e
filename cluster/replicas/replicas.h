/*
 * Reports under-replicated pins, which have fewer live copies than their replication_factor_min.
 * replicas.c scans the pinset for them. repin.c schedules the scans, and reallocates the pins.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

struct cluster;

#define REPLICAS_DOWN_MAX 64 /* Maximum number of down peers in each list below. */

/* A peer that is down, and how many pins that affects. */
struct replicas_down {
	struct peerid peer;
	uint64_t pins; /* Number of pins that lack this peer's copy. */
};

/* The result of the last scan for under-replicated pins. */
struct cluster_replicas {
	uint64_t lacking; /* Number of pins with too few live copies. */
	/* How many of the @lacking pins cannot be repaired, because too few peers are up. */
	uint64_t too_few;
	/* Number of pins that are moving away from peers that run ipfs-cluster-service
	 * (pins/go_peers.h). */
	uint64_t leaving;
	/* The peers that are down. Each entry counts pins that are allocated to its peer. A pin
	 * counts only if fewer than replication_factor_max of its holders are up. */
	struct replicas_down down[REPLICAS_DOWN_MAX];
	size_t n_down;
	/* The down peers that cause pins to have too few live copies. Each entry counts the peer's
	 * pins that have fewer live copies than replication_factor_min. A peer in maintenance is
	 * not listed, because its copies still count as live. In an automatic scan, the same goes
	 * for a peer that went down only recently (the grace period in repin_peers.h).
	 *
	 * This list is separate because @down may have no room for these peers: @down can fill up
	 * with peers whose pins all still have enough copies. */
	struct replicas_down gone[REPLICAS_DOWN_MAX];
	size_t n_gone;
	bool more_gone; /* Some peers did not fit into @gone. */
	bool automatic; /* Pins are reallocated automatically: disable_repinning is false. */
	bool cut_off;   /* Reallocation is suspended because more members are down than up. */
};

/* Copies the result of the last scan to *ret. Returns false if no scan has finished, which is
 * always so in offline mode and follower mode. Any thread may call it. */
bool cluster_replicas(struct cluster *cluster, struct cluster_replicas *ret);
