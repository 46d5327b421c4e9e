#include "cluster/members/newcomer_transitions.h"

#include <assert.h>

#include "util/container.h"

static const struct {
	enum newcomer_state from;
	enum newcomer_event event;
	enum newcomer_state to;
} transitions[] = {
	/* Until its start, a peer has the state in which an offline peer remains. */
	{ NEWCOMER_MEMBER, NEWCOMER_STARTS_ALONE, NEWCOMER_ALONE },
	{ NEWCOMER_MEMBER, NEWCOMER_STARTS_JOINING, NEWCOMER_WAITING },
	{ NEWCOMER_MEMBER, NEWCOMER_STARTS_JOINED, NEWCOMER_JOINED },
	{ NEWCOMER_MEMBER, NEWCOMER_STARTS_AS_MEMBER, NEWCOMER_MEMBER },

	{ NEWCOMER_ALONE, NEWCOMER_DECIDES_TO_JOIN, NEWCOMER_FETCHING },
	{ NEWCOMER_ALONE, NEWCOMER_DECIDES_TO_STAY, NEWCOMER_MEMBER },
	{ NEWCOMER_WAITING, NEWCOMER_CONNECTS, NEWCOMER_FETCHING },
	{ NEWCOMER_FETCHING, NEWCOMER_DISCONNECTS, NEWCOMER_WAITING },
	{ NEWCOMER_FETCHING, NEWCOMER_ENDS_FETCHING, NEWCOMER_RENAMING },
	{ NEWCOMER_RENAMING, NEWCOMER_ENDS_RENAMING, NEWCOMER_JOINED },
};

_Static_assert(ARRAY_LEN(transitions) == NEWCOMER_TRANSITION_ROWS, "the header counts the rows");

int newcomer_transition_row(enum newcomer_event event, enum newcomer_state state)
{
	for (int i = 0; i < NEWCOMER_TRANSITION_ROWS; i++)
		if (transitions[i].event == event && transitions[i].from == state)
			return i;
	return -1;
}

enum newcomer_state newcomer_transition(enum newcomer_event event, enum newcomer_state state)
{
	const int row = newcomer_transition_row(event, state);

	assert(row >= 0);
	return transitions[row].to;
}
