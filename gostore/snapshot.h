/*
 * Reads the snapshots of a raft store. Each is a folder snapshots/<term>-<index>-<ms>/ with two
 * files: state.bin has the pins, and meta.json has a checksum. A struct snapshot owns its mapped
 * file, and one thread at a time may use it.
 * Source: hashicorp/raft file_snapshot.go; ipfs-cluster state/dsstate.
 */
#pragma once

#include "gostore/gostore.h"
#include "gostore/scan.h"

#define SNAPSHOT_NAME_MAX 80

/* An open snapshot. A zeroed struct stands for the empty state before the first log entry. */
struct snapshot {
	char name[SNAPSHOT_NAME_MAX]; /* the name of its folder, for messages */
	/* the term and index of the last log entry that the snapshot includes */
	uint64_t term, index;
	struct peerid members[GOSTORE_MEMBERS_MAX];
	size_t n_members;
	struct span state; /* the mapped file state.bin */
};

/* Describes a damaged snapshot that was skipped. It is all zeros if there was none. */
struct snapshot_damage {
	char name[SNAPSHOT_NAME_MAX];
	uint64_t index;
	struct err why;
};

/* Opens the newest intact snapshot, or zeroes @ret if there is none. If the newest snapshot is
 * damaged, @ret_damage describes it. Returns 0, or -errno if the snapshots cannot be listed. */
int snapshot_open(struct scan *scan, struct snapshot *ret, struct snapshot_damage *ret_damage,
		  struct err *e);

/* Replaces the open @snapshot with the oldest one that qualifies. A snapshot qualifies if it is
 * intact and its index is at least @index. Older snapshots are preferred, because a bug in
 * ipfs-cluster-service can bring removed pins back into later ones. Keeps @snapshot if no older one
 * qualifies. @ret_damage describes a damaged snapshot that was skipped. Returns 0 or -errno. */
int snapshot_open_oldest(struct scan *scan, uint64_t index, struct snapshot *snapshot,
			 struct snapshot_damage *ret_damage, struct err *e);

/* Unmaps the snapshot's file state.bin. */
void snapshot_close(struct snapshot *snapshot);

/* One pin of a snapshot. The spans point into the mapped state. */
struct snapshot_pin {
	struct span key;   /* the CID in base32 */
	struct span value; /* the pin as protobuf */
};

/* Reads the next pin and advances @cursor. Before the first call, set the cursor to
 * cursor_of(snapshot->state). Returns 1 with the pin in @ret, 0 at the end, or -EBADMSG. */
int snapshot_next(struct cursor *cursor, struct snapshot_pin *ret);
