/*
 * Lets the choices of this peer (choices.h) follow renamed folders, by one rule: when a folder gets
 * a new name, that name inherits the choice of the folder's previous name, unless it has a choice
 * of its own. The previous name keeps its choice, which covers the earlier versions.
 *
 * The module remembers *namings*: that the folder with some founder
 * (types/versions/version_vector.h) got a name at some stamp. It begins with the present versions
 * of the names that have a choice. A version with a known founder and a new, later stamp of its
 * name is a rename. Each naming counts once, so a user can end the inherited choice. The namings
 * are saved in the data folder, since all versions with the previous name can expire while this
 * peer is off.
 *
 * Invariant: an inherited choice is durable before its naming is. After a crash, the tracker passes
 * all pins to renames_note again, which repeats the inheritance.
 *
 * The cluster owns the module's state. Source: "Renames" in docs/dev/pinning.md.
 */
#pragma once

#include "types/versions/choice_set.h"

struct cluster;

/* Looks at @pin, which must be in the pinset. Returns the choice that its name has inherited, but
 * that choices.h does not have yet, or else CHOICE_AUTO. Call it before asking choices.h whether
 * to fetch or release content. Any thread may call it. */
enum choice renames_note(const struct cluster *cluster, const struct pin *pin);

/* ---- loop's thread ---- */

/* Loads the namings. The choices must be loaded already. Returns 0 or -errno. */
int renames_new(struct cluster *cluster);

/* Stores the inherited choices, finds the folders of newly chosen names, and saves the namings.
 * Call it at each tick, and both before and after a user's change of the choices. */
void renames_tick(struct cluster *cluster);

/* Frees the state, which may be missing. */
void renames_free(struct cluster *cluster);
