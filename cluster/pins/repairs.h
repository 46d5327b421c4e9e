/*
 * Follows the repairs of the pinset (store/pinset_check.h): tells the other modules that pins have
 * changed, and asks the other peers for the pins that this peer has lost (store/lost.h).
 *
 * The functions run on the loop's thread. struct cluster owns the state.
 */
#pragma once

struct cluster;

/* Creates the state. Returns 0 or -ENOMEM. */
int repairs_new(struct cluster *cluster);

/* Frees the state, which may be NULL. */
void repairs_free(struct cluster *cluster);

/* Does the periodic work. */
void repairs_tick(struct cluster *cluster);
