/*
 * Versions that this peer has stored for several members, and that no other member has yet. A
 * laptop that is offline is a holder of its own version, but the files are only on the laptop.
 *
 * Each such version has a note in the store (NOTE_UNSHARED), so a restart forgets none. The note
 * ends when another member reports the version as pinned, when that is not the present version any
 * more, or when there are no other members that hold copies (members/seen.h). Private to cluster/.
 * Loop's thread.
 */
#pragma once

#include "types/cid.h"

struct cluster;

int unshared_new(struct cluster *c);
void unshared_free(struct cluster *c);
void unshared_tick(struct cluster *c); /* each second */
/* This peer has just stored the version @cid. */
void unshared_note(struct cluster *c, const struct cid *cid);
