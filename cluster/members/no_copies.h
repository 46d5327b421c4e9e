/*
 * Members that hold no copies: those with fuse.on_demand, and those that were written to
 * peers/remove. Both have a mark (marks.h), so that the others know it also while they are down.
 *
 * Such a member is no candidate for allocations, and gives its present ones away
 * (replicas/repin.c). A pin for all peers is not for it: its tracker treats the pin like one that
 * is allocated to others, so it keeps a copy that it has until the holders have theirs
 * (replicas/handover.c).
 *
 * Part of cluster/cluster.h. Any thread.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"

struct cluster;
struct pin;

/* @member may be this peer, or a member that is down. */
bool cluster_is_on_demand(const struct cluster *c, const struct peerid *member);
bool cluster_holds_no_copies(const struct cluster *c, const struct peerid *member);
/* Whether @member is to hold a copy of @pin. */
bool cluster_is_holder(const struct cluster *c, const struct pin *pin, const struct peerid *member);
