/*
 * The raft implementation of consensus.h for one peer. Loop's thread. How it works: docs/raft.md.
 */
#pragma once

#include <uv.h>

#include "consensus/consensus.h"
#include "consensus/raft_config.h"

struct bulk;
struct host;

/* The raft cluster of ipfs-cluster-service to which a new peer belonged. Its members start one
 * cluster of pinfs with its pins: "Replacing ipfs-cluster-service" in docs/raft.md. */
struct raft_former {
	uint64_t term, index; /* of the last entry in this peer's log */
	const struct peerid *members;
	size_t n_members; /* including this peer */
	/* Adds all pins. Called on a thread that may block. */
	int (*fill)(void *arg, struct bulk *b, struct err *e);
	void *arg;
	const char *name;    /* of the store, for messages */
	uint64_t suspicious; /* pins whose expiry is probably that of another pin */
};

/* An empty file in the configuration folder that lets a peer without a cluster start one, once.
 * `pinfs --init` creates it, or the user does, as health/problems says. Without it, a peer that has
 * no data has lost them, and waits until the members of its cluster readmit it. */
#define RAFT_NEW_CLUSTER "new-cluster"

struct raft_node_options { /* pointers stay valid as long as the node */
	const struct raft_config *config;
	const char *config_folder;
	const char *folder; /* raft/ in the configuration folder; its backups are beside it */
	struct peerid self;
	struct store *store;
	uv_loop_t *loop;
	const struct consensus_events *events;
	/* The user leaves the pins of ipfs-cluster-service aside: this counts as the file above. */
	bool fresh;
	bool offline; /* neither network nor libraft: the state can be read, imported and removed */
	/* --bootstrap: a peer without a cluster joins the cluster of these peers instead of
	 * starting one. */
	const struct peerid *join;
	size_t n_join;
	const struct raft_former *former; /* NULL: none. Ignored unless raft_node_is_new */
};

/* Whether a peer with this folder has belonged to no cluster of pinfs yet. */
bool raft_node_is_new(const char *folder);

/* A peer without a cluster starts one if RAFT_NEW_CLUSTER exists, unless it is to join another. */
int raft_node_new(const struct raft_node_options *opt, struct consensus **ret, struct err *e);
/* Called instead of raft_node_new when the peer runs in another mode now: data that a raft peer has
 * left in the store are moved to a backup of the folder, because they are not part of the other
 * mode's history. Before the loop runs. */
int raft_node_archive(const struct raft_node_options *opt, struct err *e);
/* Empties the store of a peer that is to join a cluster, whichever mode it has had, and moves its
 * pins and raft data to a backup of the folder. Before any engine exists. */
int raft_node_start_over(const struct raft_node_options *opt, struct err *e);
/* Starts libraft. Called once, before the host connects to any peer. Not offline. */
int raft_node_attach(struct consensus *c, struct host *host, struct err *e);
