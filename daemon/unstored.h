/*
 * Warns about data in files/ that exists only on this machine. There are two kinds:
 * - Uncommitted changes, which are not part of a pin yet.
 * - Versions (pinned states of a folder) that no other member has copied.
 *
 * Any thread may call these functions. They keep no state.
 */
#pragma once

struct folders;
struct store;

/*
 * Calls @say with a warning for each entry of files/ that has data only on this machine. The
 * function makes two searches:
 * - It searches @data_folder for entries with uncommitted changes.
 * - It searches @store for entries whose last version no other member has.
 * Pass NULL for @data_folder or @store to skip that search.
 */
void unstored_each(const char *data_folder, struct store *store,
		   void (*say)(void *arg, const char *sentence), void *arg);

/* Writes the warnings of unstored_each to the log. */
void unstored_log(const char *data_folder, struct store *store);

/* Reports the uncommitted changes in @data_folder as warnings in the mount's file health/problems.
 * Call this function for an offline or read-only peer, which will not commit the changes. */
void unstored_report(const char *data_folder, struct folders *folders);
