/*
 * Renders a census for users: status/conflicts, and lines of events and health/problems. A census
 * (census.h) lists the folders of files/ that have unmerged versions or conflict copies.
 *
 * Private to folders/. The module has no state. Any thread may call it.
 */
#pragma once

#include "folders/merging/census.h"
#include "types/problem.h"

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

/* Reports the names whose versions stay unmerged. @config_folder is NULL if fuse.merge is on, and
 * otherwise the folder of the service.json in which users can turn it on. */
void census_report(const struct census *census, const char *config_folder,
		   struct problems *problems);
