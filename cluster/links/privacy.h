/*
 * Tracks the mode of the cluster's Kubo nodes. The mode is private if the nodes share a swarm key,
 * a secret that excludes all other IPFS nodes. Otherwise the mode is open.
 *
 * When this peer joins a cluster, the module adopts the members' mode, unless that would publish
 * its files (exposure.h). It also reports members whose Kubo uses a different key. The module
 * writes the mode and the key to the configuration folder; packages/pinfs-kubo applies both to
 * Kubo's repository.
 *
 * Any thread may call these functions, unless stated otherwise. The cluster owns the module's
 * state.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/peerid.h"
#include "types/problem.h"
#include "util/buf.h"

struct cluster;

/* Returns whether the cluster is private, so that the Kubo of a new member needs the swarm key. */
bool privacy_is_private(struct cluster *cluster);

/* Returns whether the Kubo of @member is known to have a different swarm key than this peer's
 * Kubo. */
bool privacy_separates(struct cluster *cluster, const struct peerid *member);

/* Returns whether the running Kubo is known to have a swarm key. A Kubo with such a key cannot
 * reach public IPFS nodes. */
bool privacy_has_key(struct cluster *cluster);

/* Reports Kubos that a swarm key keeps apart, and pins that wait because the cluster is private. */
void privacy_problems(struct cluster *cluster, struct problems *problems);

/* ---- loop's thread ---- */

/* Allocates cluster.privacy, and reads the stored mode. Returns 0 or -ENOMEM. */
int privacy_new(struct cluster *cluster);

/* Compares Kubo's swarm key with those in the members' pings, and decides and stores the mode. If
 * the mode or the key has changed, tells the members in a new ping. Called each second. */
void privacy_tick(struct cluster *cluster);

/* Frees cluster.privacy, which may be NULL. */
void privacy_free(struct cluster *cluster);

/* Adds this peer's mode and the fingerprint of its swarm key to @ping. Returns 0 or -ENOMEM. */
int privacy_add_to_ping(struct cluster *cluster, json_t *ping);
