/*
 * Describes the progress of a crdt peer that is far behind the other peers, because it is new or
 * has been offline. The module keeps no state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/problem.h"

/* A peer counts as far behind while at least this many CRDT blocks are expected to arrive. */
#define CATCH_UP_BLOCKS_MIN 100

/* Size of the buffer for the description. */

struct cluster;

/* If at least CATCH_UP_BLOCKS_MIN blocks are still to come, adds a problem of this @kind with the
 * progress, and returns true. Any thread may call it. */
bool catch_up_report(const struct cluster *cluster, enum problem_kind kind,
		     struct problems *problems);

/* Logs the progress every few seconds, and its end. Call it each second on the loop's thread.
 * *logged_ms is the loop's time of the last line, or 0 while this peer is not catching up. */
void catch_up_log(const struct cluster *cluster, uint64_t *logged_ms);
