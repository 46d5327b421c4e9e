/*
 * Makes a consistent backup of data.mdb, the store's database file. The backup is
 * needed when data.mdb is damaged. For example, if another program copies data.mdb while pinfs is
 * writing to it, that program's copy can be inconsistent. A user who later puts that copy in place
 * of data.mdb gets a damaged store.
 *
 * A backup consists of a copy of the file, and of the rows that have changed since (increments.h).
 * restore.h reads both.
 *
 * Any thread that may block can call these functions, except the writer thread.
 */
#pragma once

#include "store/store.h"
#include "util/err.h"

/*
 * Makes a backup: copies the database, as of its last commit, to a new file, verifies the file, and
 * renames it to @folder/data.mdb. Sets the file's mtime to the time of the pinset's last change.
 * The function reads that time just before copying, so the backup may contain changes that are
 * slightly newer than its mtime.
 *
 * Returns 0 or -errno. -ENOSPC means that the copy would use more than half of the free space.
 * -EINPROGRESS means that a large change is only partly applied. Such a change is an import, or a
 * long list of changes that a user wrote to the mounted file named "batch". -EUCLEAN means that
 * pins are damaged. A read-only store is copied in both cases.
 */
int store_copy(struct store *store, const char *folder, struct err *e);

/* Reads the counters of the store like store_info_read. Returns -EINPROGRESS while an import or a
 * large batch is only partly applied, because no copy or dump may be made then. */
int store_info_read_settled(struct store *store, struct store_info *ret);

/* Brings the backup in @folder up to date by appending an increment. Makes a new copy instead if
 * @replaces is true, or if the increment cannot be appended: for example, the copy is missing or
 * damaged, or the pinset was replaced. If the disk lacks room for a new copy, deletes the
 * increments of other copies, and falls back to an increment. Returns the same as store_copy. */
int store_copy_update(struct store *store, const char *folder, bool replaces, struct err *e);

/* Makes a running copy or update, and every later one, fail with -ECANCELED. Any thread may call
 * it. */
void store_stop_copy(struct store *store);
