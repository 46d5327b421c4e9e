/*
 * Gives each partial copy a *partial pin*, so that collections work: Kubo pins a frame
 * (ipfs/walk/kubo_partial_pin.h) in place of the root. A *pass* visits the copies one at a time:
 *   1. It builds the frame, and stores its CID, so that a crash leaves no unknown pin.
 *   2. It pins the frame, syncs Kubo's disk, and reads the frame back.
 *   3. It stores that the frame protects the copy.
 *   4. It unpins the former frame and the root.
 * After a start, periodically, and before each collection, a pass also checks the existing frames.
 * A check (copy_check.h) goes the other way: it pins the root when a hole is filled.
 *
 * Invariants:
 *   - Kubo pins the root of a surveyed copy, or a frame that is on its disk, at every moment.
 *   - No operation or recheck of a CID begins while a pass is at it, and a pass changes nothing
 *     while one runs.
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include "ipfs/walk/kubo_partial_pin.h"
#include "tracker/core/claims.h"
#include "tracker/core/partial.h"
#include "tracker/core/results.h"

/* What a collection may delete beside garbage. */
enum partial_pin_urgency {
	PARTIAL_PIN_LOSE_NOTHING,
	PARTIAL_PIN_LOSE_HIDDEN, /* the blocks that holes hide (partial.h) */
	/* also the blocks that have arrived since the last check of their copy */
	PARTIAL_PIN_LOSE_UNCHECKED,
};

/* Receives 0 if Kubo may collect garbage, or else an error with its reason. */
typedef void (*partial_pin_done_fn)(struct tracker *tracker, int status, const struct err *e);

struct tracker_partial_pins {
	/* The pass. */
	bool is_passing;
	bool checks_all;
	bool is_for_collection;
	struct cid after;
	struct err error;  /* the first one */
	bool is_complete;  /* No copy was left that needs a frame. */
	int64_t resume_ms; /* After an error, the next pass waits until this monotonic time. */

	/* The collection that waits, if @done is set. */
	partial_pin_done_fn done;
	enum partial_pin_urgency urgency;
	int64_t deadline_ms;
	bool is_cancelled;

	/* The work on one copy. */
	bool is_working;
	struct claim root_claim, frame_claim;
	struct partial_copy copy;
	bool is_kept;
	bool may_change; /* The copy may get a new frame. */
	bool may_drop;   /* The copy may go without its frame, if that is bad. */
	struct block_marks marks;
	struct kubo_partial_pin frame;
	struct kubo_call *call;
	struct store_batch batch;
	struct sync_waiter sync;
};

/* Does the next piece of work. Call it after runtime_schedule, and once more when the tracker has
 * begun to close. */
void partial_pin_continue(struct tracker *tracker);

/* Requests a pass for a collection. @done never runs inside this function. */
void partial_pin_prepare_collection(struct tracker *tracker, enum partial_pin_urgency urgency,
				    partial_pin_done_fn done);

/* Ends the running call, and a pass for a collection, soon. */
void partial_pin_cancel(struct tracker *tracker);

/* Returns whether the last pass has left no copy that needs a frame. */
bool partial_pin_was_complete(const struct tracker *tracker);
