/*
 * Decides whether this peer is a newcomer, a peer that joins the cluster of other peers
 * (cluster/members/newcomer.h), and takes the steps of joining:
 *   1. Fetch the pins of the cluster.
 *   2. Resolve the conflicts of these pins with the newcomer's pins, and with the newcomer's edits
 *      in files/ that are not stored yet (own_names.h).
 *   3. Only then announce the newcomer's changes of the pinset. The members thus learn of the
 *      newcomer's pins only after the conflicts are resolved.
 *
 * struct folders owns the module's state, which is saved in the file `membership` in the data
 * folder.
 * Source: "Who joins whom" in docs/dev/crdt.md.
 */
#pragma once

#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"

struct folders;

/* ---- any thread ---- */

/* Appends a line for each folder that was renamed when this peer joined the cluster. Returns 0 or a
 * negative errno. */
int newcomer_renamed(struct folders *folders, struct buf *out);

/*
 * Prepares @pin for its import into the cluster that this peer has just joined. An import is needed
 * if the old or the new cluster uses raft. The peer then dumps its pins to NEWCOMER_PINS_FILE
 * before joining, and imports them afterwards.
 *
 * If the cluster has another folder with the name of @pin, the pin gets a free name, which
 * newcomer_renamed reports. Reads the disk. Returns 1 if the pin is to be added, 0 if the cluster
 * has its CID already, or a negative errno.
 */
int newcomer_fit_pin(struct folders *folders, struct pin *pin);

/* Returns true while this peer must not store edits in files/ as new versions, because joining may
 * be about to rename the edited folders. If this peer imports its former pins after joining, the
 * pause lasts until the import is finished, or until a timeout. */
bool newcomer_pauses_files(struct folders *folders);

/* ---- loop's thread ---- */

/* Loads the saved state, and decides whether this peer is alone (it has never met a member), is
 * joining a cluster, or is a member. Call it after the configured peer addresses were passed to the
 * network layer, and before that layer runs. Returns 0 or -errno. */
int newcomer_start(struct folders *folders);

/* ---- private to folders/; loop's thread ---- */

/* Allocates folders.newcomer_steps, the state of this module. Returns 0 or -ENOMEM. */
int newcomer_steps_new(struct folders *folders);

/* Once another peer is connected, decides which of the two joins the cluster of the other, and
 * takes the next step of joining. Called each second. */
void newcomer_steps_tick(struct folders *folders);

/* Stops taking steps, and closes the module's timer. Called at shutdown. */
void newcomer_steps_abort(struct folders *folders);

/* Frees folders.newcomer_steps, which may be NULL. */
void newcomer_steps_free(struct folders *folders);

/* Handles a new connection while this peer is alone or joining: records which pins this peer had
 * before the connection, and takes the next steps without waiting for the tick. */
void newcomer_note_connected(struct folders *folders);
