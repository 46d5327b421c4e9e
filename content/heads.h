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

#include "types/version_vector.h"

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
 *   - The folder still exists, under this name or another one, as after a rename.
 */
int heads_find_removed(struct content *content, const char *shown, struct version_vector *ret);

/* Searches for a successor of @version: a version with the same name that includes all edits of
 * @version, such as the result of a merge. Earlier (replaced) versions are ignored. Returns 1 with
 * the successor's CID in @ret, 0 if there is no successor, or -errno. */
int heads_find_successor(struct content *content, const struct version_vector *version,
			 struct cid *ret);

/* If the folder that files/ showed as @shown, with the version @cid, has recently been renamed,
 * replaces @shown by the new name. Returns 0 or -errno. */
int heads_follow_rename(struct content *content, const struct cid *cid, char shown[NAME_MAX + 1]);
