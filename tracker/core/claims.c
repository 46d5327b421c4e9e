#include "tracker/core/claims.h"

#include "tracker/tracker_internal.h"

/* The work that is in progress on a CID. */
enum blocker {
	ANY_OPERATION = 1 << 0, /* Its result may be waiting for the commit. */
	/* A cancelled call counts too, because Kubo may still process it. */
	RUNNING_OPERATION = 1 << 1,
	VISIBLE_UNPIN = 1 << 2, /* see tracker_unpinning */
	RESTORATION = 1 << 3,
	PARTIAL_PIN = 1 << 4,
	RECHECK = 1 << 5,
	PINNING_RECHECK = 1 << 6, /* It may be pinning the root in place of a frame. */
};

/* Each comment says why the work need not wait for the others. Conditions on the serial of a pin
 * are with the callers. */
static const unsigned blockers_of[WORK_NR] = {
	/* Any other recheck changes no pin of Kubo, and an unpin cancels it. */
	[WORK_PIN_OR_UNPIN] = RUNNING_OPERATION | RESTORATION | PARTIAL_PIN | PINNING_RECHECK,
	/* The caller waits for an operation on the same pin, and no unpin begins while the copy is
	 * kept. If a recheck finds damage meanwhile, the result of the operation is dropped. */
	[WORK_HANDOVER] = RESTORATION | PARTIAL_PIN,
	/* Such a copy gets no attempts to pin it, and an unpin cancels the check. */
	[WORK_HISTORY_RECHECK] = RESTORATION | PARTIAL_PIN | RECHECK,
	/* The copy counts or is usable, and an unpin cancels the check. A restoration puts the copy
	 * in doubt, which no recheck of a pin ends. A second recheck only repeats reads. */
	[WORK_REQUESTED_RECHECK] = PARTIAL_PIN,
	/* There is only one pass, which works on one copy at a time. */
	[WORK_PARTIAL_PIN] = ANY_OPERATION | RESTORATION | RECHECK,
	/* A restoration only adds pins, and must not wait for a fetch or for hashing, because
	 * blocks are without protection meanwhile. It leaves out the CIDs that are blocked, and its
	 * own cases. Two restorations only add the same pin twice. */
	[WORK_RESTORATION] = VISIBLE_UNPIN | PARTIAL_PIN,
	/* The caller waits for an attempt whose check is older than the scrub. It takes only copies
	 * that count, which get no frame. The other reasons are those of a requested recheck. */
	[WORK_SCRUB_OF_PIN] = 0,
};

void claims_init(struct tracker *tracker)
{
	list_init(&tracker->claims);
}

void claims_add(struct tracker *tracker, struct claim *claim)
{
	list_add_tail(&tracker->claims, &claim->link);
}

void claims_remove(struct claim *claim)
{
	list_del(&claim->link);
}

static unsigned blockers_of_claim(const struct claim *claim)
{
	if (claim->claimant == CLAIMANT_RESTORATION)
		return RESTORATION;
	if (claim->claimant == CLAIMANT_PARTIAL_PIN)
		return PARTIAL_PIN;
	return claim->check->is_framed && claim->check->lock_call ? RECHECK | PINNING_RECHECK
								  : RECHECK;
}

bool claims_block(struct tracker *tracker, enum work work, const struct cid *cid)
{
	const unsigned blockers = blockers_of[work];

	list_each_entry (const struct claim, claim, &tracker->claims, link)
		if ((blockers & blockers_of_claim(claim)) && cid_equal(claim->cid, cid))
			return true;
	if (blockers & ANY_OPERATION)
		list_each_entry (const struct op, op, &tracker->ops.all, item)
			if (cid_equal(&op->cid, cid))
				return true;
	if (blockers & RUNNING_OPERATION)
		list_each_entry (const struct op, op, &tracker->ops.running, link)
			if (cid_equal(&op->cid, cid))
				return true;
	return (blockers & VISIBLE_UNPIN) && tracker_unpinning(tracker, cid);
}
