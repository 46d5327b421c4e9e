/*
 * Decides whether an imported pin needs a new lineage. See docs/merging.md.
 *
 * An import can roll a folder back, by restoring an old version. With its old lineage, the restored
 * version would lose against the newer ones in the next merge, which would undo the rollback. So
 * the restored pin gets a new lineage, which also includes those newer versions.
 *
 * The function is pure, and borrows its input. Any thread may call it.
 */
#pragma once

#include "types/lineage.h"

/* One version of a folder. */
struct restore_version {
	struct lineage lineage;
	bool is_present; /* true for a current version, false for an earlier one */
};

/* An array of versions. It only needs to contain the versions of the restored folder. */
struct restore_versions {
	struct restore_version *v;
	size_t n;
};

/* The input of restore_decide. */
struct restore {
	/* The lineage of the imported pin. That pin is a current version in the dump. */
	const struct lineage *pin;
	struct restore_versions dumped, stored; /* the versions in the dump, and in the pinset */
	int64_t now_s;                          /* the current Unix time */
	/* Random bits for the ID of a new actor. The new lineage records the rollback under that
	 * actor. */
	uint64_t random_bits;
	const char *host; /* the name of this peer */
};

/* Decides which lineage the imported pin needs. The caller initialises and frees @ret. Returns:
 * - 0 if the pin can be imported unchanged.
 * - 1 if the caller must replace the pin's lineage by @ret. If an earlier import has already made
 *   the same rollback, @ret is a copy of the lineage that the pin has in the pinset.
 * - -E2BIG if the new version vector would have too many entries.
 * - -ENOMEM. */
int restore_decide(const struct restore *restore, struct lineage *ret);
