/*
 * Warns about data in files/ that exists only on this machine. There are two kinds:
 * - Uncommitted changes, which are not part of a pin yet.
 * - Versions (pinned states of a folder) that no other member has copied.
 *
 * Any thread may call these functions. They keep no state.
 */
#pragma once

struct cluster;
struct store;

/* Calls @say with a warning for each entry of files/ that has uncommitted changes in @data_folder,
 * and for each entry whose last version in @store is on no other member. The first check is skipped
 * if @data_folder is NULL, and the second if @store is NULL. */
void unstored_each(const char *data_folder, struct store *store,
		   void (*say)(void *arg, const char *sentence), void *arg);

/* Writes the warnings of unstored_each to the log. */
void unstored_log(const char *data_folder, struct store *store);

/* Reports the uncommitted changes in @data_folder as warnings in the mount's file health/problems.
 * Call this function for an offline or read-only peer, which will not commit the changes. */
void unstored_report(const char *data_folder, struct cluster *cluster);
