/* What merge.c and merge_copies.c share. */
#pragma once

#include "content/overlay/stamped.h"

/* The files of one side of a unit. An entry is absent if that side lacks the file. */
struct unit {
	struct stamped_entry files[UNIT_FILES];
};

/* The stamp with which the files of the unit were born; no stamp: it has no file. */
struct stamp unit_born(const struct unit *unit);
/* Whether both have the same files with the same bytes: 1 or 0. @names: of the files. */
int units_are_equal(struct build *build, const struct entry_name names[UNIT_FILES],
		    const struct unit *a, const struct unit *b);

/* The stem for the conflict copy of @unit, which had @stem. @seen knows the host of its writer.
 * @attempt counts from 1, for names that are taken. The names of the copy have at most @name_max
 * bytes.
 */
int conflict_stem(struct build *build, const struct lineage *seen, const struct unit *unit,
		  struct entry_name true_stem, unsigned attempt, size_t name_max,
		  struct entry_name *ret);
