/*
 * Applies the numbers of copies that users write to status/copies.
 *
 * The number for a folder is stored in the replication factors of its pin, and later versions
 * inherit the factors. Changing the pin once is not enough in two cases:
 *   - The folder has no pin yet.
 *   - Another member stores a version with the former factors at the same time. That version, or a
 *     merge that includes it, can undo the change.
 * So this peer remembers each written line, called a command, for a while. Each version records
 * when a user last set its number of copies; version_info_copies_time returns that time. If the
 * folder's current version has a time that is earlier than the command, this peer applies the
 * command again.
 *
 * The default for new folders is the latest one that was set on any member. Members send the
 * default to each other in their periodic pings.
 *
 * struct folders owns the commands and the default. The module saves both in the file `copies` in
 * the data folder.
 */
#pragma once

#include <jansson.h>

#include "cluster/context/request.h"
#include "folders/copies/copies_line.h"
#include "types/metric.h"

struct folders;

/* ---- any thread ---- */

/* Returns a new request that applies all of the @n lines or none, or NULL if out of memory. The
 * request fails with -ENOENT if a name does not exist in files/, and with -ENOSPC if too few
 * members can hold a folder. */
struct cluster_request *folder_copies_change_new(struct folders *folders,
						 const struct copies_line *lines, size_t n);

/* Returns the number of copies for new folders, or 0 if the configured replication factors
 * apply. */
int32_t folder_copies_default(struct folders *folders);

/* ---- private to folders/ ---- */

/*
 * Sets the replication factors of @item, the first pin of a new folder, and allocates peers to the
 * pin. Uses the number of copies that a user has set for the folder's name, or else the default for
 * new folders. If neither is set, the function does nothing.
 *
 * Call it from the callback that adds the items to @rq (change_plan.fill in cluster/pins/change.h).
 * Returns 0, -ENOSPC if no peer can hold a copy, or -ENOMEM.
 */
int folder_copies_apply(struct folders *folders, struct cluster_request *rq,
			struct cluster_item *item, struct err *e);

/* ---- private to folders/; loop's thread ---- */

/* Allocates folders.folder_copies, and loads the saved commands and the default. Returns 0 or
 * -ENOMEM. */
int folder_copies_new(struct folders *folders);

/*
 * Compares each remembered command with the current version of its folder. Called each second.
 *   - If the version's number of copies was set before the command, applies the command again.
 *   - If the number was set after the command, forgets the command.
 * Also forgets a command that is too old, or whose folder was removed.
 */
void folder_copies_tick(struct folders *folders);

/* Frees folders.folder_copies, which may be NULL. */
void folder_copies_free(struct folders *folders);

/* Adds the default number of copies to @ping, if one is set for the cluster. Returns 0 or
 * -ENOMEM. */
int folder_copies_add_to_ping(struct folders *folders, json_t *ping);

/* Adopts the default number of copies from a trusted member's @ping, if that default was set later
 * than the default that this peer has. */
void folder_copies_note_ping(struct folders *folders, const struct metric *ping);
