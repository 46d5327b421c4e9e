/*
 * Selects the one member that is responsible for a task on a pin, such as removing it when it
 * expires, or reallocating it when copies are missing. The responsible member is the trusted member
 * whose peer ID is closest to the CID, measured by the XOR of their BLAKE2b-256 hashes. So all
 * members agree without exchanging a message.
 *
 * Some members, such as those in follower mode, never do these tasks, and the other members cannot
 * detect this. So a task that is still open after two state_sync_intervals passes to the next
 * closest member, and so on.
 *
 * The module has no state. Any thread may call it.
 * Source: "Responsible peer" in docs/pinning.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/cid.h"
#include "types/peerid.h"

struct candidates_view;
struct cluster;

/* Returns whether it is this peer's turn at @now_s to do a task on the pin @cid that has been due
 * since @due_s. @view lists the members; with @only_pinfs, those that run ipfs-cluster-service are
 * ignored. */
bool responsible_is_self(struct cluster *cluster, const struct candidates_view *view,
			 bool only_pinfs, const struct cid *cid, int64_t due_s, int64_t now_s);

/* Returns how many trusted members in @view are closer to @cid than this peer, and so have their
 * turn first. With @only_pinfs, members that run ipfs-cluster-service are ignored. */
unsigned responsible_rank(struct cluster *cluster, const struct candidates_view *view,
			  bool only_pinfs, const struct cid *cid);
