/*
 * Runs an operation, which is one attempt to pin, check or unpin a CID, by making the necessary
 * calls to Kubo. To check a CID means to verify that Kubo still has it pinned. Call the functions
 * on the loop's thread.
 *
 * Normal path of a pin:
 *   1. The operation asks Kubo whether the CID is pinned (pin/ls). If so, it skips to step 4.
 *   2. It connects Kubo to the pin's origins, the IPFS nodes that the pin lists as sources.
 *   3. An ordinary pin without a base is left to pin/add, unless it is known to have holes. For any
 *      other pin, a walk fetches the blocks that the base lacks (ipfs/walk/kubo_walk.h), and then
 *      Kubo pins the root.
 *   4. The copy is checked (copy_check.h) if a walk has fetched it, or if Kubo's pin proves nothing
 *      (verified.h).
 *   5. results.c commits the result.
 *
 * An unpin calls pin/rm. There is one special case: a recursive pin was removed from the pinset,
 * and its CID was then added again as a direct pin, which covers only the root block. The unpin
 * must remove only the old recursive pin from Kubo, so it first checks with pin/ls that Kubo has a
 * recursive pin.
 *
 * Failures:
 *   - A call has a connection error or times out: the operation waits in OP_UNANSWERED until the
 *     monitor (kubo_monitor.h) knows whether Kubo is available. The first matching rule applies:
 *       1. Kubo is unavailable: the pin is queued again.
 *       2. The call had a connection error, and belonged to the first attempt to pin this CID: the
 *          pin is queued again.
 *       3. Otherwise the attempt has failed.
 *   - A call is preempted, that is, cancelled because it makes no progress while other pins wait
 *     (ops.h). The pin is queued again, unless it has the status pin_error already.
 *   - Kubo returns an error, or has no space (admission.h): the attempt has failed.
 *   - Blocks are missing or bad: the attempt fetches and checks all others, and fails with a
 *     partial copy (partial.h). Its retries skip step 3 if this peer has had all the holes. If the
 *     copy can get no frame, an attempt removes the pin that it has made, since an incomplete pin
 *     prevents all garbage collections.
 *   - The operation becomes obsolete, since the pinset changed: its result is dropped. But Kubo may
 *     have pinned the CID by then. So if the CID is still in the pinset, results.c sets the flag
 *     `was_pinned` in the pin's stored status. The flag tells the tracker that Kubo may have a pin
 * to remove once this peer no longer needs the content.
 */
#pragma once

#include "tracker/core/ops.h"

/* Starts @op, which is in the state OP_NEW. The caller must not use @op afterwards, because an
 * operation whose first call cannot start may be freed at once. */
void attempt_start(struct op *op);

/* Lets the checks that have had their sync begin to read, as far as their lanes have slots, and
 * ends the cancelled ones. Call it after runtime_schedule, and once more when the tracker has begun
 * to close. */
void attempt_continue_checks(struct tracker *tracker);
