/*
 * The tracker's view of the partial copies (store/holes.h): it stores what a check has found, and
 * summarizes the rows for the other parts. A partial copy can be the base of a walk, so its
 * retries, and the other versions of its folder, read only the paths to its holes.
 *
 * A hole *hides* blocks if this peer has had it, and it may have links. Kubo may still have the
 * blocks below it, but nothing can name them. So while a present version or an ordinary pin has
 * such a hole, its pins stay as they are, and automatic collections wait until room runs out.
 *
 * Functions that take a writable transaction run on the writer's thread, and return 0 or -errno.
 * Call the others on the loop's thread, except where noted.
 */
#pragma once

#include <stdatomic.h>

#include "ipfs/walk/kubo_walk.h"
#include "store/holes.h"
#include "tracker/tracker.h"

struct tracker_partials {
	/* The summary, which can be a tick old. */
	size_t n_copies;
	struct block_marks accepted, lost; /* holes of the kept copies */
	struct block_marks damaged;        /* those whose absence is damage of this Kubo */
	struct block_marks waiting_names;  /* Their earlier versions still hide blocks. */
	atomic_bool hide_blocks;
	uint64_t revision; /* see holes_revision */
	bool is_outdated;
	int64_t next_summary_ms;
};

/* Frees the summary. */
void partial_deinit(struct tracker *tracker);

/* Updates the summary if it is outdated. That takes at most a twentieth of the time. */
void partial_summarize(struct tracker *tracker);

/* Makes the summary follow the changes of the pinset and of the facts. Call it each second. */
void partial_tick(struct tracker *tracker);

/* Makes the higher parts look at all frames, and at the damaged versions of the history. */
void partial_request_review(struct tracker *tracker);

/* Returns whether the pins of @copy have to stay for hidden blocks. */
bool partial_hides_blocks(struct tracker *tracker, const struct store_txn *txn,
			  const struct partial_copy *copy);

/* ---- one copy; any thread ---- */

/* Reads the row of @cid like holes_get_copy, but only while the copy is in doubt. In a store that
 * release 0.2.0 has written to, the copy may be healed or unpinned. Returns whether there is such a
 * row. */
bool partial_read(const struct store_txn *txn, const struct cid *cid, struct partial_copy *ret);

/* Returns the CID that Kubo pins for @copy: its root or its frame. */
const struct cid *partial_pinned_cid(const struct partial_copy *copy);

/* Returns whether this peer has had each hole of the copy of @cid. */
bool partial_is_only_damaged(const struct store_txn *txn, const struct cid *cid);

/* ---- the result of a walk ---- */

/* Returns whether a frame may replace Kubo's pin. Ordinary pins in another person's repository stay
 * as they are. */
bool partial_may_frame(const struct tracker *tracker, bool is_version);

/* Returns whether this peer can take over a member's partial copy of an ordinary pin. */
bool partial_may_copy(const struct tracker *tracker);

/* Adds the listed bad blocks of @result to @set. Returns 0 or an error of block_marks_add. */
int partial_add_holes(const struct kubo_walk_result *result, struct block_marks *set);

/* Returns whether the root @cid is a bad block of @result. */
bool partial_lacks_root(const struct cid *cid, const struct kubo_walk_result *result);

/* How the holes of a copy differ from the stored ones. */
enum {
	HOLES_FILLED = 1 << 0, /* A stored hole is none any more. */
	HOLES_ADDED = 1 << 1,
};

/* Compares the bad blocks in @result with the stored holes of @cid. An error gives both flags. */
unsigned partial_compare(const struct tracker *tracker, const struct cid *cid,
			 const struct kubo_walk_result *result);

/* Writes the error text of a pin with the damaged block @cid. @path may be empty. */
void partial_damage_error(const char *path, const char *cid, char ret[STATUS_ERROR_MAX]);

/* Writes the error text of a pin whose walk has listed bad blocks in @result. */
void partial_error(const struct tracker *tracker, const struct kubo_walk_result *result,
		   char ret[STATUS_ERROR_MAX]);

/* ---- changes ---- */

/* What a walk with bad blocks has shown. The flags are those of struct partial_copy. */
struct partial_findings {
	const struct cid *cid;
	const struct kubo_walk_result *result;
	struct check_time checked;
	bool is_version, was_whole, is_surveyed, has_root_pin;
};

/* Stores @findings, and puts the copy in doubt. A survey is replaced only by another survey. Sets
 * @ret_change to the flags HOLES_*. Call holes_review once the pin has its status. */
int partial_save(struct store_txn *txn, const struct partial_findings *findings,
		 unsigned *ret_change);

/* Deletes the row of a copy that is whole again, if it has one, and sets @ret_change. */
int partial_save_whole(struct store_txn *txn, const struct cid *cid, unsigned *ret_change);

/* Records that Kubo lacks the pin that has protected the copy of @cid, if that is partial. */
int partial_save_unprotected(struct store_txn *txn, const struct cid *cid);

/* Records that a collection is about to delete the hidden blocks. */
int partial_save_collection(struct store_txn *txn);

/* Informs all who wait for holes that a row was committed, with this @change. */
void partial_note_saved(struct tracker *tracker, unsigned change);
