/*
 * The settings of the section consensus.crdt in service.json. daemon/config fills and frees the
 * struct; all other code only reads it, on any thread.
 *
 * Source: ipfs-cluster 1.1.6 consensus/crdt/config.go.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

struct crdt_config {
	char *cluster_name; /* the name from which the gossip topic is derived */
	/* The peers whose changes are accepted; empty if @trust_all is set. The configuration code
	 * accesses this field as a struct conf_list (util/conf.h), so the field must have the same
	 * layout as that struct. */
	struct {
		struct peerid *v;
		size_t n;
	} trusted_peers;
	bool trust_all; /* every peer is trusted, because trusted_peers contained "*" */
	/* With batching, local pins and unpins are collected, and then written to one block for the
	 * other peers. The block is written when this many have been collected. Batching is enabled
	 * if this field and @max_batch_age_ms are both positive. */
	int64_t max_batch_size;
	/* With batching, the longest time that a pin or unpin waits to be written to a block. */
	int64_t max_batch_age_ms;
	/* Interval at which unavailable blocks are requested again; 0 disables this timer. */
	int64_t repair_interval_ms;
	/* Average interval between periodic announcements of this peer's heads, the latest blocks
	 * of its history. */
	int64_t rebroadcast_interval_ms;
	/* Name of the metric that a peer must publish to count as a live member. */
	char *peerset_metric;
	/* Key prefix of the CRDT's data in a store that ipfs-cluster-service wrote. */
	char *datastore_namespace;
};
