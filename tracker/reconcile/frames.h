/*
 * Replaces Kubo's pin of each partial copy by a frame (ipfs/walk/kubo_frame.h), so that collections
 * work. A *pass* visits the copies one at a time:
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

#include "ipfs/walk/kubo_frame.h"
#include "tracker/core/partial.h"
#include "tracker/core/results.h"

/* What a collection may delete beside garbage. */
enum frames_urgency {
	FRAMES_LOSE_NOTHING,
	FRAMES_LOSE_HIDDEN,    /* the blocks that holes hide (partial.h) */
	FRAMES_LOSE_UNCHECKED, /* also those that have arrived since the last check of their copy */
};

/* Receives 0 if Kubo may collect garbage, or else an error with its reason. */
typedef void (*frames_done_fn)(struct tracker *tracker, int status, const struct err *e);

struct tracker_frames {
	/* The pass. */
	bool is_passing;
	bool checks_all;
	bool is_for_collection;
	struct cid after;
	struct err error;  /* the first one */
	bool is_complete;  /* No copy was left that needs a frame. */
	int64_t resume_ms; /* After an error, the next pass waits until this monotonic time. */
	bool has_unpinned; /* A collection can free space again. admission.c resets this. */

	/* The collection that waits, if @done is set. */
	frames_done_fn done;
	enum frames_urgency urgency;
	int64_t deadline_ms;
	bool is_cancelled;

	/* The work on one copy. */
	bool is_working;
	struct partial_copy copy;
	bool is_kept;
	bool may_change; /* The copy may get a new frame. */
	bool may_drop;   /* The copy may go without its frame, if that is bad. */
	struct block_marks marks;
	struct kubo_frame frame;
	struct kubo_call *call;
	struct store_batch batch;
	struct sync_waiter sync;
};

/* Does the next piece of work. Call it after runtime_schedule, and once more when the tracker has
 * begun to close. */
void frames_continue(struct tracker *tracker);

/* Requests a pass for a collection. @done never runs inside this function. */
void frames_prepare_collection(struct tracker *tracker, enum frames_urgency urgency,
			       frames_done_fn done);

/* Ends the running call, and a pass for a collection, soon. */
void frames_cancel(struct tracker *tracker);

/* Returns whether a pass is working on @cid, as a copy or as its new frame. */
static inline bool frames_has(const struct tracker_frames *frames, const struct cid *cid)
{
	return frames->is_working &&
	       (cid_equal(&frames->copy.cid, cid) || cid_equal(&frames->frame.cid, cid));
}
