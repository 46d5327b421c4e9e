/*
 * The file formats and internal functions behind disk.h, whose rules for threads apply. Only a fuzz
 * target and these files include this header:
 *
 * disk.c           opens and closes the folder, and writes the file `state`
 * disk_snapshot.c  writes and reads snapshots
 * disk_segment.c   encodes and decodes one log file
 * disk_log.c       appends to the log, truncates it, and replays it
 *
 * The log is a sequence of numbered files, called segments. A segment is a sequence of batches, and
 * a batch holds the entries that were written with one sync.
 *
 * The file `state` names the files that are in use, and is replaced atomically. So any change other
 * than writing a batch takes effect by one rename, and files that `state` does not name are
 * ignored.
 *
 * Source: "Raft's files" in docs/dev/formats.md.
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include "consensus/raft/storage/disk.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/path.h"

/* The prefixes of the names of log files and snapshot files, for disk_path. */
#define DISK_LOG "log"
#define DISK_SNAPSHOT "snapshot"

/* ---- bytes on disk ---- */

/* The contents of the file `state`. */
struct disk_state {
	char magic[8];
	uint64_t check; /* Checksum of the fields below. */
	uint64_t term, vote;
	/* Index of the log's first entry. The files may still contain earlier entries, because old
	 * entries are deleted only in whole files. */
	uint64_t first;
	/* Numbers of the first and the last log file. Without log files, @from is @to + 1. */
	uint64_t from, to;
	uint64_t snapshot; /* Number of the snapshot file, or 0 if there is no snapshot. */
};

/* The header at the start of each log file. */
struct segment_head {
	char magic[8];
	uint64_t check;  /* Checksum of the fields below. */
	uint64_t number; /* The number in the file's name. */
	/* The index of the first entry that is appended to this file. */
	uint64_t next;
	/* A random value that goes into the checksum of each batch header. After an interrupted
	 * write, segment_rest searches the rest of the file for batch headers. The data of an entry
	 * could contain bytes that look like a batch header. Such bytes fail the checksum test,
	 * because whoever made the entry does not know the salt. */
	uint64_t salt;
};

/* The header of a batch: the log entries that were written with one sync. */
struct batch_head {
	uint32_t magic;
	/* Number of entries. A batch with 0 entries is a truncation: it removes all entries from
	 * index @first on. */
	uint32_t count;
	uint64_t first; /* Index of the first entry that the batch adds or removes. */
	uint64_t bytes; /* Total size of the entries that follow this header. */
	uint64_t check; /* Checksum of the fields above, the file's salt and the batch's offset. */
};

/* The header of a log entry. The entry's data follow, padded with zeroes to a multiple of 8
 * bytes. */
struct entry_head {
	/* Checksum of the fields below, the data, the batch header and the entry's index. */
	uint64_t check;
	uint64_t term;
	uint32_t len;
	uint8_t type;
	uint8_t zero[3];
};

/* ---- one file of the log ---- */

/* An open log file. */
struct segment {
	int fd;        /* The file descriptor, or -1 if the file is closed. */
	uint64_t size; /* Size of the file in bytes. */
	struct segment_head head;
	struct buf window;  /* A read buffer with a part of the file. */
	uint64_t window_at; /* The file offset at which @window begins. */
};

/* Receives one log entry, which is valid during the call. Returns 0, or -errno to stop reading. */
typedef int segment_entry_fn(void *arg, uint64_t index, const struct disk_entry *entry);

/* Creates and syncs the log file @number, whose first entry will have the index @next. A leftover
 * file of that name is replaced. Returns 0 or -errno. */
int segment_create(const char *folder, uint64_t number, uint64_t next, struct segment *ret);

/* Opens the log file @number. Returns 0, -EBADMSG if the file is missing or its header is damaged,
 * or another -errno. */
int segment_open(const char *folder, uint64_t number, struct segment *ret, struct err *e);

/* Closes the log file if it is open, and frees its read buffer. */
void segment_close(struct segment *segment);

/* Reads the batch at offset @at. Each entry is verified and then passed to @fn, which may be NULL.
 * Returns 1 if the batch is complete, and stores its header in *ret. Returns 0 if no complete batch
 * is at @at, or -errno if reading or @fn fails. */
int segment_batch(struct segment *segment, uint64_t at, struct batch_head *ret,
		  segment_entry_fn *fn, void *arg);

/* Checks the rest of the file after segment_batch has found no complete batch at offset @at.
 * Normally the batches end at @at, or a write was interrupted there. But the batch at @at may also
 * have been damaged after it was synced. To detect that, the function scans the file from @at to
 * its end for the valid header of a later batch. A batch is written only after the previous one was
 * synced, so such a header rules out an interrupted write at @at.
 *
 * Returns 1 if there is such a header (the batch at @at is damaged), 0 if there is none, or -errno.
 * Sets *ret_dirty to whether any scanned byte was not zero. */
int segment_rest(struct segment *segment, uint64_t at, bool *ret_dirty);

/* Encodes the @n entries in @entries as a batch for the file offset @at, and replaces the contents
 * of @out with that batch. @first is the index of the first entry. Returns 0, -EFBIG if an entry is
 * too large, or -ENOMEM. */
int segment_render(const struct segment *segment, uint64_t at, uint64_t first,
		   const struct disk_entry *entries, size_t n, struct buf *out);

/* ---- the disk ---- */

/* A range of consecutive entries in one log file, none of which a truncation has removed. The log
 * is a sequence of such runs. A run ends where the log was truncated, or at the end of its file. */
struct run {
	uint64_t segment, at; /* Number of the log file, and offset of the run's first batch. */
	uint64_t first, end;  /* Index of the first entry, and the index after the last entry. */
	bool cut; /* A truncation has ended this run, so the next append starts a new one. */
};

/* Describes one snapshot file. */
struct snapshot {
	/* This field must come first: disk_snapshot_read returns its address, and the caller passes
	 * that address to free. */
	struct disk_snapshot info;
	uint64_t number; /* The number in the file's name. */
	uint64_t check;  /* Checksum of the file's header. */
	uint64_t at;     /* File offset of the snapshot's data. */
	uint8_t configuration[];
};

struct disk {
	char *folder;
	struct disk_state state; /* A copy of the file `state`. */
	/* A failed write has left the files in an unknown state. Changes are refused until the next
	 * disk_open. */
	bool broken;

	uint64_t next;       /* The index that the next appended entry gets. */
	struct segment tail; /* The last log file, to which batches are appended. */
	uint64_t end;        /* The offset after the last batch in @tail. */
	/* The size in bytes above which a new log file is started. It is DISK_SEGMENT_BYTES, except
	 * in tests. */
	uint64_t full;
	bool dirty; /* An interrupted write has left non-zero bytes after @end. */
	/* The log already ends with the marker of a clean shutdown, so log_close need not write
	 * one. */
	bool sealed;
	struct run *runs; /* The locations of all log entries, in index order. */
	size_t n_runs;
	struct buf out; /* A buffer for the batch that is being written. */

	pthread_mutex_t lock;      /* Protects the fields below. */
	struct snapshot *snapshot; /* The newest snapshot, or NULL. */
	struct snapshot *written;  /* The snapshot that waits for disk_snapshot_adopt, or NULL. */
	uint64_t last_number;      /* The highest number given to a snapshot file. */
};

/* Returns the checksum of the @n bytes at @data. */
uint64_t disk_check(const void *data, size_t n);

/* Returns the path of a log file or a snapshot file. @kind is DISK_LOG or DISK_SNAPSHOT. */
struct path disk_path(const char *folder, const char *kind, uint64_t number);

/* Deletes a log file or a snapshot file. Errors are ignored, because the next disk_open deletes
 * unused files. */
static inline void disk_unlink(const char *folder, const char *kind, uint64_t number)
{
	unlink(disk_path(folder, kind, number).s);
}

/* Replaces the file `state` and disk->state with @state. Returns 0 or -errno. If the sync after the
 * rename fails, either state may be on disk, so disk->broken is set. After any other error, the old
 * state is still valid. */
int state_save(struct disk *disk, const struct disk_state *state);

/* Reads and verifies the log files that disk->state names, without changing them. Returns 0,
 * -EBADMSG if the log is damaged, or another -errno. */
int log_load(struct disk *disk, struct err *e);

/* Removes what a failed or interrupted write has left, by cutting the last log file at disk->end.
 * Returns 0 or -errno. */
int log_truncate_tail(struct disk *disk);

/* Appends the marker of a clean shutdown, and closes the log. The marker is an empty batch that
 * truncates after the last entry, so it removes nothing. A batch is written only after the previous
 * one was synced. So if the next start finds an invalid batch before the marker, it knows that the
 * cause is damage and not an interrupted write. */
void log_close(struct disk *disk);

/* Drops the entries before disk->state.first, after a snapshot has replaced them. Also deletes the
 * log files that disk->state no longer names. @from is the number of the first log file in the
 * previous state. */
void log_trim(struct disk *disk, uint64_t from);

/* Returns the number of the first log file that has an entry with index @first or higher. If no
 * file has one, returns the number after the last file. */
uint64_t log_first_segment(const struct disk *disk, uint64_t first);

/* Verifies the snapshot that disk->state names, and sets disk->snapshot. A damaged snapshot is
 * ignored if the log still begins at index 1, because no entry is missing then. Returns 0 or
 * -errno. */
int snapshot_load(struct disk *disk, struct err *e);
