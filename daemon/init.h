/*
 * Implements --init: creates a configuration folder, or completes an existing one. The files and
 * defaults match `ipfs-cluster-service init`, so both programs can use the folder. In addition,
 * service.json gets the sections of pinfs, and a raft peer gets the marker file RAFT_NEW_CLUSTER,
 * which permits it to start a new cluster.
 *
 * Call these functions after hash_init has initialised libsodium, and before any thread exists.
 * They only borrow their arguments.
 */
#pragma once

#include <stddef.h>

#include "daemon/config/config.h"
#include "types/invitation.h"

/* The buffer size for a secret that the user enters, including the terminating zero. */
#define INIT_SECRET_MAX 128
/* The buffer size for the name of a backup file, including the terminating zero. */
#define INIT_BACKUP_MAX 300

/* The peer's relation to the cluster that has invited it. */
enum init_join_state {
	INIT_JOIN_IS_NEW,     /* The peer has never been in this cluster. */
	INIT_JOIN_WAS_MEMBER, /* The peer was a member, but the cluster's secret has changed. */
	/* The peer is already a member, so --join only stores the addresses from the invitation. */
	INIT_JOIN_IS_MEMBER,
};

/* The additional input of config_init for --join. */
struct init_join {
	const struct invitation *invitation;
	/* The local peer's identity, from init_find_identity. */
	const struct identity *identity;
	enum init_join_state state;
	/* True if the peer's pins must be dumped before the join, and added to the cluster
	 * afterwards (brought.h). */
	bool sets_pins_aside;
};

struct init_options {
	const char *folder;
	enum config_consensus consensus;
	/* Addresses of known peers, each ending in /p2p/ID. They are written to the peerstore, and
	 * their IDs become the trusted peers (crdt) or the initial members (raft). */
	const char *const *peers;
	size_t n_peers;
	bool force;        /* Replace existing files, and keep dated backups of them. */
	bool random_ports; /* Choose free ports instead of the default ports. */
	/* The value for the setting fuse.http_rights, which says what HTTP clients without a
	 * password may do. With NULL, a new service.json defaults to the value "mount", which gives
	 * local users the same rights as in the mount. */
	const char *http_rights;
	/* The setting fuse.owner_only. Without a request, it is on for a new peer, and @force keeps
	 * its value. CONFIG_ON also makes "mount" the default of @http_rights in an existing file.
	 */
	enum config_switch owner_only;
	/* Unless it is 0, this port replaces Kubo's default one in an existing service.json. */
	unsigned kubo_port;
	/* Enable the setting fuse.on_demand: the peer stores no copies of pinned content for the
	 * cluster, and fetches content only when it is read. */
	bool on_demand;
	const struct init_join *join; /* The cluster to join, or NULL without --join. */
	/* The callback that provides the cluster secret, for --custom-secret and --new-secret. If
	 * the callback is NULL, a new configuration uses the variable CLUSTER_SECRET, or else a
	 * random secret. */
	int (*ask_secret)(char ret[INIT_SECRET_MAX], struct err *e);
};

/* Describes what config_init has done, for the report to the user. */
struct init_result {
	bool new_identity;        /* True if an identity was created, false if one existed. */
	bool is_config_unchanged; /* True if an existing service.json was left unchanged. */
	/* True if the peerstore file was written. */
	bool new_peerstore;
	size_t n_peers; /* The number of addresses written to the peerstore. */
	char id[PEERID_TEXT_MAX];
	/* The file names of the backups of service.json and the peerstore. A name is "" if that
	 * file was not replaced. */
	char service_backup[INIT_BACKUP_MAX], peerstore_backup[INIT_BACKUP_MAX];
};

/*
 * Writes the configuration files. A new service.json includes the values that the CLUSTER_*
 * variables set. The function makes all checks first, writes service.json after the other files
 * that a peer needs, and rolls back all writes after a failure. It never replaces an existing
 * identity or the peer's data.
 *
 * If service.json exists and options->force is not set, the function does not replace that file.
 * Instead, it does these two things:
 * - It creates the identity if that is missing.
 * - It edits service.json as the options random_ports, http_rights, owner_only, on_demand, join and
 *   ask_secret require.
 * If the identity exists and none of these options is set, the function fails with -EEXIST. It also
 * fails with -EEXIST if options->peers has addresses, because those need a new service.json.
 *
 * Returns 0, -EEXIST if options->force is needed to replace service.json or the peerstore, -EBUSY
 * if a peer is running in the folder, -EINVAL for invalid options or variables, or another -errno.
 */
int config_init(const struct init_options *options, struct init_result *ret, struct err *e);

/* Loads the peer's identity from @folder or the environment, or else generates one without storing
 * it. The caller wipes @ret with identity_clear. *ret_is_new is set to true if the folder had no
 * identity, even if the environment supplies one. @ret_is_new may be NULL. Returns 0 or -errno. */
int init_find_identity(const char *folder, struct identity *ret, bool *ret_is_new, struct err *e);

/* Checks that no CLUSTER_* variable would override the invitation's secret or cluster name with a
 * different value. Returns 0 or -EINVAL. */
int init_check_variables(const struct invitation *invitation, struct err *e);
