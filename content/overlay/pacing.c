/* Decides how long writers wait for versions: on a small machine, and when room runs out. */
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

/* ---- waiting for room ---- */

void overlay_note_progress(struct overlay *overlay, int64_t ms)
{
	if (overlay->pacing.progress_ms < ms)
		overlay->pacing.progress_ms = ms;
}

/* This peer does not see how far a holder has come. */
static bool is_being_copied(const struct overlay *overlay, const struct change *change)
{
	return change_is_pinned(change) && change->status == 0 && !change_is_dirty(change) &&
	       !change_needs_rebuild(change) && !is_overdue(overlay, change->pinned_ms + COPY_MS);
}

bool overlay_may_await_room(struct overlay *overlay)
{
	struct pacing *pacing = &overlay->pacing;
	const int64_t now_ms = overlay->now_ms, room_ms = overlay->limits.room_ms;

	if (pacing->asked_ms == 0 || now_ms - pacing->asked_ms > room_ms)
		pacing->progress_ms = now_ms;
	pacing->asked_ms = now_ms;
	if (now_ms - pacing->progress_ms < room_ms)
		return true;
	list_each_entry (const struct change, change, &overlay->changes.all, link)
		if (is_being_copied(overlay, change))
			return true;
	return false;
}

void overlay_end_room_wait(struct overlay *overlay)
{
	overlay->pacing.asked_ms = 0;
}
