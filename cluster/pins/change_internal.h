/*
 * The handlers of the requests that change the pinset (change.h), and the steps that they share.
 * Private to cluster/. The functions run on the loop's thread unless stated otherwise.
 */
#pragma once

#include "cluster/context/context.h"
#include "cluster/pins/change.h"

/* The error message for any change of the pinset in follower mode. */
#define CHANGE_FOLLOWER                                                                            \
	"this peer is in follower mode and cannot change the pinset: use one of the trusted peers"

/* Handles CLUSTER_CHANGE: takes a snapshot of the members, and submits the change to the consensus
 * engine. @rq ends when the change is committed or has failed. */
void change_start(struct cluster_request *rq);

/* Handles CLUSTER_CLEAN: saves a backup of the pinset in backups/, empties the pinset, and ends
 * @rq. Defined in clean.c. */
void clean_start(struct cluster_request *rq);

/* Checks whether a request that changes pins may start. Returns:
 * - 0 if the request may start.
 * - -EAGAIN if the request must wait for an import or a large batch.
 * - Another error if this peer runs on a different store than the one that holds its pinset. That
 *   happens, for example, if the disk with the right store was not mounted at startup. A change
 *   made now would be lost once the peer uses the right store again. */
int change_ready(struct cluster_request *rq);

/* Submits a change whose items come from a struct cluster_source, because they do not fit in
 * memory. Defined in change_many.c. */
void change_many_start(struct cluster_change *change);

/* Allocates cluster.removed_parts, which remembers the parts of recently unpinned sharded content.
 * Such content consists of a main pin (meta-pin) and further pins, its parts. Removing the main pin
 * also unpins the parts. If an editor saves the pin by removing its file and writing it again, the
 * parts are restored from this record. Returns 0 or -ENOMEM. */
int removed_parts_new(struct cluster *cluster);

/* Frees cluster.removed_parts, which may be NULL. */
void removed_parts_free(struct cluster *cluster);

/* Compares @item with the pin stored in @txn, and updates the counters of @change. Returns 1 if it
 * has filled @out with a change, 0 if there is nothing to do, or a negative errno.
 *
 * Runs on the thread that writes to the store. If the items come from a struct cluster_source, runs
 * on the thread on which the consensus engine does long work. */
int change_decide_item(const struct store_txn *txn, struct cluster_change *change,
		       const struct cluster_item *item, struct consensus_change *out,
		       struct err *e);

/* Counts @removals towards the mass-removal limit, which caps how many pins may be removed in quick
 * succession. Returns 0, or -EPERM if the limit refuses the removals. Runs on the thread of
 * change_decide_item. */
int change_count_removals(struct cluster_change *change, const struct store_txn *txn,
			  uint64_t removals, struct err *e);

/* Records the pins that @change removes for state/removed, if a user has asked for their removal.
 * The @n bytes at @pins are their lines in a dump. Any thread may call it. */
void change_log_removals(struct cluster_change *change, const void *pins, size_t n);

/* Undoes change_count_removals, for a request that has failed or is a dry run. Runs on the loop's
 * thread, or on the thread of change_decide_item.
 *
 * If other changes are committed before a request takes effect, the consensus engine has the
 * request's changes computed again. This function is called then too, so that no removal counts
 * twice. */
void change_uncount_removals(struct cluster_change *change);
