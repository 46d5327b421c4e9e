/*
 * Stores the persistent state of a raft server: its term and vote, its log, and its newest
 * snapshot. They are plain files with checksums. This module does not interpret entries or
 * snapshots.
 *
 * All functions block, and a change is durable when its function returns 0. One thread at a time
 * may call them, except that disk_snapshot_write and disk_snapshot_read may run in parallel with
 * the others.
 *
 * Source: "Raft's files" in docs/dev/formats.md.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

#define DISK_ENTRY_MAX (4u << 20) /* Maximum bytes of data in one log entry. */

/* When a log file exceeds this size, the next append starts a new file. */
#define DISK_SEGMENT_BYTES (16u << 20)

#define DISK_SNAPSHOT_MAX (4ull << 30) /* Maximum bytes of data in a snapshot. */

/* Maximum size in bytes of an encoded raft configuration, the list of members. */
#define DISK_CONFIGURATION_MAX (64u << 10)

/* An open folder with the files of one raft server. */
struct disk;

/* One entry of the raft log. The struct does not own @data. */
struct disk_entry {
	uint64_t term;
	uint8_t type; /* libraft's type of the entry, such as RAFT_COMMAND. */
	const void *data;
	size_t len;
};

/*
 * Opens @folder, and creates it if it is missing. The process must hold the lock file cluster.lock
 * in the peer's configuration folder, so that no other process uses @folder.
 *
 * A crash can leave an incomplete write at the end of the log. disk_open removes that write. This
 * is safe, because the peer acknowledges entries only after they were written completely.
 *
 * Returns 0 or -errno. Damage other than such an incomplete write gives -EBADMSG, with the file and
 * position in @e. The files are then unchanged, and libraft must not start from them.
 */
int disk_open(const char *folder, struct disk **ret, struct err *e);

/* Closes the files and frees @disk, which may be NULL. */
void disk_close(struct disk *disk);

/* ---- term and vote ---- */

/* Returns the current term, as stored by disk_set_vote. */
uint64_t disk_term(const struct disk *disk);

/* Returns the ID of the server that got this peer's vote in the current term, or 0 if the peer has
 * not voted. */
uint64_t disk_vote(const struct disk *disk);

/* Stores the current term and the vote atomically. Returns 0 or -errno. */
int disk_set_vote(struct disk *disk, uint64_t term, uint64_t vote);

/* ---- the log: entries disk_first to disk_last, without a gap ---- */

/* Returns the index of the first entry in the log. It is 1 until a snapshot replaces entries. */
uint64_t disk_first(const struct disk *disk);

/* Returns the index of the last entry in the log, or disk_first - 1 if the log is empty. */
uint64_t disk_last(const struct disk *disk);

/* Calls @fn for each log entry in order. The entry is valid only during the call. Returns 0, or the
 * first error of reading or of @fn, which ends the iteration. */
int disk_each(struct disk *disk,
	      int (*fn)(void *arg, uint64_t index, const struct disk_entry *entry), void *arg,
	      struct err *e);

/* Appends the @n entries in @entries to the log with one sync. Returns 0, or -errno, in which case
 * none of the entries is in the log. */
int disk_append(struct disk *disk, const struct disk_entry *entries, size_t n);

/* Removes the entry at @index and all later entries. Returns 0, -EINVAL if the snapshot includes
 * that entry, or another -errno. */
int disk_truncate(struct disk *disk, uint64_t index);

/* ---- snapshots ---- */

/* The metadata of a snapshot. */
struct disk_snapshot {
	uint64_t index, term; /* Index and term of the last entry that the snapshot includes. */
	uint64_t configuration_index; /* Index of the log entry that set @configuration. */
	const void *configuration;    /* The list of members, in libraft's encoding. */
	size_t configuration_len;
	/* Length of the snapshot's data in bytes. Callers of disk_snapshot_write need not set it,
	 * because they pass the length separately. */
	uint64_t len;
};

/* Returns the metadata of the newest snapshot, or NULL if there is none. The result is valid until
 * the next disk_snapshot_adopt. */
const struct disk_snapshot *disk_snapshot(const struct disk *disk);

/* Writes a snapshot file with the metadata @description. The snapshot takes effect only with
 * disk_snapshot_adopt. Only one snapshot may be written at a time. Returns 0 or -errno. */
int disk_snapshot_write(struct disk *disk, const struct disk_snapshot *description,
			const void *data, size_t len, struct err *e);

/* Atomically makes the result of the last disk_snapshot_write the newest snapshot, and deletes the
 * previous one. The log keeps its entries from index @first on. If @first is 0, the log is emptied
 * and continues after the snapshot. Pass 0 for a snapshot that was not made from this log, such as
 * one that the leader has sent. Returns 0 or -errno. */
int disk_snapshot_adopt(struct disk *disk, uint64_t first);

/* Reads the newest snapshot and verifies its checksums. *ret receives the metadata, which the
 * caller releases with free. *ret_data receives the data, which the caller releases with libraft's
 * raft_free. Returns 0, -ENOENT if there is no snapshot, -EBADMSG if it is damaged, or another
 * -errno. */
int disk_snapshot_read(struct disk *disk, struct disk_snapshot **ret, void **ret_data,
		       struct err *e);
