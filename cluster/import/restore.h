/*
 * Decides whether an imported pin must be marked as restored. See docs/merging.md.
 *
 * An import that rolls a folder of files/ back brings an old version. A merge could not tell this
 * old version from the outdated version of a member that was offline, and would undo the import. So
 * the restored pin gets a new lineage (its version vector, see types/lineage.h) that includes the
 * undone versions.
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
	/* Random bits for a new writer ID, the key under which the new lineage records the restored
	 * version (types/stamp.h). */
	uint64_t random_bits;
	const char *host; /* the name of this peer */
};

/* Decides which lineage the imported pin needs. The caller initialises and frees @ret. Returns:
 * - 0 if the pin can be imported unchanged.
 * - 1 if the pin's lineage must be replaced by @ret. If an earlier import has already restored the
 *   pin, @ret is a copy of the stored pin's lineage.
 * - -E2BIG if the new lineage would have too many writers.
 * - -ENOMEM. */
int restore_decide(const struct restore *restore, struct lineage *ret);
