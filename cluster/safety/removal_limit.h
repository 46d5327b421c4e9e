/*
 * The mass-removal limit, which protects the pinset from a mistaken rm. See "MASS-REMOVAL LIMIT" in
 * pinfs-tree(7).
 *
 * Removals less than a minute apart form a burst. The number of removals in a burst is limited. A
 * further removal is refused, unless the user has confirmed it on the web page, or has granted an
 * allowance. An allowance is a number of extra removals, written to state/allow. Some editors save
 * a file by removing it and writing it again. So if a removed pin is written again soon, its
 * removal is subtracted from the burst.
 *
 * A snapshot retains the pinset from before the burst. The snapshot is dumped to backups/ when more
 * than a tenth of the pins have been removed, or a removal was refused. If the limit is turned off,
 * a burst lasts an hour at most, so that later removals are preceded by another dump.
 *
 * Invariants:
 * 1. A burst exceeds its limit only by removals that were confirmed or used the allowance.
 * 2. During a burst, there is a snapshot, unless it has been taken for a dump.
 * 3. The snapshot has a read transaction exactly in the state BURST_SNAPSHOT_HOLDING.
 * 4. The snapshot has copies of at most REMOVED_MAX pins.
 * 5. Without a limit, no removal is refused.
 *
 * A mutex protects the state. Any thread may query the state. Removals are counted on whichever
 * thread decides the change. The other functions are for the loop's thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "store/removed.h"
#include "store/store.h"
#include "util/err.h"

/* A pin that is written again within this time after its removal counts as edited. */
#define REMOVAL_LIMIT_REWRITE_MS 10000
/* The number of recent removals that are remembered in order to recognise edits. */
#define REMOVAL_LIMIT_RECENT 4096

struct removal_limit;

/* How a snapshot preserves removed pins. It moves through the states in this order. */
enum burst_snapshot_state {
	/* Each pin is copied before it is removed. */
	BURST_SNAPSHOT_COPYING,
	/* A read transaction retains all pins that were not copied. This state begins when there
	 * are too many pins to copy, when removals are counted without their CIDs, or when the
	 * snapshot is handed over for a dump. */
	BURST_SNAPSHOT_HOLDING,
	/* The disk was full, so the read transaction was ended. Only the copied pins remain. */
	BURST_SNAPSHOT_PARTIAL,
};

/* The pinset from before a burst: the pins in @view together with those in @removed. */
struct burst_snapshot {
	struct removal_limit *owner;
	enum burst_snapshot_state state;
	struct store_txn *view; /* a read transaction; NULL stands for the current pinset */
	struct removed removed; /* copies of the first pins that the burst removed */
};

/* Ends the read transaction of @snapshot and frees @snapshot. Accepts NULL. */
void burst_snapshot_free(struct burst_snapshot *snapshot);

/* The removals that one request is about to make. */
struct removal_limit_removals {
	uint64_t n; /* the number of removals that count towards the limit */
	/* The changes of the request, whose unpins name the pins to copy into the snapshot. NULL if
	 * the caller gives only a number, as for removals by other members. The snapshot then
	 * retains the whole pinset. */
	const struct consensus_change *changes;
	size_t n_changes;
	/* The number of removals that the user has confirmed for this request. If it is at least
	 * @n, no limit applies. */
	uint64_t allowed;
};

/* Creates a limit of @max_unpins removals per burst. 0 selects the larger of 100 and 10 % of the
 * pins, and -1 means no limit. @store must outlive the limit. Returns 0 or -ENOMEM. */
int removal_limit_new(struct store *store, int64_t max_unpins, struct removal_limit **ret);

/* Frees @limit and its snapshot. Accepts NULL. */
void removal_limit_free(struct removal_limit *limit);

/* Counts removals that are about to be applied to the pinset in @txn, and preserves their pins in
 * the snapshot. Sets *@ret_spent to the part of the allowance that they used. Returns 0; -EPERM if
 * they are refused, with a message that says how to allow them; or another error if the pins cannot
 * be preserved. */
int removal_limit_count(struct removal_limit *limit, const struct store_txn *txn,
			const struct removal_limit_removals *removals, uint64_t *ret_spent,
			struct err *e);

/* Returns whether the next removal would be refused. */
bool removal_limit_is_reached(struct removal_limit *limit);

/* Takes back @n counted removals whose change has failed. @spent is the value that
 * removal_limit_count returned in *ret_spent. */
void removal_limit_uncount(struct removal_limit *limit, uint64_t n, uint64_t spent);

/* Records that a counted removal of @cid was committed, so that an edit can be recognised. @spent
 * says whether the removal used the allowance. */
void removal_limit_note_unpin(struct removal_limit *limit, const struct cid *cid, bool spent);

/* Records that a pin of @cid was committed. If @cid was removed within REMOVAL_LIMIT_REWRITE_MS,
 * that removal is subtracted from the burst. Pass @is_edit if an editor is known to have removed
 * the pin's file and created it again. The age of the removal is then ignored. */
void removal_limit_note_pin(struct removal_limit *limit, const struct cid *cid, bool is_edit);

/*
 * Checks an import that would remove @removed of @pins pins. Returns -EPERM if all of the following
 * hold, and 0 otherwise:
 *   - The limit is turned on.
 *   - @pins is over 100.
 *   - @removed is more than half of @pins, and more than the allowance.
 */
int removal_limit_check_import(struct removal_limit *limit, uint64_t pins, uint64_t removed,
			       struct err *e);

/* Deducts the removals of an import from the allowance, even if the import did not need it. */
void removal_limit_count_import(struct removal_limit *limit, uint64_t removed);

/* Returns -EPERM if a removal of the current burst was refused, and copies the message of the
 * latest refusal to @e. Returns 0 otherwise. */
int removal_limit_refusal(struct removal_limit *limit, struct err *e);

/* Returns whether the snapshot should be dumped now. One reason is a mass removal. The other is
 * that the store needs disk space, which it cannot reuse while the snapshot's read transaction is
 * open. */
bool removal_limit_wants_dump(struct removal_limit *limit);

/* Hands the snapshot over to the caller, who dumps and frees it. Returns NULL if there is none.
 * Call it when a dump is wanted, and before removal_limit_allow. */
struct burst_snapshot *removal_limit_take_snapshot(struct removal_limit *limit);

/* Gives @snapshot back to the limit from which it was taken, so that a failed dump can be retried.
 * Frees @snapshot if that limit has a newer one. */
void removal_limit_return_snapshot(struct burst_snapshot *snapshot);

/* Allows @n removals beyond the limit within the next ten minutes. Replaces an earlier
 * allowance. */
void removal_limit_allow(struct removal_limit *limit, uint64_t n);

/* Returns how many removals beyond the limit are still allowed. */
uint64_t removal_limit_allowance(struct removal_limit *limit);

/* Ends the burst and frees its snapshot after a minute without removals. Call it each second. */
void removal_limit_tick(struct removal_limit *limit);

/* Returns the text of the first invariant above that is violated, or NULL if all hold. */
const char *removal_limit_check_invariants(struct removal_limit *limit);
