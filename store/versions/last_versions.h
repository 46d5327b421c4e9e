/*
 * Finds the versions of a folder under all its names, and tells them from other pins. Two modules
 * build on that: content/fallback.h decides which version stands in for a present one, and
 * folders/versions/last_fate.h how long a last version stays (history.h).
 *
 * A version belongs to its folder, and not to its name: after a rename or an import, it stands in
 * for the present version that covers it, even under another name. Only versions without stamps are
 * compared by name and time.
 *
 * The module has no state. Any thread may call the functions that only read.
 */
#pragma once

#include "store/versions/history.h"
#include "store/versions/notes.h"

/* Returns whether @entry is a version of the folder. A present pin that another program has made is
 * not: it merely has the same name. */
bool last_versions_is_version(const struct history_entry *entry);

/* Returns whether the stamps prove that two versions belong to different folders. */
bool last_versions_are_unrelated(const struct version_vector *a, const struct version_vector *b);

/* Appends the escaped and terminated name of the pin @row to @names, unless it is among them. Skips
 * a pin that has no name or cannot be decoded. Returns 0 or -ENOMEM. */
int last_versions_add_name(const struct store_txn *txn, const struct pin_row *row,
			   struct buf *names);

/* Fills the empty @ret with the names under which this peer may have versions of the folder of
 * @pin, whose vector is @vector. Each is escaped and terminated, and the name of @pin comes first.
 * Returns 0 or -ENOMEM. */
int last_versions_list_names(const struct store_txn *txn, const struct pin *pin,
			     const struct version_vector *vector, struct buf *ret);

/* Works like history_read_vector, but a version without stamps gets the vector of an origin, which
 * the versions that were made from it cover. */
int last_versions_read_vector(const struct store_txn *txn, const char *folder,
			      const struct history *history, const struct history_entry *entry,
			      struct version_vector *ret);

/* A former holder may have its latest copy of a folder only because of a record (records.h). This
 * function makes that copy a last version again, if the present version @unfetched covers it. Call
 * it on the writer's thread when a fetch has failed. Returns 0 or -errno. */
int last_versions_reclaim(struct store_txn *txn, const struct cid *unfetched);
