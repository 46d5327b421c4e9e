#include "content/overlay/publish_state.h"

#include <assert.h>

#include "util/container.h"

/* Sets of stages, and sets of states of the blocks. */
#define NONE (1u << PUBLISH_STAGE_NONE)
#define BUILT (1u << PUBLISH_STAGE_BUILT)
#define PINNED (1u << PUBLISH_STAGE_PINNED)
#define UNCHECKED (1u << PUBLISH_BLOCKS_UNCHECKED)
#define HELD (1u << PUBLISH_BLOCKS_HELD)
#define REBUILD (1u << PUBLISH_BLOCKS_REBUILD)
#define RESEND (1u << PUBLISH_BLOCKS_RESEND)
#define ANY (~0u)
#define SAME 0 /* The transition leaves this part of the state as it is. */

/* An event may occur in any combination of @stages and @blocks. @next_stage and @next_blocks are
 * sets with one member, or SAME. */
static const struct transition {
	enum publish_event event;
	unsigned stages, blocks;
	unsigned next_stage, next_blocks;
} transitions[] = {
	{ PUBLISH_REPLAYED_BUILT, NONE, UNCHECKED, BUILT, UNCHECKED },
	{ PUBLISH_REPLAYED_PINNED, NONE, UNCHECKED, PINNED, UNCHECKED },
	{ PUBLISH_REPLAYED_CHANGE, BUILT | PINNED, UNCHECKED, SAME, RESEND },

	/* Noting takes several batches. If one of them fails, the state remains RESEND. */
	{ PUBLISH_NOTING, ANY, ANY, SAME, RESEND },
	{ PUBLISH_NOTED, ANY, RESEND, BUILT, HELD },
	{ PUBLISH_NOTED_AS_PINNED, ANY, RESEND, PINNED, HELD },
	{ PUBLISH_PINNED, BUILT, ANY, PINNED, SAME },
	{ PUBLISH_FLUSHED, PINNED, ANY, NONE, UNCHECKED },

	{ PUBLISH_PIN_LOST, BUILT | PINNED, HELD, SAME, REBUILD },
	{ PUBLISH_PIN_LOST, PINNED, UNCHECKED, SAME, RESEND },
	{ PUBLISH_PINSET_LOST, PINNED, ANY, BUILT, SAME },
	{ PUBLISH_HOLD_LOST, BUILT | PINNED, HELD, SAME, RESEND },
	{ PUBLISH_HOLD_LOST, BUILT | PINNED, UNCHECKED, SAME, RESEND },
	{ PUBLISH_PREVIOUS_LOST, BUILT | PINNED, HELD | REBUILD, SAME, REBUILD },
	/* After a rename, the previous version can be one that was pending under the old name. */
	{ PUBLISH_PREVIOUS_LOST, ANY, UNCHECKED | RESEND, SAME, RESEND },
	{ PUBLISH_BLOCK_MISSED, ANY, ANY, SAME, RESEND },
};

_Static_assert(ARRAY_LEN(transitions) == PUBLISH_STATE_ROWS, "the header counts the rows");

int publish_state_row(enum publish_event event, struct publish_state state)
{
	for (int i = 0; i < PUBLISH_STATE_ROWS; i++)
		if (transitions[i].event == event && (transitions[i].stages & 1u << state.stage) &&
		    (transitions[i].blocks & 1u << state.blocks))
			return i;
	return -1;
}

void publish_state_move(enum publish_event event, struct publish_state *state)
{
	const int row = publish_state_row(event, *state);

	assert(row >= 0);
	if (transitions[row].next_stage != SAME)
		state->stage = (enum publish_stage)__builtin_ctz(transitions[row].next_stage);
	if (transitions[row].next_blocks != SAME)
		state->blocks = (enum publish_blocks)__builtin_ctz(transitions[row].next_blocks);
}
