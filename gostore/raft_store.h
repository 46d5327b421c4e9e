/*
 * Opens a raft store of ipfs-cluster-service: its latest snapshot, and the log entries to replay on
 * that snapshot. One thread uses a store, which owns its mapped files.
 *
 * The log usually still has thousands of entries from before the snapshot. pinfs replays these too.
 * That does not change which pins exist, but it repairs pin options that a bug of
 * ipfs-cluster-service has corrupted. That program decodes all log entries into the same variable,
 * so an option that one pin does not set keeps the value from an earlier pin. The snapshot contains
 * these wrong options, while the log contains the options that were requested.
 *
 * pinfs does not replay an entry from before the snapshot if the log has a gap between that entry
 * and the snapshot. A gap arises when a peer that was offline for long gets a snapshot from the
 * leader.
 */
#pragma once

#include "gostore/raft_log.h"
#include "gostore/snapshot.h"
#include "types/pin.h"

struct raft_store {
	struct snapshot snapshot;
	struct raft_log log;
	/* The entries to replay, from @first to the end of the log; @end is exclusive. Normally the
	 * log contains the last entry that the snapshot covers. @first is then the oldest entry
	 * from which the log runs without a gap up to that last entry. If the log lacks the
	 * snapshot's last entry, @first is the first entry after the snapshot. */
	const struct raft_log_entry *first, *end;
};

/* Opens the latest snapshot and the log in the folder that @scan reads (scan.h). Returns 0, or
 * -errno with nothing left to close. */
int raft_store_open(struct scan *scan, struct raft_store *ret, struct err *e);

/*
 * Replaces @store->snapshot with the oldest usable snapshot. A snapshot is usable if it is intact,
 * and the log still has all entries that follow it. Returns 0 or -errno.
 *
 * Newer snapshots may be wrong because of a bug in ipfs-cluster-service. A follower merges a
 * snapshot from the leader into its pinset instead of replacing the pinset. Removed pins then
 * reappear in all later snapshots of that follower.
 */
int raft_store_rebase(struct scan *scan, struct raft_store *store, struct err *e);

/* Closes the snapshot and the log. */
void raft_store_close(struct raft_store *store);

/* Decodes a log entry. Returns 1 for a pin or unpin, with the pin in @ret and *@ret_unpin true for
 * an unpin; 0 for any other entry; or -EBADMSG or -ENOMEM. */
int raft_store_command(const struct raft_log_entry *entry, struct pin *ret, bool *ret_unpin,
		       struct err *e);
