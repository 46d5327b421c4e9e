/*
 * The copies in which a check has left bad blocks: blocks that are damaged or lost, and could not
 * be fetched. The list feeds status/damaged. It also lets a damaged copy be the base of a walk, so
 * that its retries, and the other versions of its folder, read only the paths to those blocks.
 *
 * The list is only in memory. After a restart, the retries of the failed pins rebuild it. Call the
 * functions on the loop's thread.
 */
#pragma once

#include "cluster/tracker/tracker.h"
#include "ipfs/kubo_walk.h"
#include "store/checks.h"

/* The limits of the list. Further copies are only failed pins, and are read in full at each retry.
 */
#define DAMAGED_COPIES_MAX 1024
#define DAMAGED_MARKS_MAX ((size_t)1 << 20)

struct damaged_copy {
	struct list link;
	struct cid cid;
	struct check_time checked; /* The other blocks were hashed at this time or later. */
	struct kubo_walk_result result;
};

struct tracker_damage {
	/* struct damaged_copy. Other threads read it under tracker.lock. */
	struct list copies;
	size_t n_copies, n_marks;
};

/* Initializes the empty list. */
void damage_init(struct tracker *tracker);

/* Frees the list. */
void damage_deinit(struct tracker *tracker);

/* Returns the entry of @cid, or NULL. */
const struct damaged_copy *damage_find(const struct tracker *tracker, const struct cid *cid);

/* Adds or replaces the entry of @cid, and takes the memory of @result if there is room. */
void damage_add(struct tracker *tracker, const struct cid *cid, struct check_time checked,
		struct kubo_walk_result *result);

/* Removes the entry of @cid, if there is one. */
void damage_remove(struct tracker *tracker, const struct cid *cid);

/* Does the same for a copy that this peer no longer keeps. Its bad blocks stop being a problem once
 * Kubo lacks them, unless another damaged copy needs them. */
void damage_abandon(struct tracker *tracker, const struct cid *cid);

/* Abandons the copies that nothing in the store keeps. A pin can leave without an unpin, as in a
 * reset, and a check can end after the unpin. */
void damage_prune(struct tracker *tracker);

/* Returns whether @copy lists the block @cid. */
bool damage_has_block(const struct damaged_copy *copy, const struct cid *cid);

/* Writes the error text of a pin with the bad block @cid. @path may be empty. */
void damage_error(const char *path, const char *cid, char ret[STATUS_ERROR_MAX]);
