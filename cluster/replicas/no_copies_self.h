/*
 * The behaviour of this peer while it holds no copies of pinned content (members/no_copies.h). A
 * peer holds no copies if it fetches content only on demand (fuse.on_demand), or was taken out of
 * service through peers/remove. Any thread may call these functions, except no_copies_tick.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct pin;
struct store_txn;

/* Makes the local Kubo pin the content of @pin, although this peer normally holds no copies.
 * @serial is the pin's number in the store.
 *
 * Each saved state (version) of files/ is a pin, and may ask for a copy on every peer. Call this
 * function for such a version if it was written on this peer, and no peer that holds copies is
 * reachable. The local Kubo may then have the only copy of the new content. Returns:
 * - 1 once Kubo has pinned all of the content.
 * - 0 if the caller must call again later.
 * - -EIO if Kubo lacks some of the content.
 * - Another -errno. */
int no_copies_keep(struct cluster *cluster, const struct store_txn *txn, uint64_t serial,
		   const struct pin *pin, struct err *e);

/* Returns whether this peer has been taken out of service. In crdt mode, the result is true if a
 * user has written this peer to peers/remove. In raft mode, the result is true if this peer belongs
 * to no cluster, because it has left its cluster or has not joined one yet. */
bool no_copies_is_out_of_service(const struct cluster *cluster);

/* Appends a line for health/problems if this peer leaves pins to other peers because the setting
 * fuse.on_demand is true, but knows no member that holds copies. Returns 0 or -errno. */
int no_copies_problems(struct cluster *cluster, struct buf *out);

/* Tells the other members and the tracker whether this peer holds copies. Call it on the loop
 * thread, in cluster_join and then every second. */
void no_copies_tick(struct cluster *cluster);
