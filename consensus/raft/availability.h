/*
 * Detects when full or failing disks keep the cluster from accepting changes. Each member reports
 * its disk error to the others. availability.c also implements raft_node_blocked
 * (raft_node_internal.h). All functions run on the loop thread.
 */
#pragma once

#include "consensus/raft/raft_node_internal.h"

/* Returns a positive errno if this peer's disk is nearly full or cannot be written, and otherwise
 * 0. */
uint8_t availability_disk_error(const struct raft_node *node);

/* Checks whether disk errors block changes, because this peer cannot apply entries or no quorum of
 * voters can write. Returns -errno with the reason in @e if so, and otherwise 0. */
int availability_explain(const struct raft_node *node, struct err *e);

/* Detects that disk errors have kept an entry that this peer proposed waiting for 10 seconds
 * (WAIT_MS in availability.c). It then makes all pending proposals time out at once, and sets
 * node->disks_full, so that new changes are refused until the errors end. Call it periodically. */
void availability_update(struct raft_node *node);
