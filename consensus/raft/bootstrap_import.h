/*
 * Bootstraps (starts) a raft cluster from an imported pinset. This happens on a peer that belongs
 * to no cluster, or that runs offline (without network and libraft). The pins can also come from
 * the peer's former cluster of ipfs-cluster-service. Each function names the thread that may call
 * it.
 */
#pragma once

#include "consensus/consensus.h"
#include "store/bulk.h"

struct raft_node;

/* Atomically replaces the pinset with the pins in @bulk, and bootstraps a cluster from it. Call it
 * on the worker thread. If load->peerset is CONSENSUS_PEERSET_KEEP, the members stay the same;
 * otherwise this peer is the only member. Returns 0, -EINPROGRESS if the pins are stored but the
 * bootstrap must be retried, or another -errno. */
int bootstrap_import(struct raft_node *node, struct bulk *bulk, struct consensus_load *load,
		     struct err *e);

/* Bootstraps a cluster with the pins of ipfs-cluster-service (node->opt.former). Call it while
 * libraft is stopped, on the worker thread or before the loop runs. Does nothing if the peer
 * already has a cluster. @none is not used; it lets the function serve as a callback of
 * raft_node_run_stopped. Returns 0, -EINPROGRESS if the pins are stored but the bootstrap must be
 * retried, or another -errno. */
int bootstrap_take_over(struct raft_node *node, void *none, struct err *e);

/* Call it periodically on the loop thread. It starts a bootstrap in two cases:
 * - An earlier bootstrap is unfinished, and the time for its retry (node->resume_ms) has come.
 * - This peer has no cluster, the settings select it to start one, and the user has permitted that
 *   (node_may_found). The user can do so by creating the file "new-cluster" in the configuration
 *   folder. */
void bootstrap_import_retry(struct raft_node *node);

/* Detects that the member @from has bootstrapped the cluster again, from an imported pinset. Call
 * it on the loop thread for each received frame (a message between peers).
 *
 * A lineage consists of the cluster's ID and the term of the cluster's latest bootstrap
 * (storage/folder.h). If the sender's @lineage shows a later bootstrap than this peer's lineage,
 * this peer dumps its own pins to a file and adopts @lineage. This peer then does not stand for
 * election until it has received the imported pinset, because as the leader it would undo the
 * import. */
void bootstrap_import_follow(struct raft_node *node, const struct peerid *from,
			     const uint8_t lineage[16]);
