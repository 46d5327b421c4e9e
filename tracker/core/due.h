/*
 * Requests between the parts of the tracker. Any part may set a request, and its one *consumer*
 * clears it when the work begins. So a lower part can give work to a higher one.
 *
 * Setting a request starts no timer: the consumer finds it at the next tick, or after
 * runtime_schedule. Any thread may call the functions, except where noted.
 */
#pragma once

#include <stdatomic.h>

#include "tracker/tracker.h"

/* Each comment begins with the consumer. */
enum due {
	/* partial_pin.c: A partial copy may need a frame. */
	DUE_FRAMES,
	/* partial_pin.c: The existing frames need a check too. */
	DUE_FRAME_CHECKS,
	/* admission.c: A frame has replaced the pin of a root, so a collection can free space. */
	DUE_GARBAGE,
	/* scrub.c: A collection has met a hole that no partial copy has. */
	DUE_SCRUB,
	/* scrub.c: The check of a version has begun with a base from before the last scrub, so the
	 * scrub has to pass over the pinset again. */
	DUE_SCRUB_PASS,
	/* leftovers.c: A collection has met a hole, which may be in a leftover. */
	DUE_LEFTOVER_SEARCH,
	/* leftovers.c: That hole is new, so the earlier checks of leftovers do not count. */
	DUE_LEFTOVER_CHECKS,
	/* repair.c: A version of the history may be damaged, and has no attempt that checks it. */
	DUE_HISTORY,
	/* repair.c: A hole can be filled, so all partial copies need a retry. */
	DUE_HOLE_RETRIES,
};

struct tracker_due {
	atomic_uint requests; /* It has one bit for each enum due. */
	/* The copy of due_set_filled, or an undefined CID. Its consumer is repair.c. */
	struct cid filled;
};

/* Sets @request. */
void due_set(struct tracker *tracker, enum due request);

/* Returns whether @request is set. */
bool due_has(const struct tracker *tracker, enum due request);

/* Clears @request. Returns whether it was set. */
bool due_clear(struct tracker *tracker, enum due request);

/* Requests a retry of the copy @cid, of which a hole is filled, in place of an earlier such
 * request. NULL clears the request. Call it on the loop's thread. */
void due_set_filled(struct tracker *tracker, const struct cid *cid);
