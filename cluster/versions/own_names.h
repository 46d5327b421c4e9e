/*
 * Resolves the conflicts between a newcomer's own pins and those of the cluster that it joins,
 * before the members learn of the own pins (newcomer_steps.h). The newcomer is this peer, and its
 * own pins are those that it had before joining.
 *
 * Invariants:
 *   - If both sides have pinned a CID, the cluster's pin wins, and keeps its name and its number of
 *     copies. There is one exception: the newcomer's pin wins if it is the current version of a
 *     folder and the cluster's pin is an earlier (replaced or removed) version.
 *   - If the cluster already uses the name of a newcomer's folder, that folder gets a free name.
 *     Its earlier versions, and its edits that are not stored yet, move with it. The new names are
 *     on disk before any of them is used, so the steps can be repeated after a crash.
 *
 * Private to cluster/. The functions run on the loop's thread unless stated otherwise. The caller
 * owns the struct own_names.
 * Source: "Folders of a newcomer" in docs/merging.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct own_names;

/* Creates the state, without any renames. The module calls @save with @cluster to persist the
 * state. That callback must put the output of own_names_write on disk before it returns 0. Returns
 * 0 or -ENOMEM. */
int own_names_new(struct cluster *cluster, int (*save)(void *cluster), struct own_names **ret);

/* Frees @names, which may be NULL. */
void own_names_free(struct own_names *names);

/* Adds the state to the JSON object @doc: the renames, and the record of which pins are this peer's
 * own. Returns 0 or -ENOMEM. */
int own_names_write(struct own_names *names, json_t *doc);

/* Restores the state that own_names_write has added to @doc. Invalid entries are skipped. Returns 0
 * or -ENOMEM. */
int own_names_read(struct own_names *names, const json_t *doc);

/* Records that all pins stored so far are this peer's own, so that they can be told from the
 * cluster's pins that arrive later. Returns false if that was recorded before, or if the store
 * cannot be read. */
bool own_names_mark(struct own_names *names);

/* Takes the next step of resolving the conflicts. The pins of the cluster must have arrived, and
 * files/ must not be storing versions (newcomer_pauses_files). Returns 0 when all steps are done,
 * -EINPROGRESS if it has to be called again, or another negative errno, after which it may be
 * retried. */
int own_names_fit(struct own_names *names, struct err *e);

/* ---- any thread ---- */

/* Returns whether any folder has been assigned a new name. */
bool own_names_have_begun(struct own_names *names);

/* Appends a line for each renamed folder, with its old and its new name. Returns 0 or a negative
 * errno. */
int own_names_report(struct own_names *names, struct buf *out);

/* Prepares @pin, one of the own pins, for its import into the cluster. The own pins are imported
 * from a dump if the old or the new cluster uses raft. If the cluster has another folder with the
 * name of @pin, the pin is given a free name. Returns 1 if the pin is to be added, 0 if the cluster
 * has its CID already, or a negative errno. */
int own_names_fit_pin(struct own_names *names, struct pin *pin);
