/* The part of a walk that lets its owner see what it waits for, and end such a wait. */
#include "ipfs/walk/kubo_walk_internal.h"
#include "util/clock.h"
#include "util/container.h"

void kubo_walk_state(const struct kubo_call *any, struct kubo_walk_state *ret)
{
	const struct walk_call *call = (const struct walk_call *)any;
	int64_t asked_ms = clock_mono_ms();

	ret->bytes = call->result.bytes;
	ret->hashed_ns = call->result.hashed_ns;
	ret->active_ms = is_busy(call) ? clock_mono_ms() : call->active_ms;
	ret->is_fetching = call->n_remote > 0 || !list_empty(&call->queued[SOURCE_REMOTE]);
	list_each_entry (const struct step, step, &call->requested, link)
		if (step->source == SOURCE_REMOTE && step->first_ms < asked_ms)
			asked_ms = step->first_ms;
	ret->waited_ms =
	    clock_mono_ms() - (asked_ms > call->arrived_ms ? asked_ms : call->arrived_ms);
	ret->has_position =
	    call->status == 0 && call->unchecked.code == 0 &&
	    call->result.n_bad + call->result.n_healed + call->result.n_oversized == 0 &&
	    walk_position(&call->walk, &ret->position);
}

size_t kubo_walk_list_awaited(const struct kubo_call *any, struct cid *ret, size_t max)
{
	const struct walk_call *call = (const struct walk_call *)any;
	const struct list *const lists[] = { &call->requested, &call->queued[SOURCE_REMOTE] };
	size_t n = 0;

	for (size_t i = 0; i < sizeof(lists) / sizeof(const struct list *); i++)
		list_each_entry (const struct step, step, lists[i], link)
			if (n < max && step->source == SOURCE_REMOTE && !is_root(step) &&
			    !is_hole(step))
				walk_block_cid(step->block, &ret[n++]);
	return n;
}

/* A queued step ends when it would have got its request. */
void kubo_walk_give_up(struct kubo_call *any, const struct block_marks *blocks)
{
	struct walk_call *call = container_of(any, struct walk_call, group.call);

	block_marks_copy(&call->holes, blocks);
	list_each_entry (struct step, step, &call->requested, link)
		if (step->source == SOURCE_REMOTE && is_hole(step))
			kubo_cancel(step->request);
}
