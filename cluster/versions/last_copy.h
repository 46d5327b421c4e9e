/*
 * Ends the copies of versions that have left the pinset, and that the store has kept from being
 * unpinned (NOTE_KEPT). Most of them end at once, because a later version is complete here. The
 * rule is history_fate. Private to cluster/. Loop's thread.
 */
#pragma once

struct cluster;

int last_copy_new(struct cluster *c);
void last_copy_free(struct cluster *c);
/* Each second, and when a pin was removed. */
void last_copy_tick(struct cluster *c);
