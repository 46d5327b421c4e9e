/*
 * The top-level names that are in the overlay, and when to store them. What has to survive a
 * restart is in their struct name_state. The caller holds the lock of the overlay.
 */
#pragma once

#include <sys/types.h>

#include "content/overlay/items.h"
#include "util/err.h"
#include "util/hash_table.h"
#include "util/list.h"

struct overlay;

#define CHANGE_OTHER_UIDS_MAX 7

/* Who has made changes. */
struct change_caller {
	uid_t uid; /* of the last one, as the next two */
	pid_t pid;
	char program[32];
	char address[64], user[64]; /* These are of an HTTP client, as in struct cluster_who. */
	uid_t other_uids[CHANGE_OTHER_UIDS_MAX];
	unsigned n_other_uids;
};

/* A name is dirty, then its version is built, pinned and safe, and then the name rests: only drafts
 * and the times of folders can be left. It stays in the table while it has an ITEM_NAME, or while a
 * file there is open for writing. */
struct change {
	struct hash_link by_name; /* in the table */
	struct list link;

	/* Sequence numbers. */
	uint64_t changed; /* of the last change */
	uint64_t oldest;  /* no change that is not safe is older; 0: all are safe */
	uint64_t frozen;  /* of the last snapshot */
	uint64_t covered; /* of the last version that was built */
	uint64_t wanted;  /* a program waits for a version from this one on */

	/* The version that was built, and is not retired yet. */
	bool has_version, pinned;
	bool trusted; /* Kubo here holds its new blocks, so the next version can build on them */
	bool rebuild; /* it cannot become safe as it is */
	struct buf holds;       /* struct hold */
	unsigned held_versions; /* So many versions have added to @holds. */
	size_t next_hold;       /* that is checked */
	struct buf built;       /* the numbers of its inodes, children before their parents */
	unsigned superseded;    /* versions in a row that were replaced before they were safe */

	/* Since the last snapshot. */
	uint64_t bytes, count;
	/* By the monotonic clock. */
	int64_t first_ms, last_ms; /* of the changes since the last snapshot */
	int64_t pinned_ms;
	int64_t tried_ms;   /* when the last attempt ended */
	int64_t asked_ms;   /* when a program last began to wait */
	int64_t failing_ms; /* since when attempts fail; 0: they do not */
	int64_t follow_ms;  /* no rebase is tried before this time */

	bool busy;         /* an attempt is running */
	int status;        /* of the last attempt */
	struct err *error; /* of the last attempt that failed; NULL: there is none */

	/* For the caller: so many bytes of a version have not fitted into Kubo, while the log had
	 * @lacked_live bytes. 0: the last upload has not failed for that reason. */
	uint64_t lacked_bytes, lacked_live;

	/* The name to which, or from which, content was last moved. */
	struct change *partner;
	uint64_t moved_away; /* the sequence number of that move, if this name was its source */

	int64_t safe_s; /* as in struct name_state, like the next two */
	bool borrows;
	uint64_t moved_root;
	uid_t logged_uid;
	struct change_caller caller;
	bool counted; /* for overlay_base.may_remove: its removal counts for the mass-removal limit
		       */
	char name[];
};

struct changes {
	struct list all;
	struct hash_table by_name;
	size_t n;
};

/* ---- change.c ---- */

struct change *change_find(const struct overlay *overlay,
			   const char *name); /* NULL: there is none */
/* The name that an inode of the overlay is in; NULL: the inode was removed. */
struct change *change_of(const struct overlay *overlay, const struct inode *inode);
/* Frees the names that are neither in the overlay nor in use. */
void changes_sweep(struct overlay *overlay);

static inline bool change_is_safe(const struct change *change)
{
	return change->oldest == 0;
}

/* Whether no version has its last change. */
static inline bool change_is_dirty(const struct change *change)
{
	return change->changed > change->covered;
}

/* Whether a program has a file there open for writing. */
bool change_is_written(const struct overlay *overlay, const struct change *change);
/* Whether the name had the pin @cid, and was removed here. */
bool change_has_removed(const struct overlay *overlay, const char *name, const struct cid *cid);
/* Whether the cluster lacks something of a name with this state. */
bool name_state_is_unstored(const struct name_state *state);
/* The second before which members have all changes of all names; INT64_MAX: they have all. */
int64_t changes_safe_until(const struct overlay *overlay);

/* ---- schedule.c ---- */

/* Returns the name whose attempt is due first, and that time. NULL, and INT64_MAX: there is none.
 */
struct change *change_next(struct overlay *overlay, int64_t *ret_due_ms);
/* Whether its next attempt is to build a version. */
bool change_may_build(const struct overlay *overlay, const struct change *change);
/* For a program that began at @began_ms to wait for the changes before the sequence number @seq.
 * 0: they are safe; OVERLAY_WAIT: an attempt is due; or the error of an attempt since then. */
int change_await(struct overlay *overlay, struct change *change, uint64_t seq, int64_t began_ms);
