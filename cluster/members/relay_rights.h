/*
 * Decides who may use the relay of this peer and the tunnel to its Kubo. Both lead around
 * firewalls, so one rule serves both, in each direction. See "Choice of a relay" in
 * docs/dev/network.md.
 *
 * The module has no state. It runs on the loop's thread after cluster_start, but any thread may
 * call relay_is_safe and relay_is_enabled.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"

struct cluster;

/* Returns whether a secret or a list of trusted peers keeps strangers from becoming members. */
bool relay_is_safe(const struct cluster *cluster);

/* Returns whether this peer offers and uses circuits and tunnels at all. That needs the setting
 * fuse.relay, and relay_is_safe. The result never changes. */
bool relay_is_enabled(const struct cluster *cluster);

/* Returns whether @peer may use the relay and the tunnel of this peer, and the other way round. If
 * relay_is_enabled, these peers may:
 * - in crdt mode, the trusted peers;
 * - in raft mode, the peerset, and the other side of a request to join (consensus_ops.joins_with).
 * A decommissioned member is among them, because it has copies to hand over. */
bool relay_admits(const struct cluster *cluster, const struct peerid *peer);

/* Returns whether this peer accepts a circuit to @peer through @relay. In raft mode, it relies on
 * the relay's check of @peer: the leader does not know a peer that wants to join, and a member that
 * was offline may not know the leader. */
bool relay_admits_through(const struct cluster *cluster, const struct peerid *peer,
			  const struct peerid *relay);
