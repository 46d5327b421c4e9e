/*
 * Reads a snapshot: the dump of one moment, and what its save could not get. "Archives" in
 * docs/dev/formats.md describes the format.
 *
 * Only the worker of the job uses a snapshot, and owns it. The folder must outlive it.
 */
#pragma once

#include "archive/disk/dump.h"
#include "archive/disk/folder.h"

#define ARCHIVE_FORMAT 1

/* The entries of a snapshot's folder. */
#define ARCHIVE_CONTENT_NAME "content"
#define ARCHIVE_INFO_NAME "info.json"
#define ARCHIVE_DUMP_NAME "pins.json"

#define ARCHIVE_INFO_END "]}\n"   /* the last line of info.json */
#define ARCHIVE_FILE_DEPTH_MAX 16 /* the levels above the pages of the two files */

struct archive_snapshot {
	struct archive_folder *folder;
	struct path path;
	int64_t time;    /* when the dump was taken, in Unix seconds */
	uint64_t n_pins; /* the number of pins that were saved, or 0 if that is unknown */
	/* The readable lines of the dump, one for each pin. With @lacks_pins, damage has taken
	 * some. */
	struct spool dump;
	bool lacks_pins;
	bool is_damaged; /* Its own file or info.json is damaged. */

	/* private to archive/disk/ */
	struct cid content, info_file, dump_file;
	struct spool info;
	bool is_chosen;
};

/* Reads the snapshot that the user has chosen, or else the newest one, with its dump, and names it
 * in the job. Returns 0, -ENOENT if there is none, -EIO if it is unreadable, -EINVAL for an unknown
 * format, or another -errno. Call archive_snapshot_close in all cases. */
int archive_snapshot_open_chosen(struct archive_snapshot *snapshot, struct archive_folder *folder,
				 struct err *e);

/* Frees the snapshot. The whole dump of the chosen snapshot passes to the job. */
void archive_snapshot_close(struct archive_snapshot *snapshot);

/* Calls @fn for each pin that archive_folder.selection selects: all pins, those of one name, or one
 * CID. A sharded pin comes with its parts. It makes no call to the archive's disk. Returns 0,
 * -ENOENT if no pin matches, -EIO for an invalid line, or the result of @fn. */
int archive_snapshot_each_selected(struct archive_snapshot *snapshot, archive_pin_fn fn, void *arg,
				   struct err *e);

/* Reports what the selection lacks besides the content of its pins. It adds each folder whose
 * changes were not stored to the missing ones of the job. Returns -EIO with a message if the
 * snapshot itself is damaged, and otherwise 0 or another -errno. */
int archive_snapshot_report_gaps(struct archive_snapshot *snapshot, struct err *e);

/* ---- for archive/disk/ ---- */

/* Receives a pin that lacks content, or without @cid, a folder whose changes were not stored. A
 * result other than 0 ends the listing. */
typedef int (*archive_missing_fn)(void *arg, const struct cid *cid, const struct pin_text *name,
				  struct err *e);

/* Receives the block @cid of pins.json or info.json. Returns 1 after reading it into @block if the
 * walk is to follow its links, otherwise 0, or -errno. */
typedef int (*archive_part_fn)(void *arg, const struct cid *cid, struct packed_block *block,
			       struct err *e);

/* Calls @fn for the blocks of the file @root, in the order of its bytes. Returns 1, 0 if the links
 * of a block were invalid or too deep to be followed, or the error of @fn. */
int archive_snapshot_walk_file(const struct cid *root, archive_part_fn fn, void *arg,
			       struct err *e);

/* Works like archive_snapshot_open_chosen for the file @name, but does not read the dump. */
int archive_snapshot_open(struct archive_snapshot *snapshot, struct archive_folder *folder,
			  const char *name, struct err *e);

/* Finds the name and the Unix time of the newest snapshot, or NULL and 0 if there is none. One that
 * a user has renamed has the time of its dump. Returns 0 or -errno. */
int archive_snapshot_find_newest(struct archive_folder *folder, const char **ret_name,
				 int64_t *ret_time, struct err *e);

/* Reads the dump. Returns 0, -EIO if no line is readable, or another -errno. */
int archive_snapshot_read_dump(struct archive_snapshot *snapshot, struct err *e);

/* Calls @fn for all that the snapshot admits to lack. Returns 0, -EIO, or the result of @fn. */
int archive_snapshot_each_missing(struct archive_snapshot *snapshot, archive_missing_fn fn,
				  void *arg, struct err *e);
