/*
 * Makes and restores a consistent backup of data.mdb, the store's database file. The backup is
 * needed when data.mdb is damaged. For example, another program may copy data.mdb while pinfs is
 * writing to it, and a user may later restore that inconsistent copy.
 *
 * Any thread that may block can call these functions, except the writer thread.
 */
#pragma once

#include "store/store.h"
#include "util/err.h"

/* Copies the last commit to a new file, verifies the file, and renames it to @folder/data.mdb. The
 * file's mtime is the time of the pinset's last change. That time is read just before copying, so
 * the file may contain slightly later changes.
 *
 * Returns 0 or -errno. -ENOSPC means that the copy would use more than half of the free space.
 * -EINPROGRESS means that a large change is only partly applied. Such a change is an import, or a
 * long list of changes that a user wrote to the mounted file named "batch". */
int store_copy(struct store *store, const char *folder, struct err *e);

/* Makes a running store_copy, and every later one, fail with -ECANCELED. Any thread may call it. */
void store_stop_copy(struct store *store);

/* Replaces the damaged data.mdb in opt->folder by the backup @from/data.mdb. The damaged file is
 * renamed to data.mdb.damaged, with a number appended if that name exists. If there is no backup,
 * pass NULL as @from; the damaged file is then only renamed. The store must not be open. Returns 0
 * or -errno. */
int store_replace(const struct store_options *opt, const char *from, struct err *e);
