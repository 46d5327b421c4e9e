/*
 * Turns this peer's operations on the pinset (struct consensus_op) into log entries. The writer
 * thread computes the changes of a group of queued operations, and the group is proposed as one
 * entry. An operation completes when this peer has applied that entry, and is retried if it
 * conflicts with another change.
 *
 * All functions run on the loop thread. The caller owns the operations.
 */
#pragma once

#include "consensus/consensus.h"
#include "consensus/raft/entries/propose.h"
#include "store/store.h"

struct operations {
	struct store *store;
	struct proposals *proposals;
	/* How long an operation may wait for a leader. The same timeout applies separately to the
	 * wait until its entry is applied. */
	int64_t wait_ms;
	struct consensus_op *queue, **tail; /* The operations that wait for the next group. */
	/* The group whose changes the writer thread is computing, or NULL. */
	struct group *deciding;
	/* Number of groups that have left the queue and are not completed: 0 or 1. */
	unsigned under_way;
	/* An optional callback that explains a timeout. It returns -errno and fills @e if it knows
	 * why entries are not committed, and otherwise returns 0. */
	int (*explain)(void *arg, struct err *e);
	void *arg;
};

/* Initialises an empty queue that proposes its entries through @proposals. */
void operations_init(struct operations *operations, struct store *store,
		     struct proposals *proposals, int64_t wait_ms);

/* Queues @op for a later operations_update. @op must stay valid until its done callback. */
void operations_add(struct operations *operations, struct consensus_op *op);

/* Starts or fails queued operations, depending on @why:
 * - If @why is 0, entries can be proposed now. The next group starts if the previous group has
 *   completed and there is room for another proposal (proposals_have_room).
 * - If @why is -errno, entries cannot be proposed, for example without a leader. The operations
 *   that have been queued for operations->wait_ms fail with @why and the message @reason. If @final
 *   is true, all queued operations fail at once. */
void operations_update(struct operations *operations, int why, const char *reason, bool final);

/* Returns whether no operation is queued or in progress. */
bool operations_idle(const struct operations *operations);
