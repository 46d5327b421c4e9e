/*
 * Lists all that this peer has of the past of one name in files/: the earlier versions in the
 * pinset, the last versions (history.h), and the versions of closed records (records.h).
 *
 * The caller owns the list, which does not point into the store. Any thread may call the functions.
 */
#pragma once

#include "store/store.h"
#include "types/cid.h"
#include "util/buf.h"

/* A zeroed struct is an empty list. */
struct earlier_versions {
	/* An array of struct cid without duplicates. The first @n_pinned ones are in the pinset. */
	struct buf cids;
	size_t n_pinned;
	/* The Unix times at which the oldest and the newest version were stored, if there is any.
	 */
	int64_t oldest_ms, newest_ms;
	bool is_removed; /* The name has no present version. */
};

/* Fills the empty @ret for @folder, a name as name_folder escapes it. A present version that this
 * peer holds is left out, even if it has a closed record. Returns 0 or -errno. */
int earlier_versions_read(const struct store_txn *txn, const char *folder,
			  struct earlier_versions *ret);

/* Returns the number of versions. */
static inline size_t earlier_versions_count(const struct earlier_versions *versions)
{
	return versions->cids.len / sizeof(struct cid);
}

/* Returns the array of their CIDs. */
static inline const struct cid *earlier_versions_cids(const struct earlier_versions *versions)
{
	return (const void *)versions->cids.data;
}

/* Frees the CIDs, and leaves an empty list. */
void earlier_versions_deinit(struct earlier_versions *versions);
