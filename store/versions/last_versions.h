/*
 * Decides which version stands in for a present one that lacks blocks here, and how long a last
 * version stays (history.h).
 *
 * A version belongs to its folder, and not to its name: after a rename or an import, it stands in
 * for the present version that covers it, even under another name. Only versions without stamps are
 * compared by name and time.
 *
 * Invariant: while its folder exists, a last version is unpinned only for a later version whose
 * copy is checked, and has no hole (holes.h) that the last version does not have too.
 *
 * The module has no state. Any thread may call the functions that only read.
 */
#pragma once

#include "store/versions/history.h"
#include "store/versions/notes.h"

/* Fills the empty @ret with the names under which this peer may have versions of the folder of
 * @pin, whose vector is @vector. Each is escaped and terminated, and the name of @pin comes first.
 * Returns 0 or -ENOMEM. */
int last_versions_list_names(const struct store_txn *txn, const struct pin *pin,
			     const struct version_vector *vector, struct buf *ret);

/* Works like history_read_vector, but a version without stamps gets the vector of an origin, which
 * the versions that were made from it cover. */
int last_versions_read_vector(const struct store_txn *txn, const char *folder,
			      const struct history *history, const struct history_entry *entry,
			      struct version_vector *ret);

/* A former holder may have its latest copy of a folder only because of a record (records.h). This
 * function makes that copy a last version again, if the present version @unfetched covers it. Call
 * it on the writer's thread when a fetch has failed. Returns 0 or -errno. */
int last_versions_reclaim(struct store_txn *txn, const struct cid *unfetched);

/* ---- substitutes ---- */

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
int last_versions_find_fallback(const struct store_txn *txn, const struct cid *present,
				const struct history_viewer *viewer, struct substitute *ret);

/* ---- how long a last version stays ---- */

enum last_fate {
	LAST_KEEP,
	/* The present version is allocated only to other peers. The last version stays until those
	 * peers have it. */
	LAST_HAND_OVER,
	LAST_UNPIN,
};

/*
 * A move of files to another folder is *awaited* until the new version of that folder is fetched.
 * Meanwhile, the only copy of those files may be in a last version that was stored before the move.
 * Two versions of a folder have a move between them if their version_info.borrowed differs. No pin
 * says where the files went, and they can have moved on, so any later awaited move counts.
 *
 * The members are Unix times, 0 if there is no such move, or INT64_MAX if that is not known yet.
 */
struct awaited_moves {
	int64_t latest; /* An import counts too, since it can undo a move. */
	int64_t marked; /* the latest version_info.borrowed */
};

/* Returns whether @pin has a move, at the time @borrowed, that no whole version here includes. */
bool last_versions_lack_move(const struct store_txn *txn, const struct pin *pin, int64_t borrowed);

/* What the store cannot tell about a last version. */
struct last_context {
	struct awaited_moves moves;
	/* Fills @ret with the serials (uint64_t) of the present pins that are related to @vector.
	 * Returns 0 or -errno. The list may lag, since a change of the name is also a move. */
	int (*list_relatives)(void *arg, const struct version_vector *vector, struct buf *ret);
	void *arg;
};

struct last_verdict {
	enum last_fate fate;
	struct cid present; /* the version that it stays for; undefined if it stays for a move */
};

/*
 * Decides the fate of the last version @note. @history is that of its name. Its *present version*
 * is the newest one that covers it, or else the newest pin with its name, unless that is suffixed.
 * A later relative with holes counts as covering it if that relative has forgotten actors.
 * The first matching rule decides:
 * 1. A move is awaited, and this is the last copy here before its folder went, or took part in a
 *    move: LAST_KEEP. So each end of a move keeps one version, and other folders keep none.
 * 2. It has no present version: LAST_UNPIN.
 * 3. A later version has a checked copy without a new hole: LAST_UNPIN. If the present version
 *    covers the last one, the later one must do so too, so that each side of a merge stays.
 * 4. The present version is allocated only to other peers: LAST_HAND_OVER.
 * 5. Otherwise: LAST_KEEP.
 *
 * Returns 0, -ENOENT if @history lacks the note, or another -errno.
 */
int last_versions_judge(const struct store_txn *txn, const struct note *note,
			const struct history *history, const struct last_context *context,
			struct last_verdict *ret);
