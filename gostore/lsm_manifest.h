/*
 * Reads the manifest of pebble and leveldb, which says which tables and logs are in use. Other
 * files are obsolete, and may have entries that were deleted since. Any thread may call the
 * function.
 */
#pragma once

#include "gostore/lsm_entry.h"

/* The files that are in use, by the numbers in their names. */
struct lsm_live {
	uint64_t *tables; /* in ascending order */
	size_t n_tables;
	uint64_t log;      /* Logs from this number on are in use. */
	uint64_t previous; /* an older log that is also in use, or 0 */
	/* the sequence number of the store's newest entry when the manifest was written */
	uint64_t version;
};

/* Parses the manifest @file. Returns 0 or -errno. After a success, the caller frees
 * @ret->tables. */
int lsm_manifest_read(const struct lsm_file *file, struct lsm_live *ret, struct err *e);
