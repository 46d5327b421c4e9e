/*
 * Serves circuits (net/relay/relay.h) to the peers that relay_rights.h admits, and asks for a
 * circuit to each live member that has no connection. relay_search.h has the schedule.
 *
 * All functions run on the loop's thread. The state is a part of cluster.links.
 */
#pragma once

struct cluster;

/* Begins to serve circuits on cluster.host, if relay_is_enabled. Returns 0 or -errno. */
int links_relay_start(struct cluster *cluster);

/* Closes the circuits of former members, and starts the circuits that are due. Call it each second.
 */
void links_relay_tick(struct cluster *cluster);
