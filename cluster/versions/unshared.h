/*
 * Tracks unshared versions of the folders in files/. A version that this peer has stored is
 * unshared if it should have several copies, but no other member has fetched it yet. For example,
 * the files that a laptop stores while it is offline exist only on the laptop.
 *
 * Each such version has a note in the store (NOTE_UNSHARED), so a restart forgets none. The module
 * deletes the note in any of these cases:
 *   - Another member reports that it has pinned the version.
 *   - The version is replaced or removed.
 *   - No member is left that could store a copy. For example, all other members have left the
 *     cluster, or fetch content only on demand (seen_holders in members/seen.h).
 *
 * Private to cluster/. All functions run on the loop's thread. The cluster owns the module's state.
 */
#pragma once

#include "types/cid.h"

struct cluster;

/* Allocates cluster.unshared, the state of this module. Returns 0 or -ENOMEM. */
int unshared_new(struct cluster *cluster);

/* Frees cluster.unshared, which may be NULL. */
void unshared_free(struct cluster *cluster);

/* For each unshared version, asks the other allocated peers whether they have pinned it, and
 * deletes the obsolete notes. A version that was made while no other member was up is allocated
 * only to this peer. The function allocates further peers to it once they are up. Called each
 * second. */
void unshared_tick(struct cluster *cluster);

/* Records the version @cid, which this peer has just stored, as unshared, if both this peer and
 * other members are to hold it. */
void unshared_note(struct cluster *cluster, const struct cid *cid);
