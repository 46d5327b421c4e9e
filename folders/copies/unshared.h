/*
 * Tracks unshared versions of the folders in files/. A version is unshared if this peer has made
 * it, and it should have several copies, but no other member has fetched it yet. For example, files
 * that a user writes to files/ on an offline laptop exist only on the laptop.
 *
 * Each such version has a note in the store (NOTE_UNSHARED), so a restart forgets none. The module
 * deletes the note in any of these cases:
 *   - Another member reports that it has pinned the version.
 *   - The version is replaced or removed.
 *   - No other member is left that could store a copy, so seen_holders (members/seen.h) returns 0.
 *     For example, all other members have left the cluster, or fetch content only on demand.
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

/*
 * Asks the other peers to which an unshared version is allocated whether they have pinned it, and
 * deletes notes in the cases listed above. Called each second.
 *
 * A version that was made while no other member was up is allocated only to this peer. When other
 * members are up, the function allocates the version to further peers.
 */
void unshared_tick(struct cluster *cluster);

/* Records the version @cid, which this peer has just stored, as unshared, if both this peer and
 * other members are to hold it. */
void unshared_note(struct cluster *cluster, const struct cid *cid);
