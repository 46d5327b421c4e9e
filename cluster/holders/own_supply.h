/*
 * Finds out which blocks this peer can supply. A block is present only if Kubo returns it intact
 * without the network.
 *
 * Call the functions on the loop's thread. The module owns each search, and closing the cluster
 * waits for them.
 */
#pragma once

#include "types/rpc_holes.h"

/* The longest search for another member, or for a fetch. */
#define OWN_SUPPLY_MS 2500

struct cluster;

enum own_supply_goal {
	OWN_SUPPLY_EACH, /* The search looks for each block, until OWN_SUPPLY_MS have passed. */
	/* The search ends with the first block that is not missing, and looks only into Kubo. */
	OWN_SUPPLY_ANY,
};

/* Receives an enum block_supply for each of the @n blocks. */
typedef void (*own_supply_done)(void *arg, const uint8_t *supplies, size_t n);

/* Returns whether this peer has a Kubo that can look for blocks. */
bool own_supply_has_kubo(const struct cluster *cluster);

/* Searches for @blocks, which are copied. Returns 0, and calls @done after that. Otherwise returns
 * -ENOMEM, or -ECANCELED if the cluster is closing. */
int own_supply_start(struct cluster *cluster, struct cid_run blocks, enum own_supply_goal goal,
		     own_supply_done done, void *arg);
