/*
 * Checks whether data.mdb, the LMDB file of the store, is intact. A crash can damage the file, and
 * a copy that was made during a write can be inconsistent. The functions open the file read-only,
 * block while they read, and close the file again.
 */
#pragma once

#include <stdatomic.h>

#include "store/store.h"

/*
 * Checks data.mdb in a child process, because LMDB can crash on damaged pages. Call it before any
 * thread is started. A file that was closed cleanly is only opened; any other file is read
 * completely.
 *
 * Returns 0, -EBADMSG if the file is damaged, -ENOENT if there is no pinset because the file is
 * missing or empty, or another -errno. Gives no error message. If the file could not be opened,
 * call store_open to get one.
 */
int store_verify(const struct store_options *opt);

/*
 * Checks data.mdb like store_verify, but in this process. Damaged pages can crash the caller, so
 * the file should be one that is expected to be intact.
 *
 * @end is a flag that cancels the check, or NULL. Passing a flag also requests a full check, so
 * even a cleanly closed file is read completely. With a flag, there are two more results:
 * - -ECANCELED if another thread sets *@end to true.
 * - -EINPROGRESS if the file contains an unfinished change that needs several transactions, such as
 *   a partly applied import. store.h calls such a change a large batch.
 */
int store_verify_here(const struct store_options *opt, const atomic_bool *end);
