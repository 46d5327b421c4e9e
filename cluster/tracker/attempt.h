/*
 * Runs an operation: makes the calls to Kubo that pin, check or unpin its CID. Call the functions
 * on the loop's thread.
 *
 * Normal path of a pin: the operation asks Kubo whether it has the pin (pin/ls). If not, it
 * connects Kubo to the pin's origins. If pin_update is set, it fetches what differs and calls
 * pin/update, otherwise pin/add. results.c commits the result. An unpin calls pin/rm at once.
 *
 * Failures:
 *   - Kubo gives no answer: the operation waits in OP_UNANSWERED until the monitor knows whether
 *     Kubo is available. If it is, the attempt has failed; if not, the pin stays queued.
 *   - A call times out, or is preempted because other pins wait (ops.h): the attempt has failed,
 *     but after its first preemption a pin is only queued again.
 *   - Kubo returns an error, or has no space (repo_space.h): the attempt has failed.
 *   - The operation becomes obsolete, since the pinset changed: its result is dropped, unless Kubo
 *     may have pinned the CID by then, which is recorded for a later unpin.
 */
#pragma once

#include "cluster/tracker/ops.h"

/* The auxiliary calls that help Kubo to find content. No operation waits for them. */
struct tracker_attempts {
	struct list connects; /* The running calls that connect Kubo to the origins of pins. */
	unsigned n_connects;
	struct kubo_call *empty_call; /* The running call that stores an empty block, or NULL. */
	int64_t empty_ms; /* The monotonic time at which an empty block was last sent. */
};

/* Initializes the empty list of auxiliary calls. */
void attempt_init(struct tracker *tracker);

/* Cancels all running operations and auxiliary calls. */
void attempt_stop_all(struct tracker *tracker);

/* Starts @op, which is in the state OP_NEW. The caller must not use @op afterwards, because an
 * operation whose first call cannot start may be freed at once. */
void attempt_start(struct op *op);

/* Stores the empty block in Kubo while a pin is stalled. Kubo does not send empty blocks to other
 * nodes, so the pin of a folder with an empty file would search for ever. Call it each second. */
void attempt_supply_empty_block(struct tracker *tracker);
