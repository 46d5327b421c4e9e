/*
 * Replaces a raft cluster of ipfs-cluster-service, the former cluster, with a cluster of pinfs. A
 * peer's former log is the raft log that ipfs-cluster-service left on its disk. The member with the
 * most recent former log is the founder: it bootstraps the new cluster with its pins, and the
 * others join. The functions that take a node run on the loop thread.
 *
 * Normal path: each member starts pinfs, and waits for the new cluster. Every second, the member
 * sends the others a report, which says where its former log ends. Like any new peer, the member
 * also keeps asking the others to let it join, which succeeds once the new cluster exists. The
 * founder starts the cluster as soon as it has received the reports of all other members
 * (founder_is_self).
 *
 * Failures:
 * - A peer restarts or loses its connection: the others discard its report, because the peer might
 *   run ipfs-cluster-service meanwhile, which would change its former log. No cluster starts until
 *   the peer has sent a new report.
 * - The founder crashes during the bootstrap: bootstrap.c completes or discards the attempt.
 * - A member never returns, so its report is missing: the user imports a dump of the pinset on one
 *   of the remaining peers. The import starts the new cluster, and the other peers join it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

struct raft_node;

/* A member of the former cluster, which might have to bootstrap the new one. */
struct founder_candidate {
	struct peerid peer;
	/* Term and index of the last entry in the peer's former log. Both are 0 if it has no such
	 * log. */
	uint64_t term, index;
	bool known; /* The peer has recently reported @term and @index, and has no cluster yet. */
};

/* Returns whether @self must bootstrap the cluster. The result is true if all @n @others have
 * reported where their former logs end, and @self has the most recent log (founder_latest). The
 * former logs do not change while the peers wait. All peers therefore compare the same values, and
 * at most one peer gets true. */
bool founder_is_self(const struct founder_candidate *self, const struct founder_candidate *others,
		     size_t n);

/* Returns the candidate with the most recent log, among @self and the @others that have reported.
 * The highest term wins, then the highest index, then the lowest peer ID. */
const struct founder_candidate *founder_latest(const struct founder_candidate *self,
					       const struct founder_candidate *others, size_t n);

/* Starts to wait for the reports of the former cluster's other members. If there are no other
 * members, bootstraps the new cluster at once with the former cluster's pins. Does nothing without
 * a former cluster. Call it after bootstrap_start, before the loop runs. Returns 0 or -errno. */
int former_cluster_start(struct raft_node *node, struct err *e);

/*
 * Reports the end of this peer's former log to the other members, and bootstraps the cluster if
 * this peer is the founder.
 *
 * Call it periodically, each time before peerset_update, which sends this peer's request to join.
 * The order matters if another member has started an empty cluster of its own, for example because
 * its user started pinfs with `-o fresh`. The report makes that member give up the empty cluster.
 * If the request arrived first, this peer would join the empty cluster, which lacks the former
 * cluster's pins.
 */
void former_cluster_update(struct raft_node *node);

/* Handles a FRAME_LOG_END, in which the peer @from reports where its former log ends. */
void former_cluster_receive(struct raft_node *node, const struct peerid *from, const uint8_t *body,
			    size_t n);

/* Discards what @peer has reported about its former log. Call it when the peer connects,
 * disconnects, or turns out to have a cluster. */
void former_cluster_forget(struct raft_node *node, const struct peerid *peer);
