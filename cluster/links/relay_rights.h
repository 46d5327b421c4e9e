/*
 * Decides who may use the relay of this peer and the tunnel to its Kubo. Both lead around
 * firewalls, so one rule serves both, in each direction. See "Choice of a relay" in
 * docs/dev/network.md.
 *
 * The module has no state. It runs on the loop's thread after cluster_start, but any thread may
 * call relay_is_enabled.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"

struct cluster;

/* Returns whether this peer offers and uses circuits and tunnels at all. That needs the setting
 * fuse.relay, and cluster_excludes_strangers. The result never changes. */
bool relay_is_enabled(const struct cluster *cluster);

/* Returns whether @peer may use the relay and the tunnel of this peer, and the other way round. If
 * relay_is_enabled, the trusted peers of crdt mode and the peerset of raft mode may. A
 * decommissioned member is among them, because it has copies to hand over. */
bool relay_admits(const struct cluster *cluster, const struct peerid *peer);

/*
 * Returns whether @peer may take part in a circuit. @via is the relay between this peer and @peer,
 * or NULL. Both must pass relay_admits. Raft mode has two exceptions, because the peerset itself
 * travels over circuits:
 * - The other side of a join counts too (consensus_ops.joins_with).
 * - An end relies on the relay's check of the other end. The leader does not know a peer that wants
 *   to join, and a member that was offline may not know the leader.
 */
bool relay_admits_circuit(const struct cluster *cluster, const struct peerid *peer,
			  const struct peerid *via);
