/*
 * Enforces the limits of room.h, which keep Kubo from filling the disk. Call the functions on the
 * loop's thread. The state is in struct repo_space.
 *
 * Normal path: before Kubo fetches a pin, admission_decide decides whether there is space for it.
 * Likewise, users of this peer *ask for space* (tracker_room_ask) before their reads or writes add
 * blocks to Kubo. While admitted pins run or users ask, a timer measures the disk. The less space
 * is free, the more often it measures. Near a limit, garbage is collected; no pin starts meanwhile.
 *
 * When the space is used up, the tracker stops the running pins, which then fail. A garbage
 * collection removes the blocks that they have fetched. The tracker estimates how much space each
 * stopped pin needs (struct miss), and keeps the estimate until the pin succeeds or pinfs restarts.
 * The estimate affects the retries of the pin:
 *   - While less space is free than estimated, an automatic retry fails without fetching anything.
 *   - When enough space is free, the retries of stopped pins run one at a time.
 *   - A retry that a user requests ignores the estimate.
 * When the free space has grown, the tracker retries all failed pins before their retries are due.
 */
#pragma once

#include "tracker/core/ops.h"

/* The decision whether Kubo may fetch the content of a pin. */
enum admission {
	ADMIT_FETCH, /* Kubo may fetch the content. */
	/* There is no space to fetch anything. The pin succeeds only if Kubo has all of its content
	 * already. Otherwise it fails with the text that admission_decide has put in op->error. */
	ADMIT_LOCAL,
	ADMIT_LATER, /* The pin stays queued until a garbage collection or measurement has ended. */
};

/* Opens the timer. No limit applies until repo_space_locate has found the repository. */
void admission_init(struct tracker *tracker);

/* Closes the timer. */
void admission_stop(struct tracker *tracker);

/* Takes over the repository's size, and updates the estimates of stopped pins. Call it whenever a
 * request to Kubo for the size has ended. */
void admission_note_size(struct tracker *tracker);

/* Measures the disk, and then stops pins, collects garbage or retries pins as needed. Call it each
 * second; the module's timer calls it more often while space is being consumed. */
void admission_enforce(struct tracker *tracker);

/* Sets op->room.size to the size of @pin's content. Also sets op->room.key, the key under which a
 * struct miss is recorded if the pin does not fit. Call it before the operation starts. */
void admission_describe(struct op *op, const struct pin *pin);

/* Returns whether @op must wait, because pins that were stopped for lack of space are retried one
 * at a time. That is so if @op retries such a pin, and the retry of another such pin is making
 * progress. */
bool admission_must_wait(const struct op *op);

/* Decides whether Kubo may fetch the content for @op. It may start a garbage collection. */
enum admission admission_decide(struct op *op);

/* Records that the pin of @op has succeeded, and forgets that it may have lacked space before. */
void admission_note_pinned(const struct op *op);

/* Forgets that the pin @serial has lacked space. Call it whenever the status `pinned` is stored.
 * This covers the pins for which admission_note_pinned is not called. For example, a comparison
 * with Kubo (reconcile.h) can find a pin complete, or Kubo can complete a pin just as its call is
 * cancelled. */
void admission_forget_miss(struct tracker *tracker, uint64_t serial);
