/*
 * The scrub hashes all copies of this peer, one at a time (recheck.h), every scrub_interval, on
 * request, and when a collection has met an unknown hole. It passes over the pinset twice: first
 * for the copies that were never hashed, and then for the others. The versions that have left it
 * come last.
 *
 * The second pass is repeated if a version has inherited an old check from its base meanwhile.
 *
 * A copy that does not count is left to the attempts to pin it. If one of them was checking it when
 * the scrub began, the scrub waits for its result.
 *
 * A copy is done once it was checked after the start of the scrub. A scrub empties the memory of
 * verified subtrees (ipfs/walk/subtrees.h), and then skips all that is in it. So it reads each
 * block once, in any order of the copies. After the clock was set back, earlier checks can have
 * later times. So a scrub first backdates those to before its start. The same happens to a running
 * check when its result is stored (check_time in store/checks.h).
 *
 * A copy whose check fails without evidence of damage still counts. The scrub goes on, reports a
 * problem, and does not count as complete.
 *
 * Unless a user asks for a fast scrub, it rests four times as long as it works, or longer for
 * scrub_bytes_per_second. Its state is saved every minute, with its place inside a large pin, so
 * that it continues after a restart. Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/core/keep.h"
#include "tracker/scrub.h"
#include "tracker/scrub/recheck.h"
#include "types/problem.h"

/* The values of scrub_record.stage. */
enum scrub_stage {
	SCRUB_UNHASHED,      /* The copies that were never hashed. */
	SCRUB_HASHED,        /* The other copies in the pinset. */
	SCRUB_LAST_VERSIONS, /* The versions that have left the pinset (NOTE_LAST_VERSION). */
	SCRUB_RECORDED,      /* The versions that Kubo pins only for their records. */
	SCRUB_PARTS,         /* The guards of split CAR files (store/parts.h). */
};

struct scrub {
	/* Other threads read the next two fields under tracker.lock. */
	struct scrub_record state;
	uint64_t pin_bytes; /* What the running check has read. */
	/* The bytes that all checks have hashed. Any thread may read it. */
	_Atomic uint64_t checked_bytes;

	/* While tracker_facts.scrub_is_backdating is set, no check starts, and the records from
	 * here on are left. */
	struct check_place backdated;

	struct recheck recheck;
	uint64_t first_new;       /* Ordinary pins from this serial on wait for the next scrub. */
	struct keep_place place;  /* The cursor of the present stage. */
	struct keep_place passed; /* The cursor moves here once the running check has ended. */

	/* The checks in a row that have failed without a result, while kubo_monitor.n_changes had
	 * the value @kubo_changes. */
	unsigned n_aborted;
	uint64_t kubo_changes;
	int given_up_code; /* the error of the previous copy if it was left unchecked, or 0 */
	bool is_restarted; /* The running check belongs to an earlier scrub. */

	uv_timer_t timer; /* Ends a turn of work, or a rest. */
	bool is_resting;
	int64_t turn_ms;   /* The monotonic time at which the last turn of work began. */
	int64_t active_ms; /* The monotonic time at which the scrub last did something. */
	/* At scrub_bytes_per_second, the first @paced_bytes take until this monotonic time. */
	double paced_ms;
	uint64_t paced_bytes;
	int64_t saved_ms;  /* The monotonic time at which @state was last saved. */
	unsigned n_saving; /* the batches with the state that are not committed yet */
};

/* Loads the state of the scrub, and sets up tracker->subtrees for it. */
void scrub_init(struct tracker *tracker);

/* Saves the state, and closes the timer. Call it before its check is cancelled. */
void scrub_stop(struct tracker *tracker);

/* Starts a scrub that is due, continues one that had to wait, and saves its state. Call it each
 * second. */
void scrub_tick(struct tracker *tracker);

/* Records that Kubo's disk has failed to write. Until a later scrub has ended, ordinary pins are
 * checked too before they count. With @is_over, that scrub begins, unless scrubs are turned off. */
void scrub_note_disk_failure(struct tracker *tracker, bool is_over);

/* Returns true at most once a day, also across restarts: Kubo may verify its repository now. */
bool scrub_claim_repo_verify(struct tracker *tracker);

/* Returns whether a scrub has begun and not ended. */
bool scrub_is_running(const struct tracker *tracker);

/* Reports unchecked copies, and a scrub that has run for longer than its interval, and for over a
 * day. Any thread may call it. */
void scrub_problems(struct tracker *tracker, struct problems *problems);
