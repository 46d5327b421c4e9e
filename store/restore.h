/*
 * Reads a copy of the store together with its increments (copy.h): it replaces a damaged store by
 * them, or opens them for reading. The folder of the copy is never changed. Verify the copy first
 * (store_verify), because a damaged one can crash the process. Increments that cannot be used cause
 * a warning in the log.
 *
 * Any thread that may block can call these functions.
 */
#pragma once

#include "store/store.h"
#include "util/err.h"

/* Replaces the damaged data.mdb in opt->folder by the copy in the folder @from. The damaged file is
 * renamed to data.mdb.damaged, with a number appended if that name exists. If there is no copy,
 * pass NULL as @from; the damaged file is then only renamed. The store must not be open. Returns 0
 * or -errno. */
int store_replace(const struct store_options *opt, const char *from, struct err *e);

/* Works like store_open for a read-only store that may be a copy. Increments are applied in a
 * temporary file. If that is impossible, the function warns, and opens the copy without them. */
int store_open_copy(const struct store_options *opt, struct mbox *loop, struct store **ret,
		    struct err *e);

/* Advances *@info, the counters of the data.mdb of the copy in @folder, to those of its last intact
 * increment, if it has one. It reads the whole copy. Returns 0 or -errno. */
int store_increments_advance(const char *folder, struct store_info *info);
