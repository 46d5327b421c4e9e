/*
 * Stores the redo log of the overlay in files, by implementing struct redo_disk. The log is a
 * sequence of numbered segments. The peer's data folder has a subfolder "files", which is not the
 * files/ of the mount. It contains:
 *
 *   log/NUMBER.records   the metadata records of a segment;
 *   log/NUMBER.data      the file bytes of a segment;
 *   log/ballast          a file that reserves disk space. When the disk is full, the log deletes
 *                        this file, and uses the freed space to go on writing;
 *   damaged/             copies of damaged segments, and a list of the affected files.
 *
 * Threads: the caller holds content.lock, except to read a segment.
 * Ownership: the struct owns its file descriptors, and borrows the path of the data folder.
 */
#pragma once

#include "content/overlay/redo.h"
#include "util/path.h"

/* The folder for copies of damaged segments, relative to the data folder. */
#define SEGMENTS_DAMAGED "files/damaged"

struct segments {
	const char *data_folder;
	int folder;       /* descriptor of log/; -1 if it is not open */
	uint32_t current; /* number of the segment that is being written */
	/* The descriptors of the current segment's two files, indexed by enum redo_file. A file
	 * that is not open has -1. */
	int fds[2];
	bool has_new_names; /* Files may have been created since log/ was last synced. */
	bool has_ballast;
	/* -ENOSPC or -EDQUOT after a write has lacked space, and otherwise 0. statvfs does not show
	 * a quota, and btrfs shows more than it has. So the disk then counts as full until an
	 * allocation proves otherwise. That leaves the space of the ballast to the store. */
	int refusal;
	int close_error; /* A file system such as NFS reports a failed write only to close(2). */
	/* The segment that was last synced, and the sizes that its two files had then. */
	uint32_t synced;
	uint64_t synced_size[2];
	/* Releases the caller's lock before a slow disk operation. */
	void (*begin_wait)(void *arg);
	/* Takes the caller's lock again after a slow disk operation. */
	void (*end_wait)(void *arg);
	/* Returns how many free bytes of the disk the log must not use. It may be NULL. */
	uint64_t (*floor)(void *arg);
	/* Is called when a write exceeds a quota after the disk has had room. It may be NULL. */
	void (*on_quota)(void *arg);
	void *arg; /* the argument of the callbacks */
};

/* The disk functions for the redo log. Their first argument is a struct segments. */
extern const struct redo_disk segments_disk;

/* Initializes the struct without accessing the disk. @data_folder may be NULL if the log is never
 * opened. */
void segments_init(struct segments *segments, const char *data_folder);

/* Opens the folder of the log, which is first created if @create is set. Returns 0, -ENOENT if the
 * folder is missing, or another -errno. */
int segments_open(struct segments *segments, bool create, struct err *e);

/* Closes all file descriptors, without a sync. */
void segments_close(struct segments *segments);

/* Returns the size in bytes at which the log starts a new segment: a 64th of the disk, but at least
 * 256 KiB and at most 32 MiB (SEGMENT_BYTES_MAX). */
uint64_t segments_size(const struct segments *segments);

/* Creates a ballast file of @bytes, or deletes it if @bytes is 0. Releases the lock meanwhile, and
 * ignores failures, except that a quota counts as a refusal. */
void segments_set_ballast(struct segments *segments, uint64_t bytes);

/* Acts as if a write had exceeded a quota: deletes the ballast, and sets segments.refusal. */
void segments_yield_to_quota(struct segments *segments);
