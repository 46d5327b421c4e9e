/*
 * Reports the files that are missing in files/, here or on other members, with one problem for each
 * loss. A hole that an earlier version shares with a present one is not reported again. Damage in
 * other pins is left to failed.h and ipfs/kubo_damage.h.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "types/problem.h"

struct cluster;

/* Adds the problems about missing files. Call it after tracker_problems, because it removes a
 * report of damaged blocks that only repeats them. */
void losses_problems(struct cluster *cluster, struct problems *problems);
