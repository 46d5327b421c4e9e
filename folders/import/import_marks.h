/*
 * Finds the pins of a dump that roll a folder back, and gives each of them the lineage of a restore
 * (restore.h), so that no later merge undoes the rollback. The changed pins are added to the dump,
 * so they are committed and replicated with it.
 *
 * The thread that compares the dump with the pinset calls these functions, and owns the struct.
 */
#pragma once

#include "folders/import/stamped_set.h"
#include "types/cid_set.h"

struct import;
struct pin_row;

/* The state of one search for pins that roll a folder back, and so must be marked as restored (see
 * restore.h). Marking gives a pin a new version vector, so that no later merge undoes the rollback.
 *
 * The caller sets @import and zeroes the other fields. It then calls import_marks_note_stored for
 * the pins of the pinset, import_marks_note_difference for each pin in which the dump differs, and
 * finally import_marks_add. */
struct import_marks {
	struct import *import;
	/* The versions that were in the pinset before the dump was opened. Only these can be rolled
	 * back. */
	struct stamped_set stored;
	struct cid_set differing; /* the stored versions that the loader lacks or changes */
	struct buf pins;          /* the marked pins that wait for import_marks_add */
};

/* Frees the contents of @marks. */
void import_marks_deinit(struct import_marks *marks);

/* Adds @pin, a pin of the current pinset, to marks->stored if it is a version that the import could
 * roll back. @row is the pin's row in the store. Call it before the dump is compared with the
 * pinset. Returns 0 or -ENOMEM. */
int import_marks_note_stored(struct import_marks *marks, const struct pin_row *row,
			     const struct pin *pin);

/* Records a pin that differs between the pinset (@stored) and the dump (@dumped), and marks @dumped
 * if it rolls a folder back. The side that lacks the pin is NULL. Returns 0 or -errno. */
int import_marks_note_difference(struct import_marks *marks, const struct pin *stored,
				 struct pin *dumped);

/* Adds the marked pins to the loader after the comparison, and leaves the loader sealed. Returns 0
 * or -errno. */
int import_marks_add(struct import_marks *marks);
