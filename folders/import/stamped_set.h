/*
 * A set of stamped pins. Versions of one folder have actors in common, so the set uses the actors
 * as its index to find the other versions of a folder.
 *
 * For each pin, the set stores only a copy of the version vector, and whether the version is
 * current and suffixed.
 *
 * One thread at a time uses a set.
 */
#pragma once

#include "folders/import/restore.h"

/* A zeroed struct is an empty set. */
struct stamped_set {
	struct buf records; /* for each pin, a header and its encoded version vector */
	struct buf keys;    /* the index: the actors of each record, and a current one's name */
	bool is_sorted;     /* @keys is sorted by actor. */
	/* True if a folder in the set began as an ordinary pin, which a user then edited in files/.
	 * That pin is the folder's oldest state, but has no version vector. So if this flag is set,
	 * importing a pin without a vector can also roll a folder back. */
	bool has_origins;
};

/* Returns whether the set has no pins. */
static inline bool stamped_set_is_empty(const struct stamped_set *set)
{
	return set->records.len == 0;
}

/* Frees the contents of @set. */
void stamped_set_deinit(struct stamped_set *set);

/* Adds @pin if it has a version vector, and ignores it otherwise. @is_present says whether it
 * counts as a current version. Returns 0 or -ENOMEM. */
int stamped_set_add(struct stamped_set *set, const struct pin *pin, bool is_present);

/* Iterates over the current versions in @set. The caller sets the cursor *@at to 0 before the first
 * call. Each call copies the root CID of the next current version to @ret. Returns 1 if there was a
 * next version, 0 at the end, or -ENOMEM. */
int stamped_set_next_present(const struct stamped_set *set, size_t *at, struct cid *ret);

/* Appends to @ret the versions that have an actor in common with @vector, and the current versions
 * with its name. Returns 0 or -ENOMEM. In both cases, the caller frees @ret with
 * stamped_set_free_found. */
int stamped_set_find(struct stamped_set *set, const struct version_vector *vector,
		     struct restore_versions *ret);

/* Frees the result of stamped_set_find. */
void stamped_set_free_found(struct restore_versions *found);
