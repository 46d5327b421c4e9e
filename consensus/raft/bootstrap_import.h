/*
 * Bootstraps (starts) a raft cluster from an imported pinset. An import starts a new cluster only
 * if this peer belongs to no cluster, or runs offline (without network and libraft). A peer that
 * used to run ipfs-cluster-service can also bootstrap a cluster from the pins that it had then.
 *
 * The comment of each function names the thread that may call it. The worker thread is the thread
 * on which the raft code runs tasks that may block (entries/worker.h).
 */
#pragma once

#include "consensus/consensus.h"
#include "store/bulk.h"

struct raft_node;

/*
 * Atomically replaces the pinset with the pins in @bulk, and bootstraps a cluster that has these
 * pins. If load->peerset is CONSENSUS_PEERSET_KEEP, the new cluster has the members of this peer's
 * previous cluster. Otherwise this peer is the only member. Call it on the worker thread.
 *
 * Returns 0 or -errno. -EINPROGRESS means that the pins are stored, but the cluster has not
 * started. The caller must then schedule a retry with consensus_ops.resume.
 */
int bootstrap_import(struct raft_node *node, struct bulk *bulk, struct consensus_load *load,
		     struct err *e);

/*
 * Bootstraps a cluster with the pins that this peer had when it ran ipfs-cluster-service.
 * node->opt.former supplies these pins. Does nothing if the peer already has a cluster.
 *
 * Call it while libraft is stopped, either on the worker thread or before the loop runs. @none is
 * not used; it lets the function serve as a callback of raft_node_run_stopped.
 *
 * Returns 0 or -errno. -EINPROGRESS means that the pins are stored, but the cluster has not
 * started. The caller must then set node->resume_ms to the time at which bootstrap_import_retry is
 * to try again.
 */
int bootstrap_take_over(struct raft_node *node, void *none, struct err *e);

/* Starts a bootstrap if one is due. Call it periodically on the loop thread. A bootstrap is due in
 * two cases:
 * - An earlier bootstrap is unfinished, and the time for its retry (node->resume_ms) has come.
 * - This peer has no cluster, and may start one (node_may_found). For that, the settings must
 *   designate this peer as the one that starts the cluster. The user must also have given
 *   permission, for example by creating the file "new-cluster" in the configuration folder. */
void bootstrap_import_retry(struct raft_node *node);

/* Checks whether the member @from has bootstrapped the cluster again from an imported pinset, and
 * if so, prepares this peer to receive that pinset. Call it on the loop thread for each received
 * frame (a message between peers), with the sender's @epoch.
 *
 * If @epoch shows a later bootstrap than this peer's own epoch, this peer does the following:
 * 1. It dumps its own pins to a file as a backup, because the imported pinset will replace them.
 * 2. It makes @epoch its own epoch.
 * 3. It does not stand for election until it has received the imported pinset. As a leader that
 *    still has the old pins, it would undo the import. */
void bootstrap_import_follow(struct raft_node *node, const struct peerid *from,
			     const uint8_t epoch[16]);
