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
 * Finds the version that files/ shows to @viewer while the pin @present cannot be fetched. Two aims
 * limit the choice: a user never gets older files than those already seen, and a peer never shows
 * less than it has saved. tests/unit/content/test_fallback.c has a test for each row of this table.
 * The *own edit* is the last edit of @viewer that the present version includes, if there is one.
 *
 *      case                                                     result
 *
 * The copy of the present version:
 *  1.  It is or was whole or usable. A backup would copy the    no substitute
 *      older files in place of those that programs have seen.
 *  2.  Kubo has lost its pin, and no check has followed yet.    no substitute
 *  3.  It has awaited holes and was never whole, even if a      the search begins
 *      handover has marked it as formerly pinned.
 *
 * Each version with the present name or a former one:
 *  4.  It is whole, probably whole or usable.                   it has a copy
 *  5.  Kubo has lost its pin, and no check has followed yet.    it has a copy
 *  6.  It has awaited holes.                                    it has a copy if it was whole
 *  7.  It is suffixed, or a present pin of another program.     skipped
 *  8.  A user has removed the name with it, or after it.        skipped
 *  9.  It is still present under a former name.                 skipped
 * 10.  A last version with its name cannot be decoded.          skipped
 * 11.  It lacks the own edit.                                   skipped
 * 12.  It has no copy.                                          skipped unless the own edit made it
 * 13.  The present version does not cover it, and it has a      skipped
 *      former name, or there is an own edit.
 * 14.  The stamps prove that it belongs to another folder.      skipped unless it is present, or is
 *                                                               the pin_update of the present one
 *
 * Two versions that remain, by the first row that applies:
 * 15.  Only one has a copy.                                     that one wins
 * 16.  One supersedes the other. An import makes a version      that one wins
 *      the latest without changing its time.
 * 17.  Otherwise.                                               the later one wins
 *
 * The winner is the substitute, except in these cases:
 * 18.  No version of the folder has a copy on this peer.        no substitute
 * 19.  The winner is the present version.                       no substitute
 * 20.  This peer is no holder, so it reads versions without     no substitute
 *      copying them, and the winner is not the pin_update of
 *      the present version.
 * 21.  This peer is no holder, and an earlier version follows   no substitute
 *      the winner. pin_update skips versions that were not safe.
 *
 * Returns 0, -ENOENT if there is no substitute, or another -errno.
 */
int fallback_find(const struct store_txn *txn, const struct cid *present,
		  const struct history_viewer *viewer, struct substitute *ret);
