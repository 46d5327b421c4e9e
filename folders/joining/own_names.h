/*
 * A newcomer is a peer that joins the cluster of other peers (newcomer_steps.h); here it is this
 * peer. Its "own pins" are the pins that it had before joining. This module resolves the conflicts
 * between the own pins and the cluster's pins, before the members learn of the own pins.
 *
 * Invariants:
 *   - If both sides have pinned a CID, the cluster's pin wins, and keeps its name and its number of
 *     copies. There is one exception: the newcomer's pin wins if it is the current version of a
 *     folder and the cluster's pin is an earlier (replaced or removed) version.
 *   - If the cluster already uses the name of a newcomer's folder, the newcomer renames its folder
 *     to an unused name. The folder's earlier versions, and its edits that are not stored yet, move
 *     with it.
 *   - The module saves all new names on disk before it uses any of them. So after a crash, it can
 *     repeat the renaming with the same names.
 *
 * Private to folders/. The functions run on the loop's thread unless stated otherwise. The caller
 * owns the struct own_names.
 * Source: "Folders of a newcomer" in docs/dev/merging.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"
#include "util/err.h"

struct folders;
struct own_names;

/*
 * Creates the module's state in *ret, without any renames. Returns 0 or -ENOMEM.
 *
 * The module later calls @save with @folders to persist the state. @save may return 0 only after it
 * has put the output of own_names_write on disk.
 */
int own_names_new(struct folders *folders, int (*save)(const struct folders *folders),
		  struct own_names **ret);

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
bool own_names_record_limits(struct own_names *names);

/*
 * Takes the next step of resolving the conflicts. Call it only after the pins of the cluster have
 * arrived, and while newcomer_pauses_files keeps this peer from storing edits in files/ as new
 * versions. Returns:
 * - 0 when all steps are done.
 * - -EINPROGRESS if the caller has to call it again.
 * - Another negative errno on failure, after which the caller may try again.
 */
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
