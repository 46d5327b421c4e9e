/*
 * --init: creates a configuration folder, or the missing half of one. Files and defaults are
 * those of `ipfs-cluster-service init`, so that both programs can use the folder; service.json
 * also gets our own sections, and a raft peer RAFT_NEW_CLUSTER. Requires hash_init; before any
 * thread exists.
 */
#pragma once

#include <stddef.h>

#include "daemon/config.h"
#include "types/invitation.h"

/* bytes of an entered secret, valid or not, with the terminating zero */
#define INIT_SECRET_MAX 128
#define INIT_KEPT_MAX 300 /* bytes of the name of a kept file, with the terminating zero */

enum init_join_state {
	INIT_JOIN_IS_NEW,     /* The peer has never been in this cluster. */
	INIT_JOIN_WAS_MEMBER, /* The cluster has another secret now. */
	INIT_JOIN_IS_MEMBER,  /* The peer only learns the addresses. */
};

/* This is what --join has found out. */
struct init_join {
	const struct invitation *invitation;
	const struct identity *identity; /* It is the result of init_find_identity. */
	enum init_join_state state;
	bool sets_pins_aside; /* The engine cannot take the peer's pins along: see brought.h. */
};

struct init_options {
	const char *folder;
	enum config_consensus consensus;
	/* Addresses of known peers, each ending in /p2p/ID. They are written to the peerstore,
	 * and their IDs become the trusted peers (crdt) or the first peerset (raft). */
	const char *const *peers;
	size_t n_peers;
	bool force;                   /* replaces existing files */
	bool random_ports;            /* chooses free ports instead of the default ones */
	const char *http_rights;      /* a value for fuse.http_rights; NULL: "mount" in new files */
	bool on_demand;               /* It sets fuse.on_demand. */
	const struct init_join *join; /* It is NULL without --join. */
	/* --custom-secret: reads a secret. NULL: a new one is created. */
	int (*ask_secret)(char ret[INIT_SECRET_MAX], struct err *e);
};

/* What was done, to be reported to the user. */
struct init_result {
	bool new_identity; /* false: the existing identity was kept */
	bool kept_config;  /* only the missing identity was created */
	bool new_peerstore;
	size_t n_peers;
	char id[PEERID_TEXT_MAX];
	/* Names of the copies of replaced files; "": nothing was replaced. */
	char kept_service[INIT_KEPT_MAX], kept_peerstore[INIT_KEPT_MAX];
};

/*
 * Creates the files, all or nothing: everything is checked first, service.json is written last,
 * and a failure undoes what was written. CLUSTER_* variables are written into the files. The
 * identity and the data are never replaced. Without force, a missing identity is created, and
 * @random_ports, @http_rights, @on_demand, @join or @ask_secret changes an existing service.json.
 *
 * -EEXIST: there is a service.json, or a peerstore that the peers would replace, and force is
 * not set. -EBUSY: a peer is running in the folder. -EINVAL: invalid options or variables.
 */
int config_init(const struct init_options *o, struct init_result *ret, struct err *e);
/* Returns the identity of the peer in @folder, or that of the environment, or else a new one, which
 * is not stored. The caller clears it. @ret_is_new may be NULL. */
int init_find_identity(const char *folder, struct identity *ret, bool *ret_is_new, struct err *e);
/* -EINVAL: a CLUSTER_* variable would override what the invitation says. */
int init_check_variables(const struct invitation *invitation, struct err *e);
