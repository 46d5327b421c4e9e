/*
 * How far the pending version of a top-level name has come, and whether its blocks can be used.
 * Only publish_state_move changes this state, and it asserts that the table of transitions in
 * publish_state.c has a row for the change. overlay.h defines the terms.
 *
 * The caller owns the state, and holds the lock of the overlay.
 */
#pragma once

/* The progress of the pending version. The log has it too, in struct name_state. */
enum publish_stage {
	PUBLISH_STAGE_NONE,   /* No version is pending. */
	PUBLISH_STAGE_BUILT,  /* The version is in the log, but is not known to be in the pinset. */
	PUBLISH_STAGE_PINNED, /* The version has reached the pinset, and waits to become safe. */
};

/* What is known about the blocks that the last build has uploaded. The log does not have it. */
enum publish_blocks {
	/* This process has no holds for them: no version is pending, or an earlier process has
	 * built it. */
	PUBLISH_BLOCKS_UNCHECKED,
	/* Holds protect them in the local Kubo, so the next version can reuse them. */
	PUBLISH_BLOCKS_HELD,
	/* They are held, but the version has to be built again. That build can reuse them. */
	PUBLISH_BLOCKS_REBUILD,
	/* The version has to be built again, and that build uploads all its new blocks. */
	PUBLISH_BLOCKS_RESEND,
};

/* The state of one top-level name. A zeroed struct means that no version is pending. */
struct publish_state {
	enum publish_stage stage;
	enum publish_blocks blocks;
};

/* The causes of transitions. */
enum publish_event {
	/* At a start, the log has a pending version. */
	PUBLISH_REPLAYED_BUILT,
	/* At a start, the log has a pending version that is pinned. */
	PUBLISH_REPLAYED_PINNED,
	/* At a start, the log also shows that the name has changed since that version. */
	PUBLISH_REPLAYED_CHANGE,
	/* The CIDs of a new version begin to replace those of the previous one in the inodes. */
	PUBLISH_NOTING,
	/* The new version is in the log, and has to be pinned. */
	PUBLISH_NOTED,
	/* The new version is in the log, and the pinset needs no change. */
	PUBLISH_NOTED_AS_PINNED,
	/* The pin has succeeded, or the pinset shows that an earlier request has. */
	PUBLISH_PINNED,
	/* The version or its merge is safe, and its changes have left the overlay. */
	PUBLISH_FLUSHED,
	/* Another name has taken the CID of the version, or its pin was removed while the name had
	 * further changes. */
	PUBLISH_PIN_LOST,
	/* The pin has vanished with the whole pinset, as in a reset. */
	PUBLISH_PINSET_LOST,
	/* Kubo has lost a hold, or the holds ended with an earlier process. */
	PUBLISH_HOLD_LOST,
	/* A build could not read the blocks of the previous version, which it has to stamp. */
	PUBLISH_PREVIOUS_LOST,
	/* A build lacked a block that no reachable member has. The next build may not need it. */
	PUBLISH_BLOCK_MISSED,
};

/* The number of rows in the table of transitions. */
#define PUBLISH_STATE_ROWS 16

/* Returns the index of the row that handles @event in @state, or -1 if the table has none. */
int publish_state_row(enum publish_event event, struct publish_state state);

/* Makes the transition for @event. Aborts if the table has no row for @event in @state. */
void publish_state_move(enum publish_event event, struct publish_state *state);
