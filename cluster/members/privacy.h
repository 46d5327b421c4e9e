/*
 * Knows whether the Kubo nodes of the cluster are in a private network, takes the mode of the
 * members when this peer joins them, and reports members whose Kubo has another key. It writes the
 * mode and the key to the configuration folder; packages/pinfs-kubo applies both to Kubo's
 * repository. Part of cluster/cluster.h. Any thread unless stated otherwise.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

/* This file of the configuration folder has the word "private" or "open". */
#define PRIVACY_FILE "kubo-network"

/* Whether the cluster is private, so that the Kubo of a new member needs the key. */
bool privacy_is_private(struct cluster *c);
/* Whether the Kubo of @member is known to have another key than that of this peer. */
bool privacy_separates(struct cluster *c, const struct peerid *member);
/* Whether the running Kubo is known to have a key, so that it reaches no node outside. */
bool privacy_has_key(struct cluster *c);
/* Appends the lines for health/problems. */
int privacy_problems(struct cluster *c, struct buf *out);

/* The functions below run on the loop's thread. */
int privacy_new(struct cluster *c);
void privacy_tick(struct cluster *c); /* It is called each second. */
void privacy_free(struct cluster *c);
int privacy_add_to_ping(struct cluster *c, json_t *ping);
