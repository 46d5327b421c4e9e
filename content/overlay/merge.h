/*
 * Decides whether a merge needs a conflict copy, and names the copy. Private to merge.c and
 * merge_copies.c. A *unit* is a group of files that is merged as one, such as the database X with
 * X-wal, and X is its *stem*. stamping.h has the public functions, and the rules for threads and
 * memory.
 */
#pragma once

#include "content/overlay/stamped.h"

/* The files that are merged as one, such as a database and its journal, in one version. */
struct unit {
	/* In the order of unit_suffixes; any can be absent. */
	struct stamped_entry files[UNIT_FILES];
};

/* Returns the stamp of the last version that wrote a file of @unit (entry_stamps.born). The stamp's
 * number is 0 if the unit has no file. */
struct stamp unit_born(const struct unit *unit);

/* Returns 1 if both units have the same files with the same bytes, 0 if not, or -errno. @names are
 * the names of the files. */
int units_are_equal(struct build *build, const struct entry_name names[UNIT_FILES],
		    const struct unit *a, const struct unit *b);

/* Sets @ret to the name for a conflict copy of @unit, such as "a.conflict-HOST-TIME.txt" for the
 * @true_stem "a.txt". HOST is the peer that wrote the unit, as the version vector @seen names it.
 * @attempt starts at 1; a higher one is added to the name, to avoid names that are taken. With the
 * unit's suffixes, the name has at most @name_max bytes. Returns 0 or -errno. */
int conflict_stem(struct build *build, const struct lineage *seen, const struct unit *unit,
		  struct entry_name true_stem, unsigned attempt, size_t name_max,
		  struct entry_name *ret);
