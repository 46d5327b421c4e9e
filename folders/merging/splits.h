/*
 * Finds splits: the folders of files/ that have several current versions, for example after two
 * peers have edited a folder at once. If one version has all edits of another, the module turns the
 * other one into an earlier version. Otherwise the versions have to be merged, and the module
 * decides when this peer does that. Code outside cluster/ gets the results through versions.h; for
 * example, versions_take_merge returns the versions that are to be merged now.
 *
 * Private to cluster/. The functions run on the loop's thread unless stated otherwise. The cluster
 * owns the module's state.
 * Source: docs/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct buf;
struct cluster;

/* Allocates cluster.splits, the state of this module. Returns 0 or -ENOMEM. */
int splits_new(struct cluster *cluster);

/* Frees cluster.splits, which may be NULL. */
void splits_free(struct cluster *cluster);

/* Starts a new search for splits on the thread pool, if one is due. Called each second. */
void splits_tick(struct cluster *cluster);

/* Schedules a rebuild of the index of current versions (present.h). Call it after scanning the
 * whole pinset. A serial is the number that the store gives to a pin. @serials holds the serial
 * (uint64_t) of each pin that is a current or earlier version of a name in files/. Returns 0 or
 * -ENOMEM. After -ENOMEM, the caller has to repeat the scan. */
int splits_restart(struct cluster *cluster, const struct buf *serials);

/* Records that the pin @serial was changed or removed. Pass false for @may_be_version if the pin
 * was removed, or certainly has no version metadata. Returns 0, or -ENOMEM, after which the caller
 * has to scan the pinset and call splits_restart. */
int splits_note_pin(struct cluster *cluster, uint64_t serial, bool may_be_version);

/* Appends a line for health/problems for each name whose versions remain unmerged. Returns 0 or a
 * negative errno. Any thread may call it. */
int splits_problems(struct cluster *cluster, struct buf *out);
