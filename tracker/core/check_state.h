/*
 * The state of one check of a copy, which tracker/scrub/copy_check.h runs. Each operation embeds
 * one. Call the functions on the loop's thread.
 */
#pragma once

#include "ipfs/walk/kubo_walk.h"
#include "tracker/core/results.h"
#include "tracker/core/verified.h"

struct copy_check {
	/* ---- set by the owner ---- */

	const struct cid *cid;
	bool is_direct;
	/* The copy counts, so it needs no first sync, and the first bad block ends the check. */
	bool is_scrub;
	/* Kubo has just made the pin, so no earlier collection is still running. */
	bool is_new_pin;
	/* Kubo pins only a frame (partial_pin.h). The check resets this if it pins the root. */
	bool is_framed;
	bool is_local;      /* The check fetches nothing. */
	bool expects_holes; /* see kubo_walk_options */
	/* The check does not wait for the blocks in these sets. It borrows the first, which may be
	 * NULL. */
	const struct block_marks *known_holes;
	struct block_marks holes;
	bool has_root_pin; /* Kubo pins the root, so the copy covers what the check verifies. */
	int64_t pinned_ns; /* see kubo_walk_memory */
	struct walk_base base;
	struct walk_position resume;
	kubo_progress progress; /* It gets this struct as its argument, and may be NULL. */
	/* If this is set, it is called after each sync, and the check waits for copy_check_read. */
	void (*synced)(struct copy_check *check);
	/* Reports the end, never inside copy_check_start. @status is 0, -EIO if @result has bad
	 * blocks or @has_failed_sync is set, -ENOSPC, or an error of a call to Kubo. */
	void (*done)(struct copy_check *check, int status, const struct err *e);

	/* ---- results ---- */

	/* All blocks that are not bad were hashed at this time or later; checked.ns is 0 if the
	 * base was never hashed. To resume a check, the owner sets checked.ns to its start. */
	struct check_time checked;
	uint64_t bytes, n_healed, n_unhashed, n_oversized;
	bool has_failed_sync;
	/* This is the result of the last walk. */
	struct kubo_walk_result result;

	/* ---- private, but the owner may pause and describe @call ---- */

	struct kubo_call *call;      /* The running walk, or NULL while the check waits. */
	struct kubo_call *lock_call; /* It waits for a collection, or pins the root. */
	struct tracker *tracker;
	struct sync_waiter sync;
	unsigned n_walks;
	uint64_t cover, epoch; /* see ipfs/walk/subtrees.h */
	bool has_used_entries;
	bool has_ended_well; /* The last walk has reached its end, and has healed nothing. */
	bool is_cancelled;
	uint64_t n_fetched;
	struct err no_room;
};

/* Frees the memory of a check that is not running. */
static inline void copy_check_deinit(struct copy_check *check)
{
	kubo_walk_result_deinit(&check->result);
	block_marks_deinit(&check->holes);
}

/* Returns whether the check has found bad blocks, and has read all others back from the disk. */
static inline bool copy_check_is_survey(const struct copy_check *check)
{
	return check->has_ended_well && check->result.n_bad > 0 && !check->is_direct;
}

/* Makes a running check end soon, with -ECANCELED. */
static inline void copy_check_cancel(struct copy_check *check)
{
	check->is_cancelled = true;
	if (check->call)
		kubo_cancel(check->call);
	if (check->lock_call)
		kubo_cancel(check->lock_call);
}
