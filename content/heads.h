/*
 * Reads the lineages of versions from the pinset. A lineage (types/lineage.h) records which edits a
 * version of a folder includes, like a version vector. The parameter @shown is a top-level name as
 * files/ shows it.
 *
 * Threads: any, with or without content.lock.
 * Ownership: the caller passes an empty lineage for a result, and frees it with lineage_deinit.
 */
#pragma once

#include "types/lineage.h"

struct content;

/* Reads the lineage of the version @cid, even if it has left the pinset. Leaves @ret empty if
 * @shown is an alias that ends with the last characters of @cid, as in "NAME~k3q7xyza" (names.h).
 * Returns 0 or -errno. */
int heads_read_lineage(struct content *content, const char *shown, const struct cid *cid,
		       struct lineage *ret);

/* Reads the lineage of the last version of a folder that was removed. Leaves @ret empty if there is
 * none, or if the folder still exists under any name. Returns 0 or -errno. */
int heads_find_removed(struct content *content, const char *shown, struct lineage *ret);

/* Searches for a version of the same name that includes all edits of @version, such as the result
 * of a merge. Earlier (replaced) versions do not count. Returns 1 with its CID in @ret, 0 if there
 * is none, or -errno. */
int heads_find_successor(struct content *content, const struct lineage *version, struct cid *ret);
