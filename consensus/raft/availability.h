/*
 * Detects when full or failing disks keep the cluster from accepting changes. Each member reports
 * its disk error to the others. availability.c also implements raft_node_blocked
 * (raft_node_internal.h), which tells whether changes can be proposed now. All functions run on the
 * loop thread.
 */
#pragma once

#include "consensus/raft/raft_node_internal.h"

/* Returns a positive errno if this peer's disk is nearly full or cannot be written, and otherwise
 * 0. */
uint8_t availability_disk_error(const struct raft_node *node);

/* Checks whether disk errors block changes of the pinset. Returns -errno, with the reason in @e, in
 * two cases:
 * - This peer cannot apply log entries to its store.
 * - At least one voter has a disk error, and no majority of the voters can write.
 * Otherwise returns 0. */
int availability_explain(const struct raft_node *node, struct err *e);

/* Makes pending proposals (changes that wait to be applied) time out early if disk errors block
 * them. Call it periodically.
 *
 * If an entry that this peer proposed has waited for 10 seconds (WAIT_MS in availability.c), the
 * function calls availability_explain. If that call reports an error, all pending proposals time
 * out at once, and node->disks_full is set, so that new changes are refused. A later
 * availability_update clears node->disks_full when the error has ended. */
void availability_update(struct raft_node *node);
