/*
 * Finds the pins of a dump that roll a folder back, and gives each of them the version vector of a
 * restore (restore.h), so that no later merge undoes the rollback. The changed pins are added to
 * the dump, so they are committed and replicated with it.
 *
 * The thread that compares the dump with the pinset calls these functions, and owns the struct.
 */
#pragma once

#include "folders/import/stamped_set.h"
#include "types/cid_set.h"

struct import;
struct pin_row;
struct version_record;

/* The state of one search. The caller sets @import and zeroes the other fields. It then calls
 * rollbacks_note_stored for the pins of the pinset, rollbacks_note_record for the records,
 * rollbacks_note_difference for each pin in which the dump differs, and finally rollbacks_add. */
struct rollbacks {
	struct import *import;
	/* The versions that were in the pinset before the dump was opened. Only these can be rolled
	 * back. */
	struct stamped_set stored;
	struct cid_set differing; /* the stored versions that the loader lacks or changes */
	struct buf pins;          /* the restored pins that wait for rollbacks_add */
};

/* Frees the contents of @rollbacks. */
void rollbacks_deinit(struct rollbacks *rollbacks);

/* Adds @pin, a pin of the current pinset, to rollbacks->stored if it is a version that the import
 * could roll back. @row is the pin's row in the store. Call it before the dump is compared with the
 * pinset. Returns 0 or -ENOMEM. */
int rollbacks_note_stored(struct rollbacks *rollbacks, const struct pin_row *row,
			  const struct pin *pin);

/* Does the same for the @pin of a closed @record, which counts as an earlier version. */
int rollbacks_note_record(struct rollbacks *rollbacks, const struct version_record *record,
			  const struct pin *pin);

/* Records a pin that differs between the pinset (@stored) and the dump (@dumped), and gives @dumped
 * a new version vector if it rolls a folder back. The side that lacks the pin is NULL. Returns 0 or
 * -errno. */
int rollbacks_note_difference(struct rollbacks *rollbacks, const struct pin *stored,
			      struct pin *dumped);

/* Adds the restored pins to the loader after the comparison, and leaves the loader sealed. Returns
 * 0 or -errno. */
int rollbacks_add(struct rollbacks *rollbacks);
