/*
 * Finds the folders that are *gone*: their last state has left the pinset after a given time, so
 * that only this peer's records (records.h) have it. It also makes the dump that brings them back.
 *
 * The rules are:
 *   1. Each name is judged by its own records, so the folders need not have existed at one time.
 *   2. A folder is also gone if another one was made under its name afterwards. It then returns
 *      under a free name, beside the new one.
 *   3. A version is not gone if it has a later record, as after a rename.
 *   4. A folder that was deleted in files/, and has lost its earlier version too, *stays deleted*
 *      if its deletion was no part of the accident. That is so if another gone folder has got its
 *      last state afterwards, or has lost its present version over a minute later.
 *
 * Times are Unix times in milliseconds. The caller owns the struct, which one thread at a time may
 * use. It does not point into the store.
 */
#pragma once

#include <stdatomic.h>

#include "store/versions/timeline.h"
#include "util/spool.h"

/* The last state of a folder. */
struct gone_version {
	struct record_key key;
	int64_t opened_ms, closed_ms; /* those of its record */
	uint64_t cid_hash, serial;
	size_t name_at;     /* see gone_name */
	bool is_concurrent; /* The previous entry is an unmerged version of the same folder. */
	bool is_temporary;  /* see name_is_temporary */
	bool is_made_anew;  /* rule 2 */
	bool is_outdated;   /* Other peers can have had later states. */
	bool was_deleted;   /* It had become an earlier version before it left the pinset. */
	bool stays_deleted; /* rule 4 */
};

/* Set the first three fields, and zero the others. */
struct gone {
	int64_t since_ms; /* Only records that have closed after this time count. */
	/* Returns whether a record that has closed at @time_ms does not count. It may be NULL. */
	bool (*ignores)(const void *arg, int64_t time_ms);
	const void *arg;

	struct gone_version *versions;
	size_t n;
	struct buf names, sightings; /* private */
};

/* Looks at the records of one name. Returns 1 if its folder may be gone, 0 if not, or -errno. */
int gone_add(struct gone *gone, const struct store_txn *txn, const struct timeline *timeline);

/* Applies the rules 3 and 4. Call it after the last gone_add. */
void gone_finish(struct gone *gone);

/* Returns the name of @version as files/ has shown it. */
const char *gone_name(const struct gone *gone, const struct gone_version *version);

/* Frees the lists, and zeroes @gone. */
void gone_deinit(struct gone *gone);

/* Receives the names in files/ that a folder had and that it gets. Returns 0 or -errno. */
typedef int (*gone_name_fn)(void *arg, const char *former_name, const char *name);

/*
 * Appends the dump whose import brings back the folders that are gone since @since_ms. It has the
 * method "merge", so the import removes nothing. Calls @each for each folder, unless it is NULL.
 * Reads all records, so it must not run on an event loop.
 *
 * Returns 0, -ENODATA with advice if no folder is gone, -ECANCELED once another thread has set
 * *@abort, or another -errno.
 */
int gone_dump(const struct store_txn *txn, int64_t since_ms, const atomic_bool *abort,
	      gone_name_fn each, void *arg, struct spool *out, struct err *e);
