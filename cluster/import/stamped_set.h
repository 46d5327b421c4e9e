/*
 * A set of stamped pins: versions of folders in files/ that have a lineage (a version vector, see
 * types/lineage.h). The set can look up the versions of one folder, because their lineages share
 * writer IDs (types/stamp.h). For each pin, the set stores only a copy of the lineage and whether
 * the version is current.
 *
 * One thread at a time uses a set.
 */
#pragma once

#include "cluster/import/restore.h"

/* A zeroed struct is an empty set. */
struct stamped_set {
	struct buf records; /* for each pin, a header and its encoded lineage */
	struct buf keys;    /* the index: one entry for each writer of each record */
	bool is_sorted;     /* @keys is sorted by writer. */
	/* True if a version in the set descends from a pin without a lineage, as after editing an
	 * ordinary pin in files/. In that case, even an imported pin without a lineage can be an
	 * old state of a folder in the set. */
	bool has_origins;
};

/* Returns whether the set has no pins. */
static inline bool stamped_set_is_empty(const struct stamped_set *set)
{
	return set->records.len == 0;
}

/* Frees the contents of @set. */
void stamped_set_deinit(struct stamped_set *set);

/* Adds @pin if it has a lineage, and ignores it otherwise. Returns 0 or -ENOMEM. */
int stamped_set_add(struct stamped_set *set, const struct pin *pin);

/* Iterates over the current versions, skipping earlier ones. Set the cursor *@at to 0 first.
 * Returns 1 and the next CID, 0 at the end, or -ENOMEM. */
int stamped_set_next_present(const struct stamped_set *set, size_t *at, struct cid *ret);

/* Collects the versions that share a writer with @lineage in @ret, which must be empty. Returns 0
 * or -ENOMEM. In both cases, the caller frees @ret with stamped_set_free_found. */
int stamped_set_find(struct stamped_set *set, const struct lineage *lineage,
		     struct restore_versions *ret);

/* Frees the result of stamped_set_find. */
void stamped_set_free_found(struct restore_versions *found);
