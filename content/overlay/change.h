/*
 * The table of the top-level names (entries directly in files/) that have local changes in the
 * overlay, and the schedule by which these changes are stored in the cluster.
 *
 * Terms (overlay.h defines more):
 *   map              the overlay's in-memory table of changes. The redo log restores it at startup.
 *   snapshot         a read-only copy of the map at one moment
 *   sequence number  a position in the redo log. It orders changes and snapshots.
 *   version          the content of a name at one snapshot
 *   safe             A version is safe when a peer to which its pin is allocated stores all of it.
 *   flush            to drop the changes of a safe version from the overlay
 *   attempt          one run of version_attempt, which builds a version, pins it, or checks whether
 *                    it is safe
 *   draft            a file that a program is still writing from scratch
 *
 * The table of names is in memory only. Whatever has to survive a restart is in each name's struct
 * name_state (items.h), which is part of the map.
 *
 * The caller holds the lock of the overlay. The overlay owns each struct change, and changes_sweep
 * frees it.
 */
#pragma once

#include <sys/types.h>

#include "content/overlay/activity.h"
#include "content/overlay/items.h"
#include "content/overlay/publish_state.h"
#include "content/overlay/redo.h"
#include "util/err.h"
#include "util/hash_table.h"
#include "util/list.h"

struct overlay;

/* The number of users, besides the last one, that are remembered as authors of a version. */
#define CHANGE_OTHER_UIDS_MAX 7

/* The users and the program that have changed a top-level name. */
struct change_caller {
	uid_t uid;        /* the user who made the last change */
	pid_t pid;        /* the process that made the last change */
	char program[32]; /* the name of the process @pid */
	/* The address and user name of the HTTP client, if one made the last change. */
	char address[64], user[64];
	uid_t other_uids[CHANGE_OTHER_UIDS_MAX]; /* the users who made earlier changes */
	unsigned n_other_uids;
};

/*
 * The progress of storing one top-level name. A name goes through these steps:
 *
 *   1. A program changes the name or a file below it. The name is now *dirty*.
 *   2. A version is built and pinned.
 *   3. The version becomes safe, and is flushed. The name is now *idle*. The overlay can still
 *      contain drafts below the name, and new folder mtimes that alone are no reason for another
 *      version.
 *
 * A name has a struct change as long as the map contains the name's struct name_state (an item of
 * the kind ITEM_NAME), or a file below the name is open for writing.
 */
struct change {
	struct hash_link by_name; /* in changes.by_name */
	struct list link;         /* in changes.all */

	uint64_t changed; /* sequence number of the last change */
	/* A lower bound for the sequence numbers of changes that are not safe; 0 if all are
	 * safe. */
	uint64_t oldest;
	uint64_t frozen;  /* sequence number of the last snapshot */
	uint64_t covered; /* sequence number of the last version that was built */
	uint64_t wanted;  /* a program waits for a version with at least this sequence number */

	struct publish_state publish; /* the state of the pending version */
	/* An array of struct hold: the temporary pins in Kubo that protect the uploaded blocks. */
	struct buf holds;
	unsigned held_versions; /* number of versions that have added to @holds */
	/* Attempts check that Kubo still has the @holds, one hold at a time. This counter selects
	 * the next one. */
	size_t next_hold;
	/* When the blocks of a hold were last hashed, when that is due again, and how many holds
	 * wait for it. Only the running attempt uses these three fields. */
	int64_t hold_checked_ms, hold_due_ms;
	size_t holds_left;
	unsigned lost_holds; /* how often Kubo has lost a hold since a version was last safe */
	struct buf built;    /* inode numbers of the pending version, children before parents */
	/* The number of consecutive versions that were replaced before they were safe. The higher
	 * it is, the longer the next version is delayed. */
	unsigned superseded;

	/* The bytes written and the number of changes since the last snapshot. */
	uint64_t bytes, count;
	/* The times of the first and the last change since the last snapshot. All times in
	 * milliseconds are by the monotonic clock. */
	int64_t first_ms, last_ms;
	struct activity activity; /* which paths have changed, and when */
	/* When the pending version was pinned, or when it was built if it is not pinned yet. */
	int64_t pinned_ms;
	int64_t tried_ms;   /* when the last attempt ended */
	int64_t asked_ms;   /* when a program last began to wait for a version */
	int64_t failing_ms; /* when attempts began to fail; 0: they are not failing */
	/* Since when builds lack a block that no reachable member has; 0 if they do not. */
	int64_t missed_ms;
	int64_t lost_ms; /* While @missed_ms is set: since when the block is lost, or 0. */
	/* Before this time, overlay_rebase does not move the name to a version of another peer. */
	int64_t follow_ms;
	/* Until this time, files that are open for writing can delay such a version. It is 0 unless
	 * they have done so since the name last followed one. */
	int64_t spares_until_ms;

	/* The Unix time of the changes that a start has found in the log, until a version has them;
	 * otherwise 0. If the name changes before that, @replayed keeps those changes apart. It has
	 * no map at other times. */
	int64_t replayed_s;
	struct redo_snapshot replayed;

	bool busy;         /* an attempt to store the name is running */
	int status;        /* result of the last attempt: 0 or -errno */
	struct err *error; /* reason of the last failed attempt, or NULL */

	/*
	 * The thread that stores the name sets these two fields when an upload fails because Kubo's
	 * disk is full.
	 *
	 * @lacked_bytes is the space that the upload needs, or 0 if the last upload did not fail
	 * for that reason. The next attempt gives up early unless Kubo has that much space.
	 *
	 * @lacked_live is the number of file bytes that the overlay held at the failure
	 * (redo.live_data). If the overlay holds fewer now, the next attempt ignores @lacked_bytes,
	 * because the user may have removed the files that did not fit.
	 */
	uint64_t lacked_bytes, lacked_live;

	/* After content was moved between this name and another top-level name, this is the other
	 * name; otherwise NULL. Only the last move counts. For example, `mv src/x dst/` makes "src"
	 * and "dst" each other's partner. The schedule then stores "dst" first, so that x is not
	 * missing from both pins in between. */
	struct change *partner;
	/* If the content was moved from this name to @partner, the sequence number of that move. If
	 * it was moved in the other direction, 0. */
	uint64_t moved_away;

	/* The next four fields are cached from struct name_state. */

	/* A Unix time in seconds. All changes of the name before this time are safe. */
	int64_t safe_s;
	/* Content may have been moved or linked between this top-level name and others.
	 * Its changes may then need blocks of the pins of those names. */
	bool borrows;
	/* If the user has renamed or moved the whole name, as with `mv old new`, this field of
	 * "old" holds the inode number of the moved file or folder. Otherwise 0. */
	uint64_t moved_root;
	uid_t logged_uid; /* the last user who changed the name, according to the log */

	struct change_caller caller;
	/* The cluster limits how many pins can be removed, to guard against accidental mass
	 * removal. This flag says that the removal of this name was counted towards that limit. The
	 * callback that permits removals (overlay_base.may_remove) sets the flag. */
	bool counted;
	char name[];
};

/* The table of changed top-level names. */
struct changes {
	struct list all; /* each struct change, oldest first */
	struct hash_table by_name;
};

/* ---- change.c ---- */

/* Returns the state of the top-level name @name, or NULL if the table lacks the name. */
struct change *change_find(const struct overlay *overlay, const char *name);

/* Returns the state of the top-level name that contains @inode, or NULL if the inode is
 * unlinked. */
struct change *change_of(const struct overlay *overlay, const struct inode *inode);

/* Frees the struct change of each idle name, unless the name still has an ITEM_NAME or a file that
 * is open for writing. */
void changes_sweep(struct overlay *overlay);

/* Returns whether all changes of the name, except drafts, are safely stored in the cluster. */
static inline bool change_is_safe(const struct change *change)
{
	return change->oldest == 0;
}

/* Returns whether the name has changed since the snapshot of its last built version. */
static inline bool change_is_dirty(const struct change *change)
{
	return change->changed > change->covered;
}

/* Returns whether the name has a pending version. */
static inline bool change_has_version(const struct change *change)
{
	return change->publish.stage != PUBLISH_STAGE_NONE;
}

/* Returns whether the name has a pending version that is not known to be in the pinset. */
static inline bool change_awaits_pin(const struct change *change)
{
	return change->publish.stage == PUBLISH_STAGE_BUILT;
}

/* Returns whether the name has a pending version that has reached the pinset. */
static inline bool change_is_pinned(const struct change *change)
{
	return change->publish.stage == PUBLISH_STAGE_PINNED;
}

/* Returns whether the next build can reuse the blocks of the pending version. */
static inline bool change_has_blocks(const struct change *change)
{
	return change->publish.blocks == PUBLISH_BLOCKS_HELD ||
	       change->publish.blocks == PUBLISH_BLOCKS_REBUILD;
}

/* Returns whether a version has to be built again, even if the name has not changed since. */
static inline bool change_needs_rebuild(const struct change *change)
{
	return change->publish.blocks == PUBLISH_BLOCKS_REBUILD ||
	       change->publish.blocks == PUBLISH_BLOCKS_RESEND;
}

/* Returns whether a program has a file at or below the name open for writing. */
bool change_is_written(const struct overlay *overlay, const struct change *change);

/* Returns whether the overlay records a removal of the top-level name @name, and @cid is the pin
 * that this removal will unpin (name_state.base). */
bool change_has_removed(const struct overlay *overlay, const char *name, const struct cid *cid);

/* Returns whether the name has changes or drafts that are not safely stored in the cluster. */
bool name_state_is_unstored(const struct name_state *state);

/* Returns a Unix time in seconds. All changes that were made before that time, in any name, are
 * safe. Returns INT64_MAX if all changes are safe. */
int64_t changes_safe_until(const struct overlay *overlay);

/* ---- schedule.c ---- */

/* Returns the name whose attempt is due first, and sets @ret_due_ms to that monotonic time. If no
 * attempt is scheduled, returns NULL and sets the time to INT64_MAX. */
struct change *change_next(struct overlay *overlay, int64_t *ret_due_ms);

/* Returns whether a new version of the name is due and may be built now. After a move between two
 * names, the result can be false until a version of change.partner is stored. */
bool change_may_build(const struct overlay *overlay, const struct change *change);

/*
 * Requests that the name is stored at once. A program has been waiting since @began_ms for the
 * name's changes with sequence numbers below @seq. Returns:
 *
 *   0             if those changes are safe;
 *   OVERLAY_WAIT  if the program has to wait;
 *   -errno        if the last attempt has failed, at or after @began_ms.
 */
int change_await(struct overlay *overlay, struct change *change, uint64_t seq, int64_t began_ms);
