/*
 * Decides which version stands in for a present one that lacks blocks here. The terms are those of
 * store/versions/history.h.
 *
 * The module has no state, and only reads the store. Any thread may call it.
 */
#pragma once

#include "store/versions/history.h"

/* A version that stands in for a present one. */
struct substitute {
	struct cid cid;
	int64_t stored; /* see history_entry.stored */
};

/*
 * Finds the version that files/ shows while the pin @present cannot be fetched. That is
 * the latest version of the folder with a whole or usable copy, unless a user has removed the
 * folder since.
 *
 * But a peer never shows less than it has saved, so the substitute must have the last edit of
 * @viewer that the present version includes. If no version with a copy has that edit, the
 * substitute is the one that the edit has made.
 *
 * Returns 0, -errno, or -ENOENT in these cases:
 * - The present version is or was whole or usable here. After damage, older files must not take
 *   the place of those that programs have seen, since a backup would copy them.
 * - This peer is no holder, and the substitute would not be the base of the present version.
 * - This peer has no copy of the folder, or no other version qualifies.
 */
int fallback_find(const struct store_txn *txn, const struct cid *present,
		  const struct history_viewer *viewer, struct substitute *ret);
