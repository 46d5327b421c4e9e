/*
 * Reads a snapshot: the dump of one moment, and what its save could not get. "Archives" in
 * docs/dev/formats.md describes the format.
 *
 * Only the worker of the job uses a snapshot, and owns it. The folder must outlive it.
 */
#pragma once

#include "archive/disk/folder.h"

#define ARCHIVE_FORMAT 1

struct archive_snapshot {
	struct archive_folder *folder;
	struct path path;
	int64_t time;    /* when the dump was taken, in Unix seconds */
	uint64_t n_pins; /* the number of pins that were saved */
	/* The readable lines of the dump, one for each pin. With @lacks_pins, damage has taken
	 * some. */
	struct spool dump;
	bool lacks_pins;

	/* private */
	struct cid content, info_file, dump_file;
	struct spool info;
	bool has_dump;
};

/* Receives a pin, and its @line of @n bytes with the newline. The callback may change @pin, which
 * is valid during the call. A result other than 0 ends the listing. */
typedef int (*archive_pin_fn)(void *arg, struct pin *pin, const char *line, size_t n,
			      struct err *e);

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
 * changes were not stored to the missing ones of the job. Returns -EIO with a message if damage has
 * taken pins of the dump, and otherwise 0 or another -errno. */
int archive_snapshot_report_gaps(struct archive_snapshot *snapshot, struct err *e);

/* ---- dumps ---- */

/* Calls @fn for each line of @dump. Returns 0, -EIO for an invalid line, the reason for which @job
 * was cancelled, or the result of @fn. */
int archive_dump_each(struct archive_job *job, const struct spool *dump, archive_pin_fn fn,
		      void *arg, struct err *e);

/* Finds the root of the tree that @pin keeps. That of a direct pin has the raw codec, so that its
 * links do not count. Returns false for the meta-pin of sharded content, whose shards have all. */
bool archive_pin_root(const struct pin *pin, struct cid *ret);
