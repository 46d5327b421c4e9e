/* What users read of a census: status/conflicts, and lines of events and health/problems. Any
 * thread. Private to cluster/versions/. */
#pragma once

#include "cluster/versions/census.h"

/* Appends a line for each conflict copy that a head lists, in sorted order. */
int census_list_conflicts(const struct census *census, struct buf *out);
/* As versions_conflict_paths. */
int census_conflict_paths(const struct census *census, struct buf *out);
/* Writes an event for each conflict copy that @census lists and @old does not. Pins with a serial
 * below @first_serial are left out. */
void census_announce_conflicts(struct cluster *c, const struct census *old,
			       const struct census *census, uint64_t first_serial);
/* Appends a line for each name whose versions stay apart. @config_folder: that of this peer if
 * fuse.merge is off; otherwise NULL. */
int census_explain(const struct census *census, const char *config_folder, struct buf *out);
