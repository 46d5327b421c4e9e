/*
 * Reports the files that are missing in files/, here or by hearsay, with one problem for each
 * loss. A hole that an earlier version shares with a present one is not reported again. Damage in
 * other pins is left to failed.h and ipfs/kubo_damage.h.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "types/problem.h"

struct cluster;

/* Adds these problems. Call it after tracker_problems: it removes the report of damaged blocks if
 * that says nothing more. */
void losses_problems(struct cluster *cluster, struct problems *problems);
