/*
 * Reports under-replicated pins, which have fewer live copies than their replication_factor_min.
 * replicas.c scans the pinset for them. repin.c schedules the scans, and reallocates the pins.
 *
 * The holders of a pin are the peers to which the pin is allocated. Each holder that is up counts
 * as one live copy. So does a holder that is down but is expected back: one that is in maintenance,
 * or that went down only recently. But if a user has requested the scan, a holder that is down
 * counts only if it is in maintenance. A peer with the choice `no` never counts.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/name.h"
#include "types/peerid.h"
#include "types/problem.h"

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
	/* One of the @lacking pins is allocated to a member that has the choice `no` for this name.
	 * It is empty if there is no such pin. */
	char declined[NAME_FOLDER_MAX + 1];
	/* Number of pins that were reallocated, but still list an old holder that runs
	 * ipfs-cluster-service. Such a holder unpins as soon as it loses its allocation, so the pin
	 * lists it until the new holders have the content. pins/go_peers.h has the details. */
	uint64_t leaving;
	/* The peers that are down. Each entry has the number of pins that are allocated to its
	 * peer. That number leaves out the pins that still have replication_factor_max holders
	 * up. */
	struct replicas_down down[REPLICAS_DOWN_MAX];
	size_t n_down;
	/* The down peers that cause pins to have too few live copies. Each entry counts the peer's
	 * pins that have fewer live copies than replication_factor_min. A peer that is expected
	 * back (see the top of this file) is not listed, because its copies still count as live.
	 *
	 * These peers need a list of their own, because @down can fill up with other peers, whose
	 * pins all still have enough copies. */
	struct replicas_down gone[REPLICAS_DOWN_MAX];
	size_t n_gone;
	bool more_gone; /* Some peers did not fit into @gone. */
	bool automatic; /* Pins are reallocated automatically: disable_repinning is false. */
	bool cut_off;   /* Reallocation is suspended because more members are down than up. */
};

/* Copies the result of the last scan to *ret. Returns false if no scan has finished, which is
 * always so in offline mode and follower mode. Any thread may call it. */
bool cluster_replicas(struct cluster *cluster, struct cluster_replicas *ret);

/* Reports pins whose content may be lost with the next failures of peers. Any thread may call it.
 */
void replicas_problems(struct cluster *cluster, struct problems *problems);
