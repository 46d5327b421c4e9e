/*
 * A compact set of CIDs. The caller can attach a 64-bit value, called a note, to each CID. The set
 * stores only a 64-bit hash of each CID, computed with a key that the process chooses at random.
 * Collisions do not occur in practice, and cannot be constructed without the key. A set owns its
 * memory, and one thread at a time may use a set.
 *
 * A set can hold millions of CIDs, so it does not use util/hash_table.h, which needs a struct
 * hash_link and an allocation for each CID. Instead, the hashes are in a flat array with linear
 * probing. The array needs about 20 bytes per CID, or 40 with notes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"

struct cid_set {
	uint64_t *slots; /* the hashes of the CIDs; 0 marks a free slot */
	uint64_t *notes; /* the note for each slot; NULL if the set has no notes */
	size_t n, cap;   /* number of CIDs, and number of slots (a power of two) */
};

/* Initialises an empty set. */
void cid_set_init(struct cid_set *set);

/* Frees the memory of the set, and leaves it empty. */
void cid_set_deinit(struct cid_set *set);

/* Adds a CID. Returns 0 if it is new, 1 if it was in the set already, or -ENOMEM. */
int cid_set_add(struct cid_set *set, const struct cid *cid);

/*
 * Adds a CID with a note, or looks up the note of a CID that is in the set already. Returns:
 * - 0 if @cid is new. The function has added @cid with the note *@note.
 * - 1 if @cid was in the set already. The function has copied the stored note to *@note.
 * - -ENOMEM.
 *
 * Do not mix this function with cid_set_add on one set.
 */
int cid_set_note(struct cid_set *set, const struct cid *cid, uint64_t *note);

/* Returns whether @cid is in the set. */
bool cid_set_has(const struct cid_set *set, const struct cid *cid);
