/*
 * Says which members are to hold a copy of a pin. Two kinds of member normally hold none:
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
 * A choice (choices.h) overrides fuse.on_demand for the pins of one name, in either direction.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"
#include "types/versions/choice_set.h"

struct buf;
struct cluster;
struct pin;

/* Returns whether @member has fuse.on_demand. @member may be this peer, or a member that is
 * down. */
bool cluster_is_on_demand(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member fetches content only on demand, or was taken out of service. */
bool cluster_holds_no_copies(const struct cluster *cluster, const struct peerid *member);

/* Returns the standing of @member. A scan of many pins asks once, and then uses choice_holds. */
enum standing cluster_standing(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member declines every pin: it holds no copies, and no `yes` overrides that. */
bool cluster_declines_all(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member fetches the content of @pin only on demand: its choice is `no`, or it has
 * fuse.on_demand and its choice is not `yes`. */
bool cluster_is_on_demand_for(const struct cluster *cluster, const struct pin *pin,
			      const struct peerid *member);

/* Returns whether @member fetches the content of @pin only on demand, or was taken out of service.
 * It is then to get no allocation of @pin, and to give away the one that it has. */
bool cluster_declines(const struct cluster *cluster, const struct pin *pin,
		      const struct peerid *member);

/* Returns whether @member should hold a copy of @pin, whether or not it has the content yet.
 * choice_holds has the rule. The caller must not hold the lock of the monitor. */
bool cluster_is_holder(const struct cluster *cluster, const struct pin *pin,
		       const struct peerid *member);

/* Counts and lists the other members like seen_members, but omits each member that declines @pin,
 * such as a member that fetches content only on demand. With a @pin of NULL, it omits each member
 * that declines every pin. */
size_t cluster_list_holders(struct cluster *cluster, const struct pin *pin, struct buf *up,
			    struct buf *down);
