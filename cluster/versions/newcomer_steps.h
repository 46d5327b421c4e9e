/*
 * Decides the state of cluster/members/newcomer.h, and takes the steps of joining. A newcomer
 * fetches the pins of the cluster, fits its own pins and unstored changes in (own_names.h), and
 * only then announces its own history. The file `membership` of the data folder keeps the state.
 * Part of cluster/cluster.h.
 * Source: "Who joins whom" in docs/crdt.md.
 */
#pragma once

#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"

struct cluster;

/* ---- any thread ---- */

/* Appends a line for each own folder that joining has renamed. */
int newcomer_renamed(struct cluster *c, struct buf *out);
/* Prepares a pin of NEWCOMER_PINS_FILE for an import that merges; the state is NEWCOMER_JOINED. The
 * function gives the pin a free name if the cluster has another folder of its name, and
 * newcomer_renamed then reports that. 1: the pin is to be added. 0: it is to be left out, because
 * the cluster has its CID. The function reads the disk. */
int newcomer_fit_pin(struct cluster *c, struct pin *pin);
/* Whether files/ must not store versions at the moment, because their names may be about to change.
 * That lasts until NEWCOMER_PINS_FILE is removed, but not for long after joining. */
bool newcomer_pauses_files(struct cluster *c);

/* ---- loop's thread ---- */

/* To be called when the network has the configured addresses, before it runs. */
int newcomer_start(struct cluster *c);

/* ---- private to cluster/; loop's thread ---- */

int newcomer_steps_new(struct cluster *c);
void newcomer_steps_tick(struct cluster *c);
void newcomer_steps_abort(struct cluster *c);
void newcomer_steps_free(struct cluster *c);
void newcomer_note_connected(struct cluster *c);
