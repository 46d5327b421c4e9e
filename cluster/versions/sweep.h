/* Applies the rules of retention.h to the earlier versions as time passes. Private to cluster/.
 * Loop's thread. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct cluster;

int sweep_new(struct cluster *c);
void sweep_free(struct cluster *c);
void sweep_tick(struct cluster *c);  /* each second */
void sweep_abort(struct cluster *c); /* the peer is closing */

/* The pin with this serial has changed, or was removed. */
void sweep_note_pin(struct cluster *c, uint64_t serial, bool removed);
/* This peer has stored a new version, which takes space. */
void sweep_note_new_version(struct cluster *c);
/* For history.awaited_move. INT64_MAX: it is not known at the moment. */
int64_t sweep_awaited_move(const struct cluster *c);
