/*
 * Selects the one member that does for a pin what only one has to do: removing it when it expires,
 * reallocating it when copies are missing. That is the trusted member whose peer ID is closest to
 * the CID (BLAKE2b-256, XOR), so that all members agree without exchanging a message. Some members
 * do none of this work, which the others cannot know: followers, for instance. What is not done
 * after two state_sync_interval is therefore left to the next closest member, and so on. Source:
 * "Responsible peer" in docs/pinning.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/cid.h"
#include "types/peerid.h"

struct candidates_view;
struct cluster;

/* Whether this peer, among the members in @v, has to do for the pin what was due at @due_s. With
 * @only_pinfs, Go peers do not count. Any thread. */
bool responsible_is_self(struct cluster *c, const struct candidates_view *v, bool only_pinfs,
			 const struct cid *cid, int64_t due_s, int64_t now_s);
/* The number of members that are responsible before this peer. Any thread. */
unsigned responsible_rank(struct cluster *c, const struct candidates_view *v, bool only_pinfs,
			  const struct cid *cid);
