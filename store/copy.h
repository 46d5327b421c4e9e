/*
 * Makes and restores a consistent backup of data.mdb, the store's database file. The backup is
 * needed when data.mdb is damaged. For example, if another program copies data.mdb while pinfs is
 * writing to it, that program's copy can be inconsistent. A user who later puts that copy in place
 * of data.mdb gets a damaged store.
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
 * long list of changes that a user wrote to the mounted file named "batch".
 */
int store_copy(struct store *store, const char *folder, struct err *e);

/* Makes a running store_copy, and every later one, fail with -ECANCELED. Any thread may call it. */
void store_stop_copy(struct store *store);

/* Replaces the damaged data.mdb in opt->folder by the backup @from/data.mdb. The damaged file is
 * renamed to data.mdb.damaged, with a number appended if that name exists. If there is no backup,
 * pass NULL as @from; the damaged file is then only renamed. The store must not be open. Returns 0
 * or -errno. */
int store_replace(const struct store_options *opt, const char *from, struct err *e);
