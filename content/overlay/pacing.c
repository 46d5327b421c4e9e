/* Makes writers wait for versions, so that the overlay of a small machine stays small. */
#include "content/overlay/internal.h"

/* How long writers wait for other peers to copy a version. */
#define COPY_MS 60000
/* How long writers wait for memory in all. A busy name never counts as stalled, but Kubo can hang,
 * and among thousands of names one is always being checked. */
#define WAIT_MS (5 * 60 * 1000)

/* Returns whether @due_ms has passed. Each MiB of live data in the redo log adds a second. */
static bool is_overdue(const struct overlay *overlay, int64_t due_ms)
{
	return overlay->now_ms > due_ms + (int64_t)(overlay->log.live_data >> 20) * 1000;
}

bool change_is_stalled(const struct overlay *overlay, const struct change *change)
{
	return change_is_pinned(change) && !change->busy &&
	       is_overdue(overlay, change->pinned_ms + COPY_MS);
}

/* Has the changes from before the wait stored, and returns whether some can still be expected to
 * leave the overlay. It asks only for the oldest change of a name. A request for all of them would
 * replace the pending version, whose flush frees memory sooner. */
static bool request_versions(struct overlay *overlay)
{
	bool expects_flush = false;

	list_each_entry (struct change, change, &overlay->changes.all, link)
		if (change->oldest < overlay->pacing.wait_seq && change->status == 0 &&
		    !change_is_stalled(overlay, change))
			expects_flush |=
			    change_await(overlay, change, change->oldest + 1, 0) == OVERLAY_WAIT;
	return expects_flush;
}

int overlay_pace(struct overlay *overlay)
{
	struct pacing *pacing = &overlay->pacing;
	const uint64_t memory = overlay_memory(overlay), goal = overlay->limits.memory_goal;

	if (pacing->stuck_memory > memory)
		pacing->stuck_memory = memory;
	if (goal > 0 && memory - pacing->stuck_memory >= goal && !overlay->is_paused) {
		if (pacing->wait_seq == 0) {
			pacing->wait_seq = redo_next(&overlay->log);
			pacing->began_ms = overlay->now_ms;
		}
		if (!is_overdue(overlay, pacing->began_ms + WAIT_MS) && request_versions(overlay))
			return OVERLAY_WAIT;
		pacing->stuck_memory = memory;
	}
	pacing->wait_seq = 0;
	return 0;
}
