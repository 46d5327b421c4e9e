/*
 * Checks whether a data.mdb is intact, after a crash or after another program copied it while it
 * was changing. The functions open the file read-only, block while they read, and close it again.
 */
#pragma once

#include <stdatomic.h>

#include "store/store.h"

/* Checks data.mdb in a child process, because LMDB can crash on damaged pages. Call it before any
 * thread is started. A file that was closed cleanly is only opened; any other file is read
 * completely. Returns 0, -EBADMSG if the file is damaged, -ENOENT if there is no pinset, or another
 * -errno, for which store_open gives a message. */
int store_verify(const struct store_options *opt);

/*
 * Checks data.mdb like store_verify, but in this process, so use it only for a file that is
 * expected to be intact.
 *
 * If @end is not NULL, even a cleanly closed file is read completely, and there are two more
 * results: -ECANCELED if another thread sets *end, and -EINPROGRESS if the file contains a partly
 * applied import, or another unfinished change that takes several transactions (a large batch, see
 * store.h).
 */
int store_verify_here(const struct store_options *opt, const atomic_bool *end);
