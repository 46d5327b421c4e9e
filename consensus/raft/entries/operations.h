/*
 * Turns this peer's operations on the pinset (struct consensus_op) into log entries. The store's
 * writer thread computes the changes of a group of queued operations, and encodes them as one
 * entry. This peer then proposes the entry: it asks the leader to append the entry to the log. An
 * operation completes when this peer has applied that entry. If the operation conflicts with
 * another change, it returns to the queue and is computed again.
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
	/* The timeout for each of two waits:
	 * - the wait of an operation in @queue while no entry can be proposed, for example because
	 *   there is no leader;
	 * - the wait from proposing an entry until this peer has applied it. */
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

/* Starts or fails queued operations. With @why, the caller tells whether entries can be proposed
 * now:
 * - 0: they can. The function starts the next group, provided that the previous group has completed
 *   and there is room for another proposal (proposals_have_room).
 * - -errno: they cannot, for example because there is no leader. The operations that have already
 *   waited operations->wait_ms or longer fail with @why and the message @reason. If @final is true,
 *   all queued operations fail, however briefly they have waited. */
void operations_update(struct operations *operations, int why, const char *reason, bool final);

/* Returns whether no operation is queued or in progress. */
bool operations_idle(const struct operations *operations);
