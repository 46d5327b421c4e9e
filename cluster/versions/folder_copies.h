/*
 * Applies the numbers of copies that users write to status/copies.
 *
 * The number for a folder is stored in the replication factors of its pin, and later versions
 * inherit the factors. Changing the pin once is not enough in two cases:
 *   - The folder has no pin yet.
 *   - Another member stores a version with the former factors at the same time. That version, or a
 *     merge that includes it, can undo the change.
 * So this peer remembers each written line, called a command, for a while. Each version records
 * when its number of copies was set (version_info_copies_time). If that time in the current version
 * is before the command, the command is applied again.
 *
 * The default for new folders is the latest one that was set on any member. Members send the
 * default to each other in their periodic pings. The cluster owns the commands and the default,
 * which are saved in the file `copies` in the data folder.
 */
#pragma once

#include <jansson.h>

#include "cluster/context/request.h"
#include "cluster/versions/copies_line.h"
#include "types/metric.h"

/* ---- any thread ---- */

/* Returns a new request that applies all of the @n lines or none, or NULL if out of memory. The
 * request fails with -ENOENT if a name does not exist in files/, and with -ENOSPC if too few
 * members can hold a folder. */
struct cluster_request *folder_copies_change_new(const struct copies_line *lines, size_t n);

/* Returns the number of copies for new folders, or 0 if the configured replication factors
 * apply. */
int32_t folder_copies_default(struct cluster *cluster);

/* ---- private to cluster/ ---- */

/* Sets the replication factors of @item, the first pin of a new folder, and allocates peers to it.
 * Uses the number of copies that was set for its name, or else the default for new folders, if any.
 * Call it from the callback that adds the items to @rq (change_plan.fill in pins/change.h). Returns
 * 0, -ENOSPC if no peer can hold a copy, or -ENOMEM. */
int folder_copies_apply(struct cluster_request *rq, struct cluster_item *item, struct err *e);

/* ---- private to cluster/; loop's thread ---- */

/* Allocates cluster.folder_copies, and loads the saved commands and the default. Returns 0 or
 * -ENOMEM. */
int folder_copies_new(struct cluster *cluster);

/* Applies a remembered command again if the folder's current version has an older setting. Forgets
 * a command when it is too old, when the folder has a newer setting, or when the folder was
 * removed. Called each second. */
void folder_copies_tick(struct cluster *cluster);

/* Frees cluster.folder_copies, which may be NULL. */
void folder_copies_free(struct cluster *cluster);

/* Adds the default number of copies to @ping, if one is set for the cluster. Returns 0 or
 * -ENOMEM. */
int folder_copies_add_to_ping(struct cluster *cluster, json_t *ping);

/* Adopts the default number of copies in a trusted member's @ping, if it is newer than the known
 * one. */
void folder_copies_note_ping(struct cluster *cluster, const struct metric *ping);
