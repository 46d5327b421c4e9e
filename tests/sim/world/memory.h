/*
 * A snapshot of a machine with its memory. Peers share one heap, so the simulation cannot set the
 * memory of one back. It restarts the peer instead, and gives it back the only memory that decides
 * about data: its actors (content/actors.h), and whether their session had a connection.
 *
 * Only the director calls these functions.
 */
#pragma once

#include <stdbool.h>

#include "tests/sim/world/system/machine.h"

/* Replaces the snapshot of the machine. */
void memory_save(const struct machine *machine);

/* Gives the memory of its snapshot to a peer that has just started. */
void memory_restore(struct machine *machine);

/* Returns whether the snapshot is one that docs/dev/merging.md calls unsafe to resume offline. */
bool memory_has_unconnected_actor(const struct machine *machine);
