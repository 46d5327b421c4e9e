/*
 * Watches the two connections to each member: that of the peers, and that of their Kubo nodes.
 * Connects Kubo to the node of a member as soon as a ping or an ID names it, and again when the
 * connection is lost. The pings of this peer say which connections are missing (link_report.h).
 * See "Kubo connections" in docs/pinning.md. Loop's thread.
 */
#pragma once

#include <jansson.h>

#include "types/metric.h"
#include "types/rpc_types.h"

struct cluster;

int links_new(struct cluster *c);
void links_tick(struct cluster *c); /* Call it each second. */
void links_free(struct cluster *c);

/* A peer that is trusted or connected has sent this ping, or this ID. */
void links_note_ping(struct cluster *c, const struct metric *ping);
void links_note_id(struct cluster *c, const struct rpc_id *id);
/* Tells whether Kubo is connected to the node of @peer. */
bool links_is_kubo_connected(const struct cluster *c, const struct peerid *peer);
/* The Kubo of this peer has become available or unavailable. */
void links_note_kubo(struct cluster *c, bool is_up);
/* Adds the report of this peer to its ping, which must have all other keys already. -ENOMEM. */
int links_add_to_ping(struct cluster *c, json_t *ping);
