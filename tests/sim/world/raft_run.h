/*
 * A run in which many clients change the pins of a raft cluster at once, while the seed chooses
 * faults. The answers must be linearizable, and all peers must end with the same pinset.
 */
#pragma once

#include "tests/sim/world/system/machine.h"

/* Returns if no fault was found. */
void raft_run(void);

/* Returns whether the peer of @machine runs, and takes itself for the leader. */
bool raft_is_leader(struct machine *machine);

/* Returns whether the peer of @machine runs, and is in no raft cluster. */
bool raft_has_left(struct machine *machine);

/* Cuts the power of a running machine, and removes its pinset and its log. */
void raft_lose_disk(struct machine *machine);
