/*
 * Chooses the next operations from the queue in the store, and queues retries. Call the functions
 * on the loop's thread. The *rank* of a pin is its priority, with 0 as the highest
 * (store/status.h). Operations run in *lanes*, which are groups with separate concurrency limits
 * (ops.h). While these limits allow, the queue starts, in this order:
 *
 *   - Unpins, and checks of kept copies (content that stays here until its new holders have it).
 *   - First attempts of pins, alternating between the newest and the oldest: pins that were
 *     requested on this peer (rank 0), then pins from an import or another member (rank 1). The
 *     latter wait until a round has compared the pinset with Kubo, which may have most of them
 *     already.
 *   - While running pins wait for content: other new pins whose root blocks Kubo has, oldest first.
 *   - Retries, in round-robin order: first pins with up to priority_pin_max_retries attempts that
 *     are younger than priority_pin_max_age (rank 2), then all others (rank 3). A retry is due
 *     after pin_state_retry_delay_s, or at once on request.
 *
 * Only CIDs in the list of unpins are unpinned: 0.5 s after the removal, unless they have been
 * pinned again. While this peer lacks changes of other members, which can have pinned them again,
 * unpins wait for up to 10 minutes. An unpin also waits while a queued or failed pin names the CID
 * in its option pin_update, because that pin may reuse most of the blocks. Unpins of content that a
 * user has explicitly released (UNPIN_RELEASED_NS) do not wait for such a pin.
 */
#pragma once

#include "cluster/tracker/pin_state.h"

/* An incremental scan of the queued and failed pins for the CIDs in their option pin_update. The
 * unpins of these CIDs have to wait. */
struct update_scan {
	struct buf found; /* The hashes (uint64_t) of the CIDs that the running scan has found. */
	unsigned list;    /* The list being scanned: 0 for queued pins, 1 for failed pins. */
	struct status_place place; /* The cursor in the list being scanned. */
	uint64_t begun;  /* The store's next serial when the scan began; 0 if no scan is running. */
	int64_t next_ms; /* The earliest monotonic time of the scan's next step. */

	struct buf known; /* The sorted hashes from the last complete scan. */
	uint64_t before;  /* @known is valid for unpins with a sequence number below this one. */
};

struct tracker_queue {
	/* The next first attempt takes the oldest queued pin, rather than the newest. */
	bool oldest_next;
	/* The cursors of the search for pins whose root block Kubo has already: [0] in the queued
	 * pins of rank 0, and [1] in those of rank 1. */
	struct status_place local[2];
	/* The cursors of the search for retries: [0] in the queued and [1] in the failed pins of
	 * rank 2; [2] and [3] likewise for rank 3. */
	struct status_place retries[4];
	uint64_t checked_after; /* The cursor in the unchecked copies: the last serial visited. */
	uint64_t unpin_after;   /* The cursor in the unpins: the last sequence number visited. */

	/* Unpins with a lower sequence number were queued before the tracker started. */
	uint64_t first_sequence;
	int64_t started_ms; /* The monotonic time at which the tracker started. */
	struct update_scan updates;

	struct store_batch due; /* The batch that calls pin_state_retry for due retries. */
	bool due_busy;          /* The batch @due is submitted, and has not ended. */
	/* The wall clock minus the monotonic clock at the last tick, to detect a clock change. */
	int64_t clock_ahead_ms;
};

/* Initializes the cursors. @next_serial is the next number that the store gives to a pin
 * or unpin. */
void queue_init(struct tracker *tracker, uint64_t next_serial);

/* Frees the buffers of the scan for pin_update. */
void queue_deinit(struct tracker *tracker);

/* Starts as many operations as the lanes allow. */
void queue_start_next(struct tracker *tracker);

/* Rewinds the cursors of unpins and unchecked copies, so that skipped entries are visited again,
 * and calls pin_state_retry, in a batch, for the pins whose retry delay has passed. Call it each
 * second. */
void queue_tick(struct tracker *tracker);

/* Starts a check of the kept copy in @row, unless the pin has an operation already. @attempts is
 * the number of its checks that have failed. */
void queue_check_kept(struct tracker *tracker, const struct pin_row *row, uint32_t attempts);

/* Returns whether @unpin must wait because an unfinished pin may name its CID in pin_update.
 * Advances the scan (struct update_scan). The result is always true until a scan that began after
 * @unpin was queued is complete. */
bool queue_awaits_update(struct tracker *tracker, const struct store_txn *txn,
			 const struct unpin_row *unpin);
