/*
 * Writes the next increment of a copy of the store (increments.h). It finds the changed rows by
 * comparing the store with the copy and its increments. So it needs no record of the commits, and
 * also works after a crash, or after the data folder was restored. This header is private to
 * store/.
 *
 * Any thread that may block can call the function, except the writer thread.
 */
#pragma once

#include <stdint.h>

#include "store/store.h"

/*
 * Brings the copy in @folder, whose checksum is @of_copy, up to date. Returns 0, or an error that
 * leaves the copy and its increments as they were:
 * - -EINPROGRESS if an import or a large batch is only partly applied;
 * - -ENOENT if the copy has no file for increments, so it may be damaged;
 * - -ESTALE if the copy has other tables than the store;
 * - -EFBIG if the increments would be too many, or be larger than the store;
 * - -EBADMSG if the store is damaged, or -EUCLEAN if single pins are;
 * - -ECANCELED after store_stop_copy, or another -errno.
 */
int increments_append(struct store *store, const char *folder, uint64_t of_copy);
