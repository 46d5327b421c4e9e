/* The part of a walk that decides whether it asks other nodes for a block, and for how long. */
#include "ipfs/walk/kubo_walk_internal.h"
#include "util/clock.h"

/* After this many blocks in a row were given up, a check fetches nothing for a while. So it ends
 * soon if the other copies are unreachable. */
#define FAILURES_MAX 8
#define FAILURES_PAUSE_MS 60000
/* Any other walk asks for each block, however many are lost. So after giving one up, it asks for
 * many at once, and with only this much patience, until one arrives. */
#define SEARCH_PATIENCE_MS 3000

bool kubo_walk_may_fetch(const struct step *step)
{
	const struct walk_call *call = step->owner;

	return call->opt.patience_ms > 0 && !is_hole(step) &&
	       (call->n_failures < FAILURES_MAX || !is_check(call) ||
		clock_mono_ms() >= call->failed_ms + FAILURES_PAUSE_MS);
}

bool kubo_walk_is_searching(const struct walk_call *call)
{
	return !is_check(call) && call->n_failures > 0;
}

int64_t kubo_walk_patience_left(const struct step *step)
{
	const struct walk_call *call = step->owner;
	const int64_t active_ms = call->opt.sink ? call->opt.sink->active_ms : call->arrived_ms;
	const int64_t since_ms = step->first_ms > active_ms ? step->first_ms : active_ms;
	const bool hurries =
	    kubo_walk_is_searching(call) && call->opt.patience_ms > SEARCH_PATIENCE_MS;

	return (hurries ? SEARCH_PATIENCE_MS : call->opt.patience_ms) -
	       (clock_mono_ms() - since_ms);
}

void kubo_walk_note_arrival(struct step *step)
{
	struct walk_call *call = step->owner;

	call->arrived_ms = clock_mono_ms();
	call->n_failures = 0;
	call->progress.fetched++;
	window_note_arrival(&call->window, step->block->size, call->arrived_ms - step->last_ms);
	step->was_lost = true;
}
