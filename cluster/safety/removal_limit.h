/*
 * The mass-removal limit, which protects the pinset from a mistaken rm. See "MASS-REMOVAL LIMIT" in
 * pinfs-tree(7).
 *
 * Removals less than a minute apart form a burst. The number of removals in a burst is limited.
 * pinfs refuses a removal beyond the limit, unless the user has confirmed that removal on the web
 * page, or has granted an allowance. An allowance is a number of extra removals, which the user
 * writes to state/allow.
 *
 * Each new pin cancels the two latest removals of the burst, and the burst ends when none is left.
 * So steady work never reaches the limit, and neither do editors that save a pin by removing its
 * file and writing it again. New pins never cancel later removals. The callers decide which pins
 * count as new: see change_decide.c for this peer, and new_pins.h for the other members.
 *
 * When a burst begins, this module keeps a snapshot of the pinset (struct burst_snapshot). pinfs
 * dumps the snapshot to backups/ as soon as the burst has removed more than a tenth of the pins, or
 * as soon as the limit has refused a removal. Each burst gets only one such dump. If the limit is
 * turned off, steady removals could prolong one burst forever, without another dump. So in that
 * case a burst ends after an hour, and the next burst gets a new snapshot.
 *
 * Invariants:
 * 1. A burst exceeds its limit only by removals that were confirmed or used the allowance.
 * 2. During a burst, there is a snapshot, unless removal_limit_take_snapshot has handed it out.
 * 3. The snapshot has a read transaction exactly in the state BURST_SNAPSHOT_HOLDING.
 * 4. The snapshot has copies of at most REMOVED_MAX pins.
 * 5. Without a limit, no removal is refused.
 *
 * A mutex protects the state. Any thread may query the state. The thread that prepares a change of
 * the pinset counts the removals of that change. The other functions are for the loop's thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "store/removed.h"
#include "store/store.h"
#include "types/problem.h"
#include "util/err.h"

struct removal_limit;

/* How a snapshot preserves removed pins. It moves through the states in this order. */
enum burst_snapshot_state {
	/* Each pin is copied before it is removed. */
	BURST_SNAPSHOT_COPYING,
	/*
	 * The snapshot keeps a read transaction open, which still sees the pins that are removed
	 * later. So no more pins are copied. This state begins in any of these cases:
	 * - There are too many pins to copy.
	 * - removal_limit_count gets only a number of removals, and so cannot tell which pins to
	 *   copy.
	 * - removal_limit_take_snapshot hands the snapshot out for a dump.
	 */
	BURST_SNAPSHOT_HOLDING,
	/* The disk became full, so the snapshot has ended its read transaction to let the store
	 * reuse the space of removed pins. Of the removed pins, the snapshot now has only those
	 * that it had copied. */
	BURST_SNAPSHOT_PARTIAL,
};

/* The pinset from before a burst: the pins in @view together with those in @removed. */
struct burst_snapshot {
	struct removal_limit *owner;
	enum burst_snapshot_state state;
	struct store_txn *view; /* a read transaction; NULL stands for the current pinset */
	struct removed removed; /* copies of the first pins that the burst removed */
	bool is_due;            /* The dump is wanted, even if new pins end the burst. */
};

/* Ends the read transaction of @snapshot and frees @snapshot. Accepts NULL. */
void burst_snapshot_free(struct burst_snapshot *snapshot);

/* The removals that one request is about to make. */
struct removal_limit_removals {
	uint64_t n; /* the number of removals that count towards the limit */
	/* The changes that the request makes to the pinset. The snapshot copies each pin that one
	 * of these changes removes. NULL if the caller knows only the number @n, as for removals by
	 * other members. The snapshot then retains the whole pinset with a read transaction. */
	const struct consensus_change *changes;
	size_t n_changes;
	/* The number of removals that the user has confirmed for this request. If it is at least
	 * @n, no limit applies. */
	uint64_t allowed;
	uint64_t added; /* the number of new pins that the same request makes */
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

/* Records that @n new pins were committed. The removals that they cancel return to the allowance
 * that they have used. */
void removal_limit_note_new_pins(struct removal_limit *limit, uint64_t n);

/* The first remedy in each refusal of a dump that lacks pins. */
#define REMOVAL_LIMIT_ADD_INSTEAD                                                                  \
	"To add its missing pins and remove none, use the method add: sed '1i "                    \
	"{\"import\":{\"method\":\"add\"}}' FILE > state/import"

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

/* Returns -EPERM if a removal was refused within the last minute and has not been allowed since,
 * and copies the message of the latest refusal to @e. Returns 0 otherwise. */
int removal_limit_refusal(struct removal_limit *limit, struct err *e);

/* Returns whether the snapshot should be dumped now. That is so in two cases:
 * - The burst has removed more than a tenth of the pins, or a removal was refused. Listed
 *   removals need no dump if as many new pins have arrived in the last minute or two, and half of
 *   the pins remain.
 * - The store needs disk space that it cannot reuse while the snapshot's read transaction is
 *   open. */
bool removal_limit_wants_dump(struct removal_limit *limit);

/* Hands the snapshot over to the caller, who dumps and frees it. Returns NULL if there is none.
 * Call it when removal_limit_wants_dump returns true. Also call it before removal_limit_allow, so
 * that the pinset is saved in a dump before more pins are removed. */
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

/* Reports the refusal that removal_limit_refusal returns. */
void removal_limit_problems(struct removal_limit *limit, struct problems *problems);
