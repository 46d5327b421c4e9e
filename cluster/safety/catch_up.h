/*
 * Describes the progress of a crdt peer that is far behind the other peers, because it is new or
 * has been offline. The module keeps no state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A peer counts as far behind while at least this many CRDT blocks are expected to arrive. */
#define CATCH_UP_BLOCKS_MIN 100

/* Size of the buffer for the description. */
#define CATCH_UP_TEXT_MAX 192

struct cluster;

/* Writes a sentence about the progress to @out, and returns true. Returns false if this peer is not
 * far behind. Any thread may call it. */
bool catch_up_describe(const struct cluster *cluster, char out[CATCH_UP_TEXT_MAX]);

/* Logs the progress every few seconds, and its end. Call it each second on the loop's thread.
 * *logged_ms is the loop's time of the last line, or 0 while this peer is not catching up. */
void catch_up_log(const struct cluster *cluster, uint64_t *logged_ms);
