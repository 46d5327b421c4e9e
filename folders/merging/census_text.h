/*
 * Renders a census for users: status/conflicts, and lines of events and health/problems. A census
 * (census.h) lists the folders of files/ that have unmerged versions or conflict copies.
 *
 * Private to folders/. The module has no state. Any thread may call it.
 */
#pragma once

#include "folders/merging/census.h"

/* Appends the text of status/conflicts: the sorted paths of the conflict copies, one per line.
 * Returns 0 or a negative errno. */
int census_list_conflicts(const struct census *census, struct buf *out);

/*
 * Appends the path of each conflict copy to @out. Each path is relative to files/, and ends with a
 * zero byte. The pin of a folder has room for only a limited number of these paths.
 *
 * Returns 0 if the list is complete, 1 if some paths are missing because of that limit, or a
 * negative errno.
 */
int census_conflict_paths(const struct census *census, struct buf *out);

/* Reports a "conflict" event to users for each conflict copy that @census lists and the previous
 * census @old does not. Skips pins whose serial (their number in the store) is below @first_serial.
 * For the first census, the caller uses @first_serial to skip the pins that were stored before the
 * peer started. */
void census_announce_conflicts(struct cluster *cluster, const struct census *old,
			       const struct census *census, uint64_t first_serial);

/* Appends a line for health/problems for each name whose versions cannot be merged, or have
 * remained unmerged for five minutes. After 20 lines, one more line gives the number of the
 * remaining names. If the setting fuse.merge is off, pass this peer's @config_folder, so that the
 * line can say how to turn merging on; otherwise pass NULL. Returns 0 or a negative errno. */
int census_explain(const struct census *census, const char *config_folder, struct buf *out);
