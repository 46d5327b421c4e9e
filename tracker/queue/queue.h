/*
 * Chooses the next operations (attempts to pin, check or unpin) from the queue in the store, and
 * queues retries. Call the functions on the loop's thread. The *rank* of a pin is its priority,
 * with 0 as the highest (store/status.h). Operations run in *lanes*, which are groups with separate
 * concurrency limits (ops.h). While these limits allow, the queue starts, in this order:
 *
 *   - Unpins, and checks of handover copies (content that stays here until its new holders have
 *     it).
 *   - First attempts of pins, alternating between the newest and the oldest. Pins that were
 *     requested on this peer (rank 0) precede pins from an import or another member (rank 1). Kubo
 *     may already have most pins of rank 1, so they wait until the whole pinset has been compared
 *     with Kubo (reconcile.h). Retries that a user has requested count as first attempts. The
 *     versions of one folder are taken one at a time.
 *   - New pins whose root block Kubo has already, oldest first. The queue looks for them only while
 *     a running pin waits for content.
 *   - Retries: first those of rank 2, then those of rank 3. Within a rank, the queue visits the
 *     pins in round-robin order. A failed pin gets rank 2 if it is younger than the setting
 *     priority_pin_max_age, and has had at most priority_pin_max_retries attempts. Otherwise it
 *     gets rank 3. A retry is due after pin_state_retry_delay_s, or at once if the tracker requests
 *     it. Preempted pins (ops.h) have rank 2.
 *   - The earlier versions of folders that have yet to be fetched or checked (backlog.h).
 *
 * The tracker unpins only the CIDs in the store's list of unpins, normally 0.5 s after their
 * removal from the pinset. If there is a reason to keep the CID (keep.h), the entry waits. But it
 * is removed if the end of that reason adds a new entry, as for a CID that is allocated here or has
 * a record.
 */
#pragma once

#include "tracker/core/pin_state.h"
#include "tracker/queue/backlog.h"

struct tracker_queue {
	/* The next first attempt takes the oldest queued pin, rather than the newest. */
	bool oldest_next;
	/* The cursors of the search for queued pins whose root block Kubo has already. The index is
	 * the rank of the pins, 0 or 1. */
	struct status_place local[2];
	/* The cursors of the search for retries, one for each of four lists: queued pins of rank 2,
	 * failed pins of rank 2, queued pins of rank 3, and failed pins of rank 3. A queued pin has
	 * one of these ranks if it went back into the queue after an attempt, for example because
	 * Kubo became unavailable. */
	struct status_place retries[4];
	bool failed_next; /* The next search for retries begins with the failed pins. */
	struct backlogs backlogs;
	/* All queued pins of rank 0 or 1, by index, were in @backlogs. So while there are any, the
	 * search for first attempts pauses until this monotonic time, or until another pin is
	 * queued. */
	int64_t paused_until_ms[2];
	uint64_t checked_after; /* The cursor in the unchecked copies: the last serial visited. */
	uint64_t unpin_after;   /* The cursor in the unpins: the last sequence number visited. */

	struct store_batch due; /* The batch that calls pin_state_retry for due retries. */
	bool due_busy;          /* The batch @due is submitted, and has not ended. */
	/* The wall clock minus the monotonic clock at the last tick, to detect a clock change. */
	int64_t clock_ahead_ms;
};

/* Initializes the cursors. */
void queue_init(struct tracker *tracker);

/* Frees the backlogs. */
void queue_deinit(struct tracker *tracker);

/* Starts as many operations as the lanes allow. */
void queue_start_next(struct tracker *tracker);

/* Rewinds the cursors @unpin_after and @checked_after, so that skipped entries are visited again.
 * Also submits a batch that calls pin_state_retry for the pins whose retry delay has passed. Call
 * this function each second. */
void queue_tick(struct tracker *tracker);

/* Starts a check of the handover copy in @row, which has @status, unless the pin has an operation
 * already. */
void queue_check_handover(struct tracker *tracker, const struct store_txn *txn,
			  const struct pin_row *row, const struct status_row *status);
