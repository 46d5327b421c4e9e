/*
 * The settings of the section consensus.raft in service.json. daemon/config fills and frees the
 * struct; all other code only reads it, on any thread.
 *
 * Source: ipfs-cluster 1.1.6 consensus/raft/config.go, hashicorp/raft ValidateConfig.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

struct raft_config {
	/* The folder of the raft log. An empty string means raft/ in the configuration folder. */
	char *data_folder;
	/* The initial members. The peer with the lowest ID starts the cluster, and the others join
	 * it. The layout must match struct conf_list. */
	struct {
		struct peerid *v;
		size_t n;
	} init_peerset;
	/* How long a change waits for a leader and a quorum before it fails. */
	int64_t wait_for_leader_timeout_ms;
	int32_t backups_rotate; /* number of backups of the raft folder to keep */
	/* libraft's election timeout is the larger of @heartbeat_timeout_ms and
	 * @election_timeout_ms. */
	int64_t heartbeat_timeout_ms;
	int64_t election_timeout_ms;
	/* Maximum number of log entries that are kept after a snapshot, for members that lag. */
	uint64_t trailing_logs;
	/* Number of new log entries after which a snapshot is normally taken. Depending on the size
	 * of the entries, it can be taken earlier or later. */
	uint64_t snapshot_threshold;
	/* This setting has no effect. It is only validated against @heartbeat_timeout_ms. */
	int64_t leader_lease_timeout_ms;
};
