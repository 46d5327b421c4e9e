/*
 * Finds the folders of files/ that have several heads, and decides when this peer merges them:
 * versions_take_merge and the functions after it in versions.h. It also retires covered pins.
 * Private to cluster/. Loop's thread.
 * Source: docs/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct buf;
struct cluster;

int splits_new(struct cluster *c);
void splits_free(struct cluster *c);
void splits_tick(struct cluster *c); /* each second */

/* The whole pinset was searched. @serials has those of all versions, as uint64_t. -ENOMEM, as for
 * the next function; the pinset then has to be searched again. */
int splits_restart(struct cluster *c, const struct buf *serials);
/* The pin with this serial has changed, or was removed. @may_be_version: it exists, and
 * version_info_may_be_in is true for it. */
int splits_note_pin(struct cluster *c, uint64_t serial, bool may_be_version);
/* Appends a line for each name whose versions stay apart. Any thread. */
int splits_problems(struct cluster *c, struct buf *out);
