/*
 * The redo log, which makes the changes of a map durable. Each change is one batch of records,
 * which is applied completely or not at all. There is no checkpoint: a start replays all segments,
 * and the cleaner appends what is still live in the oldest segment, which can then be deleted.
 *
 * Invariants:
 *   - Replaying the segments gives the map.
 *   - After a power failure, the map is that after some batch, and has all batches up to @synced.
 *   - A file is deleted only when the batches that made it garbage are on disk, and no snapshot
 * needs it.
 *
 * The caller holds the lock of the overlay, unless a function says otherwise.
 */
#pragma once

#include <sys/types.h>

#include "content/overlay/batch.h"
#include "util/err.h"
#include "util/list.h"

/* The two files of a segment. The data has its own file, so that adjacent writes form one extent,
 * and so that it can be deleted before the records. */
enum redo_file {
	REDO_RECORDS,
	REDO_DATA,
};

/* The files of the log. The functions return 0, a count or -errno. */
struct redo_disk {
	/* Appends the numbers of the segments, each a uint32_t, in any order and perhaps twice. */
	int (*list)(void *arg, struct buf *ret);
	/* Any thread, without the lock. Reads fewer bytes only at the end of the file. -ENOENT. */
	ssize_t (*read)(void *arg, uint32_t segment, enum redo_file file, uint64_t at, void *p,
			size_t n);
	/* Creates the file if it does not exist. */
	int (*write)(void *arg, uint32_t segment, enum redo_file file, uint64_t at, const void *p,
		     size_t n);
	/* A file that does not exist is no error for the next three. */
	int (*truncate)(void *arg, uint32_t segment, enum redo_file file, uint64_t size);
	/* These two may release the lock while they wait. The first one writes both files and their
	 * names to disk; the second one is durable for a records file. */
	int (*sync)(void *arg, uint32_t segment);
	int (*remove)(void *arg, uint32_t segment, enum redo_file file);
	/* Saves a copy of a damaged segment. */
	void (*keep)(void *arg, uint32_t segment);
	uint64_t (*free_bytes)(void *arg);
	/* Frees the space that was set aside for a full disk. False: there is none. */
	bool (*drop_ballast)(void *arg);
};

struct segment {
	uint32_t number;
	uint64_t size[2];    /* by enum redo_file */
	bool has_data_file;  /* it may exist */
	uint64_t live;       /* the bytes of the extents that point into its data file */
	uint64_t data_seq;   /* the last batch that has added data */
	uint64_t dead_seq;   /* the batch since which @live is 0 */
	uint64_t unused_seq; /* a batch since which no item needs its records; 0: not known yet */
};

struct redo_snapshot {
	struct list link;
	struct map *map;
	uint64_t seq;
	uint32_t last_segment;
};

struct redo {
	const struct redo_disk *disk;
	void *arg;
	uint64_t segment_bytes;
	struct map *map;
	uint64_t memory; /* that its items take */

	/* Sequence numbers of batches. */
	uint64_t seq;     /* the last one */
	uint64_t changed; /* the last one that has records */
	uint64_t frozen;  /* no snapshot or version has a later one */
	uint64_t synced;  /* all up to this one are on disk */
	uint64_t marked;  /* the highest batch_head.synced that was written */
	uint64_t proven;  /* the highest one that is on disk */
	int sync_error;   /* after a sync has failed, no later one proves anything */

	struct segment *segments; /* by their numbers */
	size_t n_segments;
	uint32_t unsynced; /* the first segment that can have unsynced bytes */
	uint32_t evacuate; /* the cleaner empties the segments up to this one, which is damaged */
	bool unchecked;    /* the data of an earlier process has not been verified yet */
	uint64_t live_records, live_data;
	struct list snapshots;

	/* The free space of the disk, and the bytes that were written since it was measured. */
	uint64_t free_bytes, written;

	struct buf batch, value;
	int batch_error;
};

void redo_init(struct redo *log, const struct redo_disk *disk, void *arg, uint64_t segment_bytes);
void redo_deinit(struct redo *log);

/* ---- batches ---- */

/* Begins a batch. The functions that add records report their errors through redo_commit. */
void redo_begin(struct redo *log);
/* The sequence number that the next batch gets. */
static inline uint64_t redo_next(const struct redo *log)
{
	return log->seq + 1;
}
/* @kind: ITEM_INODE or ITEM_DRAFT. */
void redo_put_inode(struct redo *log, enum item_kind kind, const struct inode *inode);
void redo_put_empty(struct redo *log, struct key key);
void redo_put_entry(struct redo *log, uint64_t folder, const char *name, struct entry entry);
void redo_put_name(struct redo *log, const char *name, const struct name_state *state);
void redo_put_lineage(struct redo *log, struct key key, const struct lineage *lineage);
/* @seq 0: that of the batch. */
void redo_put_extent(struct redo *log, uint64_t content, struct extent extent, uint64_t seq);
/* Puts the extent for the @n bytes that redo_commit will get. */
void redo_put_data(struct redo *log, uint64_t content, uint64_t off, size_t n);
void redo_delete(struct redo *log, struct key key);
/* Deletes the entries of a folder, or the extents of a content, up to the sequence number @seq. */
void redo_drop(struct redo *log, enum item_kind kind, uint64_t id, uint64_t seq);
/* Whether a batch of independent records is large enough to be committed. */
bool redo_is_full(const struct redo *log);
/* Writes the batch and applies it to the map. After a failure, nothing has changed. */
int redo_commit(struct redo *log, const void *data, size_t n);

/* Whether @n more bytes leave the reserve of the disk free, which is for removals, for the cleaner
 * and for storing versions. */
bool redo_has_room(struct redo *log, uint64_t n);
/* Whether the data of the log would not fit on the disk once more, as it must if Kubo uses the same
 * disk. */
bool redo_is_tight(const struct redo *log);

/* ---- snapshots and durability ---- */

void redo_take_snapshot(struct redo *log, struct redo_snapshot *ret);
void redo_release_snapshot(struct redo_snapshot *snapshot);
/* Reads the bytes of @extent from the offset @off of its file on. Any thread, without the lock, if
 * a snapshot has the extent. */
int redo_read(const struct redo *log, const struct extent *extent, uint64_t off, void *p, size_t n);
/* Writes all batches to disk. May release the lock. */
int redo_sync(struct redo *log);
/* The same at a stop. A new segment then shows the next start how long the last one has to be. */
int redo_seal(struct redo *log);

/* ---- redo_clean.c ---- */

/* Does one step that frees space: 1; 0: there is nothing to do. @idle: no program is writing, so
 * even a little garbage is worth the work. May release the lock. One thread at a time. */
int redo_clean(struct redo *log, bool idle);

/* ---- redo_replay.c ---- */

/* How a replay reports what it could not read. */
struct redo_damage {
	/* A lost batch probably concerned the inode with this number, if there is one. */
	void (*suspect)(void *arg, uint64_t number);
	/* A batch with this inode was discarded, because unsynced bytes before it were wrong. */
	void (*discarded)(void *arg, const struct inode *inode);
	void *arg;
	bool found; /* set by the replay */
};

/* Fills the map of a new log from its segments, and cuts off what a power failure has torn. Damage
 * is no error. -EPROTONOSUPPORT: a later release has written the log. May release the lock. */
int redo_replay(struct redo *log, struct redo_damage *damage, struct err *e);
/* Bytes of a data file. */
struct redo_range {
	uint32_t segment, at, n;
};
/* Appends a struct redo_range for each batch of the segment whose data does not match its checksum.
 * Any thread, without the lock. */
int redo_verify(const struct redo *log, uint32_t segment, struct buf *ret);
/* Reads only the ITEM_NAMEs of a log, and changes nothing. Another process may be writing it. */
int redo_read_names(const struct redo_disk *disk, void *arg, struct map **ret);

/* ---- private to the three files ---- */

struct segment *redo_segment(const struct redo *log, uint32_t number); /* NULL: there is none */
int redo_add_segment(struct redo *log, uint32_t number);
void redo_add(struct redo *log, const struct record *record);
int redo_apply(struct redo *log, uint32_t segment, uint64_t seq, struct pb_reader records);
/* Counts the live bytes and the memory anew. */
void redo_recount(struct redo *log);
/* Begins a new segment with an empty batch. */
int redo_rotate(struct redo *log);
