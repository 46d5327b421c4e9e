/*
 * Manages the folder backups/, which holds dumps of the pinset named <serial>-<UTC time>.json. A
 * dump is made before each destructive change.
 *
 * Any thread may list and read dumps. Writing waits for the disk, so it never runs on the loop's
 * thread. It runs on the thread pool, or on the background thread that makes a large change to the
 * pinset, such as an import. The caller owns the handle; results are copies.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/removed.h"
#include "store/store.h"
#include "util/err.h"

/* Users cannot remove a dump that is younger than this many seconds. */
#define BACKUP_KEEP_S (24 * 3600)
/* The size of the name of a dump, including its terminating zero. */
#define BACKUP_NAME_MAX 64

struct backups;

/* Describes one dump. */
struct backup {
	uint64_t serial; /* increases with each new dump */
	char name[BACKUP_NAME_MAX];
	uint64_t size;   /* in bytes */
	int64_t time_ns; /* when the dump was made, as Unix time */
};

/* Opens @folder, and creates it if it is missing. It is not an error if a read-only disk or a lack
 * of permissions prevents the creation. @rotate is the number of recent dumps that backups_rotate
 * retains. Returns 0 or -errno. */
int backups_open(const char *folder, unsigned rotate, struct backups **ret, struct err *e);

/* Frees the handle. Accepts NULL. */
void backups_close(struct backups *backups);

/*
 * Writes a dump of the pinset in @txn, syncs it, and describes it in *ret. @removed, which may be
 * NULL, holds copies of pins that were just removed; the dump includes these pins too.
 *
 * If @name is "" or NULL, the dump is named <serial>-<UTC time>.json. In that case, no new file is
 * written if a dump of the same pinset exists; *ret then describes that dump.
 *
 * Returns 0, -EINVAL if @name is invalid (it must end in .json), -EEXIST if @name is taken, or an
 * error such as -ENOSPC, which leaves no file behind.
 */
int backups_make(struct backups *backups, const struct store_txn *txn,
		 const struct removed *removed, const char *name, struct backup *ret,
		 struct err *e);

/*
 * Deletes the oldest dumps beyond the number @rotate that was passed to backups_open. The following
 * dumps are spared:
 *   1. Dumps that a user has named.
 *   2. The newest dump that is over 24 hours old.
 *   3. The oldest automatically named dump of the last 24 hours. With many dumps per day, no dump
 *      would otherwise become old enough for rule 2.
 */
void backups_rotate(struct backups *backups);

/* Finds the dump with the lowest serial above @after. Returns 0, or -ENOENT if there is none. */
int backups_next(struct backups *backups, uint64_t after, struct backup *ret);

/* Finds the dump called @name. Returns 0, or -ENOENT if there is none. */
int backups_find(struct backups *backups, const char *name, struct backup *ret);

/* Returns whether the content of @fd, from the offset @from on, equals one of the dumps. */
bool backups_have(struct backups *backups, int fd, uint64_t from);

/* Opens a dump for reading. Returns a descriptor that the caller closes, or -errno. */
int backups_open_file(struct backups *backups, uint64_t serial);

/* Returns the number of pins in a dump, which pinfs stores in an extended attribute of the file.
 * Returns -ENODATA if the attribute is missing, for example because the file was copied. */
int64_t backups_pins(struct backups *backups, uint64_t serial);

/* Returns the Unix time when a dump was last added or removed, or 0 if it is unknown. */
int64_t backups_changed_ns(const struct backups *backups);

/* Deletes a dump. Returns 0, -EPERM if it is younger than 24 hours, or another -errno. */
int backups_remove(struct backups *backups, uint64_t serial, struct err *e);
