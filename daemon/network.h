/*
 * Assembles the peer's network: creates the libp2p host, gossip and mDNS discovery, and attaches
 * the consensus engine and the cluster to them. It also chooses the peers to connect to, and saves
 * their addresses in the peerstore file.
 *
 * Threads: only the event loop's thread.
 * Ownership: the network owns the objects that it creates, and borrows those in its options.
 *
 * Source: ipfs-cluster 1.1.6 cmdutils, pstoremgr; "Dialling" in docs/dev/network.md.
 */
#pragma once

#include <uv.h>

#include "consensus/consensus.h"
#include "daemon/config/config.h"
#include "net/gossip/pubsub.h"
#include "net/host/host.h"

struct network;

struct network_options {
	uv_loop_t *loop;
	const struct config *config;
	struct consensus *engine; /* The consensus engine, crdt or raft as @config says. */
	/* The local peer. network_new attaches it to the network, so that it publishes metrics, and
	 * makes and answers remote calls. */
	struct cluster *cluster;
};

/* Returns true if the configuration or the peerstore names a trusted peer besides the local one. */
bool network_knows_others(const struct config *config);

/* Creates the network, which listens, subscribes to topics and serves calls, but dials no peer yet.
 * Returns 0 or -errno. *ret can be set even after an error, and then needs network_close. */
int network_new(const struct network_options *opt, struct network **ret, struct err *e);

/* Dials all known peers, keeps them connected, and starts mDNS if it is enabled. Call it after all
 * protocol handlers have been registered with the libp2p host. */
void network_start(struct network *network);

/* Saves the known addresses to the peerstore file in the background, if they have changed. Call it
 * every few seconds until the shutdown. */
void network_tick(struct network *network);

/* Stops delivering messages to the CRDT engine, so that the engine can be closed. Does nothing in
 * raft mode. */
void network_quiesce(struct network *network);

/* Saves the peerstore file, closes and frees the network, and then calls @closed. The cluster uses
 * the network, so close the cluster first (cluster_close). */
void network_close(struct network *network, void (*closed)(void *arg), void *arg);

/* Returns the libp2p host, which the network owns. */
struct host *network_host(struct network *network);
