/*
 * Decides how long a last version stays (store/versions/history.h). folders/copies/last_copy.h acts
 * on the decision.
 *
 * Invariant: while its folder exists, a last version is unpinned only for a later version whose
 * copy is checked, and has no hole (store/holes.h) that the last version does not have too.
 *
 * The module has no state, and only reads the store. Any thread may call it.
 */
#pragma once

#include "store/versions/history.h"
#include "store/versions/notes.h"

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
bool last_fate_lacks_move(const struct store_txn *txn, const struct pin *pin, int64_t borrowed);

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
int last_fate_judge(const struct store_txn *txn, const struct note *note,
		    const struct history *history, const struct last_context *context,
		    struct last_verdict *ret);
