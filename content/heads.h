/*
 * Reads the version vectors of versions from the pinset. The parameter @shown is a top-level name
 * as files/ shows it.
 *
 * Threads: any, with or without content.lock.
 * Ownership: the caller passes an empty vector for a result, and frees it with
 * version_vector_deinit.
 */
#pragma once

#include <limits.h>

#include "types/versions/version_vector.h"

struct content;

/*
 * Reads the version vector of the version @cid, which files/ shows under the name @shown. If that
 * version has left the pinset, uses this peer's own record of the vector. Returns 0 or -errno.
 *
 * If several pins have the same name, files/ shows all but one with the end of their CID as a
 * suffix, as in "NAME~k3q7xyza". A version that is written under such a name starts a new vector,
 * instead of extending that of @cid. So if @shown ends in the suffix for @cid, the function leaves
 * @ret empty and returns 0.
 */
int heads_read_vector(struct content *content, const char *shown, const struct cid *cid,
		      struct version_vector *ret);

/*
 * Reads the version vector of the last version that the folder @shown had before it was removed.
 * Returns 0 or -errno. Leaves @ret empty in these cases:
 *
 *   - The pinset has no such version.
 *   - The folder still exists, under this name or another one, as after a rename, or that is not
 *     known yet.
 */
int heads_find_removed(struct content *content, const char *shown, struct version_vector *ret);

/* Appends to @ret the CIDs (struct cid) of the successors of @version: the present versions, under
 * any name, that include all its edits, such as the result of a merge. A successor that has just
 * arrived can be missing. Returns 0 or -errno. */
int heads_list_successors(struct content *content, const struct version_vector *version,
			  struct buf *ret);

/* Works like heads_list_successors for all present versions that are related to @version. */
int heads_list_relatives(struct content *content, const struct version_vector *version,
			 struct buf *ret);

/* If the folder that files/ showed as @shown, with the version @cid, has recently been renamed,
 * replaces @shown by the new name. Returns 0 or -errno. */
int heads_follow_rename(struct content *content, const struct cid *cid, char shown[NAME_MAX + 1]);
