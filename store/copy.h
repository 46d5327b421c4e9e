/*
 * Makes and restores a consistent backup of data.mdb. The backup replaces a damaged store, for
 * example one that another program copied while it was changing.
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
 * -EINPROGRESS means that a change that needs several transactions is only partly applied: an
 * import, or a long list of changes from the file `batch` of the mount. */
int store_copy(struct store *store, const char *folder, struct err *e);

/* Makes a running store_copy, and every later one, fail with -ECANCELED. Any thread may call it. */
void store_stop_copy(struct store *store);

/* Renames data.mdb in opt->folder to data.mdb.damaged, with a number appended if that name exists.
 * Then copies the backup @from/data.mdb to opt->folder, unless @from is NULL. The store must not be
 * open. Returns 0 or -errno. */
int store_replace(const struct store_options *opt, const char *from, struct err *e);
