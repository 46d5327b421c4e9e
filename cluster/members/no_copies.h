/*
 * Identifies the members that hold no copies of pinned content: those that fetch it only when it is
 * read (the setting fuse.on_demand), and those that a user has taken out of service by writing them
 * to peers/remove. All members store both facts (marks.h), so they are known even while the member
 * is down.
 *
 * Such a member gets no new allocations, and gives its present ones away (replicas/repin.c). It is
 * also exempt from pins that are replicated on all peers. Its tracker treats such a pin as
 * allocated to others: it keeps an existing copy only until the holders have theirs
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

/* Returns whether @member has fuse.on_demand, or was written to peers/remove. */
bool cluster_holds_no_copies(const struct cluster *cluster, const struct peerid *member);

/* Returns whether @member should hold a copy of @pin, whether or not it has the content yet. */
bool cluster_is_holder(const struct cluster *cluster, const struct pin *pin,
		       const struct peerid *member);
