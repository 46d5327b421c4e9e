/*
 * Members that hold no copies: those with fuse.on_demand, and those that were written to
 * peers/remove. Both have a mark (marks.h), so that the others know it also while they are down.
 *
 * Such a member is no candidate for allocations, and gives its present ones away
 * (replicas/repin.c). A pin for all peers is not for it: its tracker treats the pin like one that
 * is allocated to others, so it keeps a copy that it has until the holders have theirs
 * (replicas/handover.c).
 *
 * Part of cluster/cluster.h. Any thread unless stated otherwise.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct pin;
struct store_txn;

/* @member may be this peer, or a member that is down. */
bool cluster_is_on_demand(const struct cluster *c, const struct peerid *member);
bool cluster_holds_no_copies(const struct cluster *c, const struct peerid *member);
/* Whether @member is to hold a copy of @pin. */
bool cluster_is_holder(const struct cluster *c, const struct pin *pin, const struct peerid *member);

/* This peer holds no copies, has stored the version @pin for all peers, and reaches no holder. The
 * function lets Kubo keep the version. 1: Kubo has pinned all of it; 0: ask again; -EIO: Kubo lacks
 * parts of it. */
int no_copies_keep(struct cluster *c, const struct store_txn *t, uint64_t serial,
		   const struct pin *pin, struct err *e);
/* Appends a line for health/problems if there are pins, but no member that holds copies. */
int no_copies_problems(struct cluster *c, struct buf *out);

/* Tells the other members and the tracker whether this peer holds copies. Loop's thread; it is
 * called when the peer joins, and each second. */
void no_copies_tick(struct cluster *c);
