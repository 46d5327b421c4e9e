/*
 * Bootstraps (starts) a raft cluster from an imported pinset, on a peer that has no cluster or runs
 * offline. The pins can also come from the peer's former cluster of ipfs-cluster-service. Each
 * function names the thread that may call it.
 */
#pragma once

#include "consensus/consensus.h"
#include "store/bulk.h"

struct raft_node;

/* Atomically replaces the pinset with the pins in @bulk, and bootstraps a cluster from it, on the
 * worker thread. With CONSENSUS_PEERSET_KEEP in @load, the members stay the same; otherwise this
 * peer is the only member. Returns 0, -EINPROGRESS if the pins are stored but the bootstrap must be
 * retried, or another -errno. */
int bootstrap_import(struct raft_node *node, struct bulk *bulk, struct consensus_load *load,
		     struct err *e);

/* Bootstraps a cluster with the pins of ipfs-cluster-service (node->opt.former). Call it while
 * libraft is stopped, on the worker thread or before the loop runs. Does nothing if the peer
 * already has a cluster. @none is not used. Returns 0, -EINPROGRESS if the pins are stored but the
 * bootstrap must be retried, or another -errno. */
int bootstrap_take_over(struct raft_node *node, void *none, struct err *e);

/* Retries an unfinished bootstrap when node->resume_ms is reached, or starts one if the user has
 * created the file RAFT_NEW_CLUSTER. Call it periodically on the loop thread. */
void bootstrap_import_retry(struct raft_node *node);

/* Detects that the member @from has restarted the cluster from an imported pinset. Its @lineage,
 * the cluster's ID and the term in which it last started (storage/folder.h), is then later than
 * this peer's. In that case, this peer dumps its own pins to a file and adopts the lineage. It does
 * not stand for election until it has the imported pinset, because as the leader it would undo the
 * import. Call it on the loop thread for each received frame. */
void bootstrap_import_follow(struct raft_node *node, const struct peerid *from,
			     const uint8_t lineage[16]);
