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
 * the file may contain slightly later changes. Returns 0, -ENOSPC if the copy would use more than
 * half of the free space, -EINPROGRESS if an import or another change that takes several
 * transactions (a large batch, see store.h) is only partly applied, or another -errno. */
int store_copy(struct store *store, const char *folder, struct err *e);

/* Makes a running store_copy, and every later one, fail with -ECANCELED. Any thread may call it. */
void store_stop_copy(struct store *store);

/* Renames data.mdb in opt->folder to data.mdb.damaged, with a number appended if that name exists.
 * Unless @from is NULL, then copies @from/data.mdb into its place. The store must not be open.
 * Returns 0 or -errno. */
int store_replace(const struct store_options *opt, const char *from, struct err *e);
