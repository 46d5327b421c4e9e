/*
 * Opens the archive that the path of a job names: finds its folder, takes its lock, lists its
 * snapshots, and reads the indexes of its packs. The command of the job decides which paths are
 * allowed, and whether the archive must be writable.
 *
 * Only the worker of the job uses the folder, and owns it.
 */
#pragma once

#include "archive/disk/packs.h"

#define ARCHIVE_PACKS_FOLDER "packs"
#define ARCHIVE_SNAPSHOT_SUFFIX ".car"

/* The largest number of snapshots in an archive. */
#define ARCHIVE_SNAPSHOTS_MAX 100000

struct archive_folder {
	struct archive_job *job;
	struct path path; /* without symbolic links */
	/* The name of the snapshot's file that the user has chosen, or "". */
	char chosen[NAME_MAX + 1];
	/* The name or CID that follows the chosen snapshot in the path, or "". */
	struct path selection;
	/* The names of all snapshots' files, in the order of archive_folder_time_of. */
	char **snapshots;
	size_t n_snapshots;
	struct packs *packs; /* NULL for ARCHIVE_DAILY and ARCHIVE_LOOK */

	/* private to archive/disk/ */
	struct buf names; /* all names in the folder, and the memory of @snapshots */
	int lock;
};

/* Opens the archive of @job. A command that writes deletes the temporary files of earlier runs.
 * It creates packs/ in an empty folder, unless it is a prune or a step of a daily run, or the
 * folder is a daily one whose disk is not mounted. Returns 0 or -errno; call archive_folder_close
 * in both cases. */
int archive_folder_open(struct archive_folder *folder, struct archive_job *job, struct err *e);

/* Does the first half of archive_folder_open, which checks the path and changes nothing. */
int archive_folder_find(struct archive_folder *folder, struct archive_job *job, struct err *e);

/* Does the second half of archive_folder_open. */
int archive_folder_load(struct archive_folder *folder, struct err *e);

/* Returns whether the folder @path has packs/, and a snapshot or the lock file. It needs no job,
 * and returns false if the folder cannot be read. */
bool archive_folder_exists(const char *path);

/* Returns whether the path of @job, which must not lead into the mount, has no packs/ or is on a
 * disk that cannot be reached. */
bool archive_folder_is_absent(struct archive_job *job);

/* Releases the lock and the memory. */
void archive_folder_close(struct archive_folder *folder);

/* Returns the name of the newest snapshot whose name says that it is complete, or NULL. */
const char *archive_folder_newest_complete(const struct archive_folder *folder);

/* Returns whether the file @name counts as a snapshot. A snapshot that a user has renamed still
 * counts. Hidden files belong to other programs. */
bool archive_folder_is_snapshot(const char *name);

/* Returns whether the name of a snapshot has a time, and says that it is complete. */
bool archive_folder_is_complete(const char *name);

/* Returns whether folder->snapshots has @name, and gives its index. */
bool archive_folder_has_snapshot(const struct archive_folder *folder, const char *name,
				 size_t *ret_index);

/* Returns the Unix time with which the name of a snapshot begins, or 0. */
int64_t archive_folder_time_of(const char *name);

/* Writes the file of a snapshot durably, and names it in the job. Its name has @time.
 * Returns 0, or -errno without such a file. */
int archive_folder_add_snapshot(struct archive_folder *folder, int64_t time, bool is_complete,
				const struct buf *bytes, struct err *e);
