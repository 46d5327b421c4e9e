/*
 * Extracts the ID and addresses of this peer's Kubo from a copy of the tracker's cached
 * information, so that this peer can announce them to others. Any thread may call the functions.
 * Source: ipfs-cluster 1.1.6 cluster.go (sendPingMetric), ipfsconn.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "tracker/tracker.h"
#include "types/multiaddr.h"

/* Sets @ret to Kubo's peer ID, or to an empty ID if it is unknown. */
void kubo_self_peer(const struct tracker_kubo *kubo, struct peerid *ret);

/* Sets *ret to an array of Kubo's addresses, which the caller frees, and *ret_n to their number. If
 * there are more than @max, selects @max of them: public addresses first, then one address of each
 * IP, then a second one of each, and so on. @reachable_only omits addresses that other hosts cannot
 * reach. Returns 0 or -ENOMEM. */
int kubo_self_addresses(const struct tracker_kubo *kubo, bool reachable_only, size_t max,
			struct multiaddr **ret, size_t *ret_n);
