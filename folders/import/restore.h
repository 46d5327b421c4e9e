/*
 * Decides whether an imported pin needs a new version vector. See docs/dev/merging.md.
 *
 * An import can roll a folder back, by restoring an old version. With its old vector, the restored
 * version would lose against the newer ones in the next merge, which would undo the rollback. So
 * the restored pin gets a new vector, which also includes those newer versions. A new folder that
 * is about to be merged with the restored one for its name counts as such a version.
 *
 * The function is pure, and borrows its input. Any thread may call it.
 */
#pragma once

#include "types/versions/version_vector.h"

/* One version of a folder. */
struct restore_version {
	struct version_vector vector;
	bool is_present;  /* true for a current version, false for an earlier one */
	bool is_suffixed; /* see version_info.suffixed */
};

/* An array of versions. It only needs to contain the versions of the restored folder, the present
 * versions with its name, and the relatives of those. */
struct restore_versions {
	struct restore_version *v;
	size_t n;
};

/* The input of restore_decide. */
struct restore {
	/* The version vector of the imported pin. That pin is a current version in the dump. */
	const struct version_vector *pin;
	struct restore_versions dumped, stored; /* the versions in the dump, and in the pinset */
	int64_t now_s;                          /* the current Unix time */
	/* Random bits for the ID of a new actor. The new version vector records the rollback under
	 * that actor. */
	uint64_t random_bits;
	const char *host; /* the name of this peer */
};

/* Decides which version vector the imported pin needs. The caller initialises and frees @ret.
 * Returns:
 * - 0 if the pin can be imported unchanged.
 * - 1 if the caller must replace the pin's vector by @ret. If an earlier import has already made
 *   the same rollback, @ret is a copy of the vector that the pin has in the pinset.
 * - -E2BIG if the new version vector would have too many entries.
 * - -ENOMEM. */
int restore_decide(const struct restore *restore, struct version_vector *ret);
