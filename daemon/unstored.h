/*
 * Warns about data in files/ that exists only on this machine: uncommitted changes, which are not
 * part of a pin yet, and versions (pinned states of a folder) that no other member has copied. Any
 * thread may call these functions. They keep no state.
 */
#pragma once

struct cluster;
struct store;

/* Calls @say with a warning for each entry of files/ that has uncommitted changes in @data_folder,
 * and for each entry whose last version in @store is on no other member. A NULL @data_folder or
 * @store skips that check. */
void unstored_each(const char *data_folder, struct store *store,
		   void (*say)(void *arg, const char *sentence), void *arg);

/* Writes the warnings of unstored_each to the log. */
void unstored_log(const char *data_folder, struct store *store);

/* Adds warnings to the file health/problems of the mount about the uncommitted changes that
 * @data_folder contains. It is meant for an offline or read-only peer, which will not commit
 * them. */
void unstored_report(const char *data_folder, struct cluster *cluster);
