/*
 * Says whether work on a CID has to wait for other work on the same CID. A restoration, a pass for
 * partial pins and a recheck each register a *claim* while they work. Operations need no claim,
 * since ops.h lists them. The table in claims.c says which work waits for which.
 *
 * Invariant: a claim lasts from before the first call to Kubo until after the last one. Without
 * that, an unpin could remove a copy that is in use.
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/core/check_state.h"
#include "util/list.h"

enum claimant {
	CLAIMANT_RESTORATION, /* reconcile/restore_pins.h */
	CLAIMANT_PARTIAL_PIN, /* reconcile/partial_pin.h; it claims a root and its new frame */
	CLAIMANT_RECHECK,     /* scrub/recheck.h */
};

/* The claimant embeds the struct, and sets its first three fields before claims_add. The pointers
 * must stay valid until claims_remove. */
struct claim {
	enum claimant claimant;
	const struct cid *cid;
	const struct copy_check *check; /* Only a recheck has one. */
	struct list link;               /* private */
};

/* The kinds of work that ask before they begin. */
enum work {
	WORK_PIN_OR_UNPIN,
	WORK_HANDOVER,          /* the check of a handover copy */
	WORK_HISTORY_RECHECK,   /* the check of a version of the history, a guard or a leftover */
	WORK_REQUESTED_RECHECK, /* see tracker_check_copy */
	WORK_PARTIAL_PIN,
	WORK_RESTORATION,
	WORK_SCRUB_OF_PIN,
	WORK_NR
};

/* Initializes the empty list of claims. */
void claims_init(struct tracker *tracker);

/* Registers @claim. */
void claims_add(struct tracker *tracker, struct claim *claim);

/* Ends a registered @claim. */
void claims_remove(struct claim *claim);

/* Returns whether other work on @cid keeps @work from beginning. */
bool claims_block(struct tracker *tracker, enum work work, const struct cid *cid);
