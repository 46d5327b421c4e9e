#include "tracker/scrub/gc_repeat.h"

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define REPEATS_MAX 3  /* The hole may be in the pin of another program. */
#define PAUSE_MS 30000 /* It doubles with each repetition. */

/* Returns whether copies are being checked, or blocks are arriving that have no pin yet. */
static bool is_busy(const struct tracker *tracker)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (op->state == OP_VERIFYING || !op_is_stalled(op))
			return true;
	return scrub_is_running(tracker) || !list_empty(&tracker->rechecks.running) ||
	       atomic_load(&tracker->space.gc.n_delays) > 0;
}

static bool is_due(struct tracker *tracker)
{
	const struct repo_space *space = &tracker->space;
	const int64_t now_ms = clock_mono_ms();

	return tracker->facts.is_guarded && space->gc.has_met_hole &&
	       space->gc.n_repeats < REPEATS_MAX &&
	       now_ms >= space->state.collected_ms + (PAUSE_MS << space->gc.n_repeats) &&
	       gate_is_open(tracker, JOB_COLLECTION_REPEAT) && !is_busy(tracker) &&
	       !tracker_collections_wait(tracker) && !tracker_holes_delay_gc(tracker);
}

void gc_repeat_tick(struct tracker *tracker)
{
	const unsigned n_repeats = tracker->space.gc.n_repeats;

	if (!is_due(tracker) || repo_gc_repeat(tracker) < 0)
		return;
	log_info("repeating the garbage collection that a missing block has stopped");
	tracker->space.gc.n_repeats = n_repeats + 1;
}
