/*
 * What this peer does because it holds no copies (members/no_copies.h). Part of cluster/cluster.h.
 * Any thread unless stated otherwise.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct pin;
struct store_txn;

/* This peer holds no copies, has stored the version @pin for all peers, and reaches no holder. The
 * function lets Kubo keep the version. 1: Kubo has pinned all of it; 0: ask again; -EIO: Kubo lacks
 * parts of it. */
int no_copies_keep(struct cluster *c, const struct store_txn *t, uint64_t serial,
		   const struct pin *pin, struct err *e);
/* Whether this peer is no longer meant to take part. In crdt mode, it was written to peers/remove.
 * In raft mode, it belongs to no cluster, so that it does not count for a majority either. */
bool no_copies_is_out_of_service(const struct cluster *c);
/* Appends a line for health/problems if there are pins, but no member that holds copies. */
int no_copies_problems(struct cluster *c, struct buf *out);

/* Tells the other members and the tracker whether this peer holds copies. Loop's thread; it is
 * called when the peer joins, and each second. */
void no_copies_tick(struct cluster *c);
