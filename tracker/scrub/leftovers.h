/*
 * A *leftover* is a copy that Kubo pins for this peer, although nothing keeps it (keep.h), as after
 * a reset. No scrub reads it, but a hole in it stops all collections. So when a collection in a
 * guarded repository meets a hole, this module checks each leftover that it has not checked since
 * that hole was first met. That heals it, or makes it a partial copy, which gets a frame. The pins
 * of other programs have no check record, and stay as they are.
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/scrub/recheck.h"

struct tracker_leftovers {
	struct kubo_call *listing;
	struct buf cids; /* terminated texts */
	size_t next;     /* the offset of the first one that is not checked */
	struct recheck recheck;
	/* The leftovers that have got a check since the last DUE_LEFTOVER_CHECKS. */
	struct block_marks checked;
};

/* Does the next piece of work. Call it after runtime_schedule. */
void leftovers_continue(struct tracker *tracker);

/* Ends the search, and frees its memory. Call it when the tracker has begun to close. */
void leftovers_stop(struct tracker *tracker);
