/*
 * Checks copies that count already, for the scrub (scrub.h) and for peers that hand a copy over.
 * The status of the pin stays meanwhile, so a recheck is no operation (ops.h), and delays none.
 *
 * A recheck heals what it finds. If a block does not arrive, or healing takes long, it records the
 * damage (verified.h) and ends. The copy then stops counting, and the tracker retries its pin.
 *
 * A version that is kept only for the history gets no attempts, so once it is in doubt, its
 * recheck reads all that it can, and stores a survey (partial.h).
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/core/claims.h"
#include "tracker/core/keep.h"
#include "tracker/scrub/copy_check.h"

/* The largest number of copies that wait for a check on request. */
#define RECHECK_REQUESTS_MAX 1024

enum recheck_result {
	RECHECK_WHOLE,
	RECHECK_DAMAGED,
	RECHECK_SAME_HOLES, /* The partial copy of a pin lacks exactly what the store says. */
	RECHECK_UNSAVED,    /* The store has refused the result. */
	RECHECK_ABORTED, /* The check was cancelled or has failed, and says nothing about the copy.
			  */
};

/* One check. The owner embeds it, and zeroes it before the first use. */
struct recheck {
	/* Reports the end. The owner may then start the next check. A result is on its way to the
	 * store, and for a version of files/ it has arrived, since the next check needs it. */
	void (*done)(struct recheck *recheck, enum recheck_result result);

	struct copy_check check;
	struct cid cid;
	bool is_running;
	struct err failure; /* the reason for RECHECK_ABORTED */

	/* private */
	struct list link; /* in tracker_rechecks.running */
	struct claim claim;
	bool is_version, is_leftover;
	struct check_record record; /* at the start */
	unsigned fetching_s;        /* for how long it has been fetching without a break */
};

struct tracker_rechecks {
	struct list running;  /* struct recheck */
	struct list requests; /* the copies that wait for @requested, oldest first */
	size_t n_requests;
	struct recheck requested;
	/* Hashes of the blocks that tracker_report_damage has handled since the last block was
	 * healed, so that a read that fails repeatedly causes one check. */
	uint64_t reported[64];
	size_t n_reported;
	uint64_t n_healed;
};

/* Initializes the empty lists. */
void recheck_init(struct tracker *tracker);

/* Prepares the check of @pin, which skips only what was hashed at the Unix time @since_ns or later.
 * The owner can then adapt recheck->check. Only the CID and the depth of @pin must be set. */
void recheck_prepare(struct tracker *tracker, const struct store_txn *txn, struct recheck *recheck,
		     const struct pin *pin, int64_t since_ns);

/* Does the same for the version @cid of the history, which keep_next has found at @place, coming
 * from the place @before. */
void recheck_prepare_history(struct tracker *tracker, const struct store_txn *txn,
			     struct recheck *recheck, const struct cid *cid,
			     const struct keep_place *before, const struct keep_place *place,
			     int64_t since_ns);

/* Prepares a survey of the leftover @cid (leftovers.h). */
void recheck_prepare_leftover(struct tracker *tracker, const struct store_txn *txn,
			      struct recheck *recheck, const struct cid *cid);

/* Starts a prepared check. */
void recheck_start(struct tracker *tracker, struct recheck *recheck);

/* Records that the copy of @cid is damaged (verified_record_damage), before any later batch. */
void recheck_report(struct tracker *tracker, const struct cid *cid, const char *error);

/* Does that for the @base of a walk that has ended with -ESTALE and the reason @e. */
void recheck_report_base(struct tracker *tracker, const struct walk_base *base,
			 const struct err *e);

/* Cancels the checks of @cid, which is about to be unpinned, or all checks if @cid is NULL. */
void recheck_cancel(struct tracker *tracker, const struct cid *cid);

/* Returns whether a check is waiting for blocks from other nodes. */
bool recheck_is_fetching(const struct tracker *tracker);

/* Ends the checks that have been healing for too long. Call it each second. */
void recheck_tick(struct tracker *tracker);
