#include "tracker/scrub/gc_repeat.h"

#include "tracker/tracker_internal.h"

#define LOG_AREA "tracker"
#include "util/log.h"

/* Returns whether copies are being checked, or blocks are arriving that have no pin yet. */
static bool is_busy(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op->state == OP_VERIFYING || !op_is_stalled(op))
			return true;
	return scrub_is_running(tracker) || !list_empty(&tracker->rechecks.running);
}

void gc_repeat_tick(struct tracker *tracker)
{
	if (repo_gc_wants_repeat(tracker) && gate_is_open(tracker, JOB_COLLECTION_REPEAT) &&
	    !is_busy(tracker) && repo_gc_repeat(tracker) == 0)
		log_info("repeating the garbage collection that a missing block has stopped");
}
