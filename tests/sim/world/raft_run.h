/*
 * A run in which many clients change the pins of a raft cluster at once, while the seed chooses
 * faults. The answers must be linearizable, and all peers must end with the same pinset.
 */
#pragma once

/* Returns if no fault was found. */
void raft_run(void);
