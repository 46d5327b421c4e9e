/*
 * Members that hold no copies: those with fuse.on_demand, and those that were written to
 * peers/remove. Part of cluster/cluster.h. Any thread.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"

struct cluster;

/* @member may be this peer, or a member that is down. */
bool cluster_holds_no_copies(const struct cluster *c, const struct peerid *member);
