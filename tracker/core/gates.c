#include "tracker/core/gates.h"

#include "tracker/tracker_internal.h"

enum kubo_state {
	IS_UP = 1 << 0,
	/* A round has compared the pinset with Kubo, which is up. Until then, Kubo may have lost
	 * the pins on which the stored states rely. */
	IS_COMPARED = 1 << 1,
	IS_NOT_SUSPECT = 1 << 2,    /* No call has just got no answer. */
	PATH_IS_KNOWN = 1 << 3,     /* Kubo is not being asked for the path of its repository. */
	SIZE_IS_KNOWN = 1 << 4,     /* Kubo has reported its size since it became available. */
	NO_OWN_COLLECTION = 1 << 5, /* The tracker runs no garbage collection. */
	IS_NOT_BLOCKED = 1 << 6,    /* Kubo runs no collection at all, and does not hang. */
};

static const unsigned needed_states[JOB_NR] = {
	/* A pin for other peers needs no call, so the queue itself tests whether Kubo is up. */
	[JOB_OPERATION] = IS_NOT_SUSPECT | IS_NOT_BLOCKED,
	/* The tracker's own collection requests its own pass. */
	[JOB_PARTIAL_PIN] = IS_COMPARED | NO_OWN_COLLECTION,
	[JOB_COLLECTION] = IS_UP | IS_NOT_SUSPECT | SIZE_IS_KNOWN | NO_OWN_COLLECTION,
	/* A check reads the files of the repository if it knows their path. */
	[JOB_SCRUB] = IS_COMPARED | IS_NOT_SUSPECT | PATH_IS_KNOWN,
	[JOB_LEFTOVERS] = IS_COMPARED | IS_NOT_BLOCKED,
	[JOB_COLLECTION_REPEAT] = IS_COMPARED,
	[JOB_REPAIR] = IS_COMPARED | IS_NOT_BLOCKED,
};

static unsigned present_states(const struct tracker *tracker)
{
	const struct kubo_monitor *monitor = &tracker->monitor;

	return (monitor->known.up ? IS_UP : 0) | (monitor->known.compared ? IS_COMPARED : 0) |
	       (monitor->is_suspect ? 0 : IS_NOT_SUSPECT) |
	       (monitor->path_call ? 0 : PATH_IS_KNOWN) |
	       (monitor->known.repo_known ? SIZE_IS_KNOWN : 0) |
	       (tracker->facts.runs_collection ? 0 : NO_OWN_COLLECTION) |
	       (facts_kubo_is_blocked(tracker) ? 0 : IS_NOT_BLOCKED);
}

bool gate_is_open(const struct tracker *tracker, enum job job)
{
	return (needed_states[job] & ~present_states(tracker)) == 0;
}
