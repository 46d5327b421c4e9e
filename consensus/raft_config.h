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
	 * it. The parser of service.json fills this field as a generic list (struct conf_list in
	 * util/conf.h), so the layouts must match. */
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
	/* The peer normally takes a snapshot after this number of new log entries. There are two
	 * exceptions:
	 * - It takes the snapshot earlier if the new entries reach 64 MiB.
	 * - It waits longer while the total size of the new entries is small compared with the size
	 *   of the last snapshot. */
	uint64_t snapshot_threshold;
	/* This setting has no effect, but a value above @heartbeat_timeout_ms is refused. */
	int64_t leader_lease_timeout_ms;
};
