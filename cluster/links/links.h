/*
 * Watches the two connections to each member: the one between the peers, and the one between their
 * Kubo nodes. A member names its Kubo node in its ping (periodic heartbeat) and in its ID document
 * (description of itself). This peer makes its own Kubo dial that node as soon as the node is
 * known, and again whenever the connection is lost or delivers no content. The pings of this peer
 * report the missing connections (link_report.h). See "Kubo connections" in docs/dev/pinning.md.
 *
 * All functions run on the loop's thread. The cluster owns the module's state.
 */
#pragma once

#include <jansson.h>

#include "types/metric.h"
#include "types/rpc_types.h"

struct cluster;

/* Allocates cluster.links, the state of the connections to the members. Returns 0 or -ENOMEM. */
int links_new(struct cluster *cluster);

/* Checks the connections, starts the dials that are due, and publishes a ping early if the missing
 * connections have changed. Called each second. */
void links_tick(struct cluster *cluster);

/* Renews the connections of the peer and of its Kubo if the machine has changed its network, or has
 * slept. Called each second, before links_tick. */
void links_check_network(struct cluster *cluster);

/* Frees cluster.links, which may be NULL. */
void links_free(struct cluster *cluster);

/* Learns the Kubo node of a trusted or connected peer from its @ping, and dials the node if
 * necessary. Also records the ping as a sign of life. If a peer keeps sending pings but stays
 * unconnected, its port is assumed to be closed. */
void links_note_ping(struct cluster *cluster, const struct metric *ping);

/* Learns the Kubo node of a peer from its ID document @id, and dials the node if necessary. */
void links_note_id(struct cluster *cluster, const struct rpc_id *id);

/* Returns whether this peer's Kubo is connected to the Kubo of @peer. */
bool links_is_kubo_connected(const struct cluster *cluster, const struct peerid *peer);

/* Returns whether Kubo is not connected to the Kubo of a member because their tunnel is spare
 * (links_spare.h). Content that does not arrive may then still come from that member. */
bool links_has_spared_tunnel(const struct cluster *cluster);

/* Records that @peer says that it has a block for which this peer waits (links_stall.h). */
void links_note_offer(struct cluster *cluster, const struct peerid *peer);

/* Records that this peer's Kubo has become available or unavailable, and checks its connections
 * again. */
void links_note_kubo(struct cluster *cluster, bool is_up);

/* Adds the list of this peer's missing connections to @ping. The list is cut to fit the size limit
 * of a ping, so the other keys must be added first. Returns 0 or -ENOMEM. */
int links_add_to_ping(struct cluster *cluster, json_t *ping);
