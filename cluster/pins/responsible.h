/*
 * Selects the one member that is responsible for a task on a pin, such as removing it when it
 * expires, or reallocating it when copies are missing. The responsible member is the trusted member
 * whose peer ID is closest to the CID, measured by the XOR of their BLAKE2b-256 hashes. So all
 * members agree without exchanging a message.
 *
 * Some members never do these tasks, such as those in follower mode, which cannot change the
 * pinset. The other members cannot detect this. So if a task is still not done after twice the time
 * in the setting state_sync_interval, the next closest member takes over. After the same time again
 * the third closest does, and so on.
 *
 * The module has no state. Any thread may call it.
 * Source: "Responsible peer" in docs/dev/pinning.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/cid.h"
#include "types/peerid.h"

struct candidates_view;
struct cluster;

/* Returns whether it is this peer's turn to do a task on the pin of @cid. The task has been due
 * since @due_s, and @now_s is the current time. @view lists the members. With @only_pinfs, members
 * that run ipfs-cluster-service are ignored. */
bool responsible_is_self(struct cluster *cluster, const struct candidates_view *view,
			 bool only_pinfs, const struct cid *cid, int64_t due_s, int64_t now_s);

/* Returns how many trusted members in @view are closer to @cid than this peer, and so have their
 * turn first. With @only_pinfs, members that run ipfs-cluster-service are ignored. */
unsigned responsible_position(struct cluster *cluster, const struct candidates_view *view,
			      bool only_pinfs, const struct cid *cid);
