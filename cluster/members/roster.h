/*
 * The peers that a user sees as the machines of the cluster, and their free space. The file
 * peers/list and the web page both show this list, so that they never disagree.
 *
 * Any thread may call these functions. They wait for no other peer.
 */
#pragma once

#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

/* Fills the empty buffer @out with a struct peerid for this peer, which comes first, for each peer
 * that is up or in the raft peerset, and for each member of seen.h. A peer that is connected to no
 * trusted peer also lists the peers that it tries to reach. Returns 0 or -ENOMEM. */
int roster_list(struct cluster *cluster, struct buf *out);

/* Returns the free bytes that @peer has published, or -1 if it has no valid metric "freespace". */
int64_t roster_free_bytes(const struct cluster *cluster, const struct peerid *peer);
