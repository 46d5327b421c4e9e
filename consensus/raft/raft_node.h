/*
 * Creates the raft node, the consensus engine (consensus/consensus.h) of a peer in raft mode.
 * docs/dev/raft.md explains how it works.
 *
 * Call these functions on the loop thread, or before the loop runs. The caller frees the node with
 * consensus_ops.close.
 */
#pragma once

#include <uv.h>

#include "consensus/consensus.h"
#include "consensus/raft_config.h"

struct bulk;
struct host;

/* Describes the former cluster: the raft cluster of ipfs-cluster-service to which this peer
 * belonged before it ran pinfs. One of the former members bootstraps (creates) a cluster of pinfs
 * with the former cluster's pins, and the others join it. See "Replacing ipfs-cluster-service" in
 * docs/dev/raft.md. */
struct raft_former {
	/* Term and index of the last entry in the raft log that ipfs-cluster-service left on this
	 * peer. */
	uint64_t term, index;
	const struct peerid *members;
	size_t n_members; /* Number of members, including this peer. */
	/* Adds all pins of the former cluster to @bulk, which collects the new pinset
	 * (store/bulk.h). It may block. Returns 0 or -errno. */
	int (*fill)(void *arg, struct bulk *bulk, struct err *e);
	void *arg;
	/* The path of ipfs-cluster-service's raft folder, for log lines and error messages. */
	const char *name;
	/* Number of pins whose expiry time is probably wrong, for a warning message. A bug in
	 * ipfs-cluster-service copies the expiry time of one pin to later pins. A pin is therefore
	 * counted here if many other pins expire in the same second. */
	uint64_t suspicious;
};

/* The name of an empty file in the configuration folder that permits the peer to bootstrap a
 * cluster, once. `pinfs --init` creates the file. The list of problems in the mount
 * (health/problems) tells the user when to create it by hand. Without this file, a peer that has no
 * data assumes that it has lost them, and waits until its cluster readmits it. */
#define RAFT_NEW_CLUSTER "new-cluster"

/* The settings of a raft node. Everything that they point to must outlive the node. */
struct raft_node_options {
	const struct raft_config *config;
	const char *config_folder;
	/* The path of the raft folder (storage/folder.h), by default raft/ in @config_folder. Its
	 * backups are beside it. */
	const char *folder;
	struct peerid self;
	struct store *store;
	uv_loop_t *loop;
	const struct consensus_events *events;
	/* The user has chosen to ignore the pins of ipfs-cluster-service (-o fresh). The peer may
	 * then bootstrap a cluster even without the file RAFT_NEW_CLUSTER. */
	bool fresh;
	/* The node runs without network and libraft. The user then cannot add, change or remove
	 * individual pins, but can still read pins, import a pinset, or remove the whole pinset. */
	bool offline;
	/* The peers given with --bootstrap. A peer without a cluster joins their cluster instead of
	 * starting one. */
	const struct peerid *join;
	size_t n_join;
	/* The cluster of ipfs-cluster-service whose pins to take over, or NULL. It is ignored
	 * unless raft_node_is_new is true. */
	const struct raft_former *former;
};

/* Returns whether the peer with this raft folder has never belonged to a cluster of pinfs. */
bool raft_node_is_new(const char *folder);

/* Creates the node. A peer without a cluster bootstraps one if the file RAFT_NEW_CLUSTER exists,
 * unless it is configured to join other peers. Returns 0, -ENOTSUP if pinfs was built without
 * libraft, or another -errno. */
int raft_node_new(const struct raft_node_options *opt, struct consensus **ret, struct err *e);

/* Handles a switch from raft to crdt mode. A peer in crdt mode cannot use the pins and the log that
 * remain from raft mode, so the function moves them to a backup of the raft folder. A peer in crdt
 * mode calls this function in place of raft_node_new, before the loop runs. Returns 0 or -errno. */
int raft_node_archive(const struct raft_node_options *opt, struct err *e);

/* Prepares a peer of either mode for joining another cluster: moves its pins and raft data to a
 * backup of the raft folder, and empties its store. Call it before a consensus engine is created.
 * Returns 0 or -errno. */
int raft_node_start_over(const struct raft_node_options *opt, struct err *e);

/* Connects the node to the network, and starts libraft if the peer has a cluster. Call it once,
 * before @host connects to any peer, and not in offline mode. Returns 0 or -errno. */
int raft_node_attach(struct consensus *consensus, struct host *host, struct err *e);
