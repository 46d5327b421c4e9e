/*
 * Detects that many top-level names were removed in files/ within the last day, as by `rm -rf *`.
 *
 * pinfs normally refuses to remove many pins in a short time (the mass-removal limit). That limit
 * does not apply to names that were created by writing to files/, so removing many of them
 * succeeds. To let users notice a mistake in time to restore the names, health/problems shows a
 * warning. The warning depends only on the pinset, so all members show it, also after a restart,
 * until their users dismiss it.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/safety/dismissals.h"
#include "store/store.h"
#include "types/versions/version_info.h"

/* The recent removals that one scan has found among the earlier versions: the pins that are
 * retained for a while after their name was replaced or removed. Start with a zeroed struct. */
struct removed_names {
	const struct dismissals *dismissals; /* What these cover does not count. It may be NULL. */
	int64_t *times;                      /* the Unix time of each of the @n removals */
	size_t n;
	/* The number of names that still exist. Counting stops when further names could not change
	 * whether removed_names_report warns. */
	size_t present;
	/* removed_names_add looks up in the store whether a removed name exists again. @folder and
	 * @has_returned cache the last such lookup: the name, and the result. */
	char folder[256];
	bool has_returned; /* @folder exists again */
};

/*
 * Adds the removal of the earlier version @pin to @names, if all of the following are true:
 * - @pin became an earlier version because its name was removed, less than a day before @now.
 * - The name has not been restored or created again since.
 * - The name does not look like a temporary file of an editor.
 *
 * @info is the version_info of @pin. Returns 0 or a negative errno.
 */
int removed_names_add(struct removed_names *names, const struct store_txn *txn,
		      const struct pin *pin, const struct version_info *info, int64_t now);

/* Counts the names that still exist in @store, to compare them with the removed ones. Call it after
 * the last removed_names_add. Returns 0 or a negative errno. */
int removed_names_count(struct removed_names *names, struct store *store);

/*
 * Adds a problem if many names were removed in a burst, which is a series of
 * removals less than a minute apart. A burst has many names in either of these cases:
 * - It has more than 100 names.
 * - It has at least three names, and these are more than a tenth of all names.
 *
 * Call it after removed_names_count.
 */
void removed_names_report(const struct removed_names *names, struct problems *problems);

/* Frees the recorded removals, and zeroes @names. */
void removed_names_deinit(struct removed_names *names);
