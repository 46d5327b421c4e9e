/*
 * Says whether the state of Kubo lets a job start. The table in gates.c names the states that each
 * job needs. Whether a job has work, and whether it must wait for other work on its CID
 * (claims.h), are separate questions. Call the function on the loop's thread.
 */
#pragma once

#include "tracker/tracker.h"

enum job {
	JOB_OPERATION,         /* an attempt to pin, check or unpin (queue/queue.h) */
	JOB_PARTIAL_PIN,       /* a pass over the partial copies (reconcile/partial_pin.h) */
	JOB_COLLECTION,        /* an automatic garbage collection (space/repo_gc.h) */
	JOB_SCRUB,             /* the next check of a scrub (scrub/scrub.h) */
	JOB_LEFTOVERS,         /* the search or the check of leftovers (scrub/leftovers.h) */
	JOB_COLLECTION_REPEAT, /* the repetition of a failed collection (scrub/gc_repeat.h) */
	JOB_REPAIR,            /* the check of a version of the history (queue/repair.h) */
	JOB_NR
};

/* Returns whether Kubo is in all states that @job needs. */
bool gate_is_open(const struct tracker *tracker, enum job job);
