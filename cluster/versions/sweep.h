/*
 * Applies the rules of retention.h to the earlier versions as time passes. A pass reads these
 * versions, and then sets pending expiries, extends the versions that are still needed, and evicts
 * versions if Kubo is short of space.
 *
 * Private to cluster/. All functions run on the loop's thread. The cluster owns the module's state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct cluster;

/* Allocates cluster.sweep, and installs retention_is_overdue as the guard of expiry.h. Returns 0 or
 * -ENOMEM. */
int sweep_new(struct cluster *cluster);

/* Frees cluster.sweep, which may be NULL. */
void sweep_free(struct cluster *cluster);

/* Starts a pass over the earlier versions on the thread pool, if one is due. Called each second. */
void sweep_tick(struct cluster *cluster);

/* Makes a running scan of the pinset end early. Called at shutdown. */
void sweep_abort(struct cluster *cluster);

/* Records that the pin @serial was changed or @removed, for the next pass and for splits.h. */
void sweep_note_pin(struct cluster *cluster, uint64_t serial, bool removed);

/* Counts a version that this peer has stored. If Kubo is short of space, the next pass evicts one
 * earlier version for each new one. */
void sweep_note_new_version(struct cluster *cluster);

/* Returns the value for history.awaited_move (store/history.h): the latest Unix time at which
 * content was moved into a folder that this peer has yet to fetch. Returns 0 if there is no such
 * folder, or INT64_MAX while the result of the last pass is outdated. */
int64_t sweep_awaited_move(const struct cluster *cluster);
