/*
 * Keeps the work on partial copies (store/holes.h) going. Call the functions on the loop's thread.
 *
 *   - When the walk of an attempt has got nothing for 5 s, the module asks the members for its
 *     blocks, and lets it pass those that are unavailable. An automatic retry of a partial copy
 *     waits for the whole pin_timeout instead, since a node that is no member may have them.
 *   - It retries all partial copies when a hole can be filled (tracker_retry_holes).
 *   - It checks the damaged and the partial versions that are kept only for the history, and so
 *     get no attempts.
 */
#pragma once

#include "tracker/core/keep.h"
#include "tracker/scrub/recheck.h"

struct tracker_repair {
	struct recheck recheck;
	/* The search of the history. */
	bool is_searching;
	bool retries,
	    retries_next; /* This or the next search also checks copies without new damage. */
	enum keep_list list;
	struct keep_place place;
};

/* Starts the questions and the checks that are due. Call it after runtime_schedule. */
void repair_continue(struct tracker *tracker);

/* Starts the retries that were requested. Call it each second. */
void repair_tick(struct tracker *tracker);
