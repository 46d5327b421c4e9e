/*
 * The peer's network: host, gossip and the crdt topic; which peers to connect to; and the file
 * that stores their addresses. Loop's thread. Source: ipfs-cluster
 * 1.1.6 cmdutils, pstoremgr; "Dialling" in docs/network.md.
 */
#pragma once

#include <uv.h>

#include "consensus/consensus.h"
#include "daemon/config.h"
#include "net/gossip/pubsub.h"
#include "net/host/host.h"

struct network;

struct network_options {
	uv_loop_t *loop;
	const struct config *config;
	struct consensus *engine; /* the configured consensus engine */
	struct cluster *cluster;  /* gets its network by cluster_join */
};

/* Whether the configuration or the peerstore names another trusted peer. */
bool network_knows_others(const struct config *c);

/* Listens, subscribes to the topics and serves calls, but connects to no peer yet. */
int network_new(const struct network_options *opt, struct network **ret, struct err *e);
/* Connects to all known peers, and stays connected. Call it when all protocols are registered. */
void network_start(struct network *n);
/* To be called every few seconds until the peer stops: writes the peerstore if it has changed. */
void network_tick(struct network *n);
/* Stops delivering messages to the consensus engine, which is about to close. */
void network_quiesce(struct network *n);
/* Writes the peerstore, closes everything, then calls @closed. Call it after cluster_close. */
void network_close(struct network *n, void (*closed)(void *arg), void *arg);
struct host *network_host(struct network *n);
