/*
 * Finds the datastores that ipfs-cluster-service, the Go implementation, has left in a
 * configuration folder. The search includes stores that service.json does not name: if that file
 * was lost and created again, it may name a different kind of store than the one with the pins.
 *
 * The functions block, so call them before the event loop runs. The caller owns the result.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemon/config/config.h"

#define GO_FIND_MAX 5 /* There can be four kinds of CRDT datastore, and one raft store. */

struct go_found {
	struct go_found_store {
		char *folder;
		bool is_raft;
		int64_t time; /* The store's modification time, in ns since the epoch. */
	} v[GO_FIND_MAX];     /* The stores for the configured consensus mode come first. */
	size_t n;
	/* True if v[0] is the store that service.json selects, so ipfs-cluster-service would open
	 * it. False if the selected store does not exist. Any stores in @v may then be leftovers of
	 * an earlier configuration. */
	bool named;
};

/* Lists the stores of ipfs-cluster-service for @config. Free the result with
 * go_found_clear. */
void go_find(const struct config *config, struct go_found *ret);

/* Frees the paths in @found and leaves an empty list. */
void go_found_clear(struct go_found *found);
