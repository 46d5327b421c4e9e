/*
 * Detects the folders that have stayed although an import has displaced them, because another peer
 * has merged or edited the displaced version before it heard of the import.
 *
 * A folder that the dump has gets the version vector of a restore, which wins against such a merge
 * (folders/import/restore.h). A folder that the dump lacks has no pin that could carry one. So it
 * stays with all its files, and health/problems reports that until the displaced version expires.
 * The report depends only on the pinset and its history, so all members show it.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use. Start with a
 * zeroed struct.
 */
#pragma once

#include "cluster/safety/dismissals.h"
#include "store/pinset.h"

struct undone_imports {
	const struct dismissals *dismissals; /* What these cover does not count. It may be NULL. */
	struct undone_import *folders;
	size_t n;
};

/* Looks at the earlier version @pin, which is in @row. Returns 0 or -errno. */
int undone_imports_add(struct undone_imports *undone, const struct cluster *cluster,
		       const struct store_txn *txn, const struct pin_row *row,
		       const struct pin *pin);

/* Adds a problem for each folder that was found. */
void undone_imports_report(const struct undone_imports *undone, struct problems *problems);

/* Frees the list, and zeroes @undone. */
void undone_imports_deinit(struct undone_imports *undone);
