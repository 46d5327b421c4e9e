/*
 * Identifies the members that are not supposed to hold copies of pinned content. There are two
 * kinds:
 * - members that fetch content only on demand (the setting fuse.on_demand);
 * - members that a user has taken out of service through peers/remove.
 *
 * Every peer stores which members these are (marks.h), so the answer is available even for a member
 * that is down.
 *
 * No new pins are allocated to such a member, and its existing pins are reallocated to other
 * members (replicas/repin.c). The member does not even store the pins that are replicated on all
 * peers: it treats those pins as if they were allocated to other peers.
 *
 * The member's Kubo may still have content that it pinned earlier. The member keeps such a copy
 * only until the peers that are now supposed to store the pin have pinned the content
 * (replicas/handover.c).
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"

struct cluster;
struct pin;

/* Returns whether @member has fuse.on_demand. @member may be this peer, or a member that is
 * down. */
bool cluster_is_on_demand(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member fetches content only on demand, or was taken out of service. */
bool cluster_holds_no_copies(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member should hold a copy of @pin, whether or not it has the content yet. */
bool cluster_is_holder(const struct cluster *cluster, const struct pin *pin,
		       const struct peerid *member);
