#include "folders/versions/pressure.h"

enum span_tier pressure_update(struct pressure *pressure, const struct pressure_input *input)
{
	const bool begins = !pressure->is_waiting;
	const bool has_shrunk = input->n_yielding < pressure->n_yielding;

	pressure->is_waiting = input->is_waiting;
	pressure->n_yielding = input->n_yielding;
	if (begins)
		pressure->n_collections = input->n_collections;
	if (begins || has_shrunk || input->is_collecting)
		pressure->progress_ms = input->now_ms;
	if (begins || has_shrunk || input->is_collecting || input->is_freeing)
		pressure->active_ms = input->now_ms;
	if (!input->is_waiting)
		return TIER_UNKNOWN;
	if (input->now_ms < pressure->active_ms + PRESSURE_REST_MS &&
	    input->n_collections < pressure->n_collections + PRESSURE_COLLECTIONS)
		return TIER_BRIEF;
	pressure->n_collections = input->n_collections;
	if (input->n_yielding > 0)
		pressure->active_ms = input->now_ms;
	return TIER_HOURLY;
}

/* The last observation can have missed the latest version. And after the last version has ended,
 * its space is still to come. */
bool pressure_can_make_room(const struct pressure *pressure, int64_t now_ms)
{
	if (!pressure->is_waiting)
		return true;
	return now_ms < pressure->progress_ms + PRESSURE_PATIENCE_MS &&
	       (pressure->n_yielding > 0 || now_ms < pressure->active_ms + PRESSURE_REST_MS);
}
