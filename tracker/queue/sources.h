/*
 * The auxiliary calls that help Kubo to find content. No operation waits for them. Call the
 * functions on the loop's thread.
 */
#pragma once

#include "tracker/tracker.h"
#include "util/list.h"

struct tracker_sources {
	struct list connects; /* The running calls that connect Kubo to the origins of pins. */
	unsigned n_connects;
	/* The running call that stores the block of zero length in Kubo, or NULL. Kubo cannot fetch
	 * that block from other nodes. */
	struct kubo_call *empty_call;
	int64_t empty_ms; /* The monotonic time at which an empty block was last sent. */
};

/* Initializes the empty list of auxiliary calls. */
void sources_init(struct tracker *tracker);

/* Cancels the running calls. */
void sources_stop(struct tracker *tracker);

/* Connects Kubo to the origins of the pin @serial. */
void sources_connect_origins(struct tracker *tracker, uint64_t serial);

/* Stores the block of zero length in Kubo, at most every 15 s, while some running pin makes no
 * progress. Kubo nodes do not send empty blocks to each other. Without this function, a Kubo that
 * pins a folder with an empty file would search for that block for ever. Call it each second. */
void sources_supply_empty_block(struct tracker *tracker);
