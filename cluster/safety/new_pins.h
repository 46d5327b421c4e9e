/*
 * Reports new pins to the mass-removal limit (removal_limit.h), where they cancel removals.
 *
 * Only the steady work of users may do that. Versions of files/, imports and a catch-up bring any
 * number of pins, which would let a mistaken rm pass that runs at the same time.
 *
 * The functions run on the loop's thread.
 */
#pragma once

#include <stdint.h>

#include "util/buf.h"

/* A pin of another member is new for this time after its timestamp. That allows for batching, and
 * for clocks that differ. */
#define NEW_PINS_AGE_S 300

struct cluster;

/* Reports @n new pins, both for the removals of this peer and for those of other members. */
void new_pins_note(struct cluster *cluster, uint64_t n);

/* Reports the new pins among the changes of other members. @lines has the format of
 * consensus_events.others_changed. */
void new_pins_note_merged(struct cluster *cluster, const struct buf *lines);
