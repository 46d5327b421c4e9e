/* The state that the files of folders/import/ keep for one import. The import owns it. */
#pragma once

#include "cluster/import/import_internal.h"
#include "folders/import/stamped_set.h"
#include "folders/versions/retention.h"

struct import_folders {
	struct retention_clock clock; /* the time when the request started */
	/* Hashes of the names in the lists of the result, so that no name is listed twice. */
	struct cid_set set_back, expired, deleted;
	struct stamped_set dumped; /* the pins of the dump that have a version vector */
	/* The pins that roll a folder back. Each was given a new version vector, so that no merge
	 * undoes the rollback (restore.h). */
	struct cid_set restored;
};

/* Returns the state that import_folders_new has created for @import. */
static inline struct import_folders *import_folders_of(const struct import *import)
{
	return import->hook_state;
}
