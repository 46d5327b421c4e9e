/* Names what a peer has of files/ that the cluster does not have. Any thread. */
#pragma once

struct cluster;
struct store;

/* Calls @say with a sentence for each name that has changes in @data_folder, and for each one that
 * the pinset in @store has stored, but that no other member has yet. Both may be NULL. */
void unstored_each(const char *data_folder, struct store *store,
		   void (*say)(void *arg, const char *sentence), void *arg);
/* The same, as warnings in the log. */
void unstored_log(const char *data_folder, struct store *store);
/* For a peer that will not store the changes in @data_folder: adds them to health/problems. */
void unstored_report(const char *data_folder, struct cluster *cluster);
