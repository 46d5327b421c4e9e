#include "consensus/raft/entries/propose.h"

#include <errno.h>

#include "util/clock.h"
#include "util/container.h"

#define SKIP_FIRST (1ull << 38) /* nanoseconds, about 5 minutes */

/* Numbers start with the current time, so they grow from one process to the next. If the clock was
 * set back, entries are reported as overtaken, and the numbers skip ahead. */
void proposals_init(struct proposals *proposals, uint64_t origin, int64_t again_ms,
		    int (*send)(void *arg, const struct buf *entry, uint64_t number,
				int64_t sent_ms),
		    void *arg)
{
	*proposals = (struct proposals){ .origin = origin,
					 .next = (uint64_t)clock_now_ns(),
					 .skip = SKIP_FIRST,
					 .again_ms = again_ms,
					 .send = send,
					 .arg = arg };
	list_init(&proposals->list);
}

bool proposals_have_room(const struct proposals *proposals)
{
	return proposals->n < PROPOSALS_MAX && proposals->bytes < PROPOSALS_BYTES;
}

static void propose_end(struct proposals *proposals, struct proposal *proposal,
			enum proposal_fate fate, const struct fsm_report *report)
{
	list_del(&proposal->item);
	proposals->n--;
	proposals->bytes -= proposal->entry.len;
	proposal->done(proposal, fate, report);
}

static void send_one(struct proposals *proposals, struct proposal *proposal)
{
	int r =
	    proposals->send(proposals->arg, &proposal->entry, proposal->number, proposal->sent_ms);

	if (r == -EBUSY && proposal->copies == 0)
		proposal->until_ms = 0; /* the next update drops it, and its author decides again */
	if (r < 0)
		return;
	proposal->sent_ms = r == 1 ? INT64_MAX : clock_mono_ms();
	proposal->copies++;
}

void proposals_add(struct proposals *proposals, struct proposal *proposal)
{
	const struct entry_id id = { .origin = proposals->origin, .number = proposals->next++ };

	proposal->number = id.number;
	proposal->since_ms = clock_mono_ms();
	proposal->sent_ms = 0;
	proposal->copies = 0;
	entry_set_id(&proposal->entry, &id);
	list_add_tail(&proposals->list, &proposal->item);
	proposals->n++;
	proposals->bytes += proposal->entry.len;
	send_one(proposals, proposal);
}

void proposals_lost(struct proposals *proposals, uint64_t number)
{
	list_each_entry (struct proposal, proposal, &proposals->list, item)
		if (number == 0 || proposal->number == number)
			proposal->sent_ms = 0;
}

void proposals_refused(struct proposals *proposals, uint64_t number)
{
	list_each_entry (struct proposal, proposal, &proposals->list, item) {
		if (proposal->number != number || proposal->copies == 0)
			continue;
		proposal->copies--;
		proposal->sent_ms = 0;
	}
}

void proposals_update(struct proposals *proposals)
{
	int64_t now = clock_mono_ms();

	list_each_entry_safe (struct proposal, proposal, &proposals->list, item) {
		if (now >= proposal->until_ms)
			propose_end(proposals, proposal,
				    proposal->copies > 0 ? PROPOSAL_UNKNOWN : PROPOSAL_DROPPED,
				    NULL);
		else if (proposal->sent_ms == 0 || now - proposal->sent_ms >= proposals->again_ms)
			send_one(proposals, proposal);
	}
}

/* The first proposal, if its number is at most @number. */
static struct proposal *first_up_to(const struct proposals *proposals, uint64_t number)
{
	struct proposal *proposal = container_of(proposals->list.next, struct proposal, item);

	return !list_empty(&proposals->list) && proposal->number <= number ? proposal : NULL;
}

int64_t proposals_waited_ms(const struct proposals *proposals)
{
	const struct proposal *proposal = first_up_to(proposals, UINT64_MAX);

	return proposal ? clock_mono_ms() - proposal->since_ms : 0;
}

void proposals_limit_wait(struct proposals *proposals, int64_t ms)
{
	int64_t until = clock_mono_ms() + ms;

	list_each_entry (struct proposal, proposal, &proposals->list, item)
		if (proposal->until_ms > until)
			proposal->until_ms = until;
}

void proposals_applied(struct proposals *proposals, const struct fsm_report *report)
{
	uint64_t number = report->head.id.number;
	struct proposal *proposal;

	if (report->head.id.origin != proposals->origin || report->seen)
		return;
	if (!report->overtaken) {
		while ((proposal = first_up_to(proposals, number)))
			propose_end(proposals, proposal,
				    proposal->number == number ? PROPOSAL_APPLIED
							       : PROPOSAL_DROPPED,
				    report);
		return;
	}
	/* Every applied entry of this process has completed all proposals before it. So an applied
	 * entry with a higher number that has not done so is of an earlier process. */
	if (!first_up_to(proposals, number))
		return;
	proposals->next += proposals->skip;
	proposals->skip *= 2;
	while ((proposal = first_up_to(proposals, number)))
		propose_end(proposals, proposal, PROPOSAL_DROPPED, NULL);
}

void proposals_skipped(struct proposals *proposals, uint64_t number)
{
	struct proposal *proposal;

	/* The clock was set back. The log can have further entries of earlier processes, whose
	 * results must not count for new proposals with the same numbers. So the numbers continue
	 * far ahead, at a distance that depends on the time at which this process started. */
	if (proposals->next <= number)
		proposals->next = number + SKIP_FIRST + proposals->next % SKIP_FIRST;
	while ((proposal = first_up_to(proposals, number)))
		propose_end(proposals, proposal, PROPOSAL_UNKNOWN, NULL);
}

void proposals_end(struct proposals *proposals)
{
	struct proposal *proposal;

	while ((proposal = first_up_to(proposals, UINT64_MAX)))
		propose_end(proposals, proposal,
			    proposal->copies > 0 ? PROPOSAL_UNKNOWN : PROPOSAL_DROPPED, NULL);
}
