/*
 * Works on the reported faults of Kubo's disk, every few seconds, and does nothing while there is
 * none.
 *
 *   - It tries to heal each damaged or lost block (ipfs/kubo_damage.h), whoever has found it. When
 * a block is intact again, the damaged pins that have it are retried at once. It leaves the
 * fetching to a recheck (recheck.h) while that waits for other nodes.
 *   - Kubo has to drop wrong blocks itself if pinfs has not created its repository. With the
 * setting heal_with_repo_verify, this module saves their bytes in the data folder, and asks for
 * that.
 *   - It reads the blocks back after a failed sync (ipfs/sync_failure.h).
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include <stdatomic.h>

#include "ipfs/kubo_sync.h"
#include "tracker/tracker.h"

/* The folder in the data folder for the bytes of blocks that Kubo is asked to drop. */
#define DISK_CHECK_SAVED "damaged-blocks"

struct disk_check {
	int64_t due_ms; /* The monotonic time of the next check. */

	struct kubo_call *call; /* The running call, or NULL. */
	struct cid block;
	bool is_fetching;  /* The call may ask other nodes for @block. */
	size_t n_saved;    /* The wrong blocks whose bytes this pass over the list has saved. */
	size_t next_block; /* The index of the next block in the list of damaged blocks. */
	uint64_t n_healed; /* kubo_damage_counts.healed at the last retry of the damaged pins. */
	/* The monotonic times at which the last block/rm began, and at which the next one may. */
	int64_t rm_began_ms, rm_due_ms;

	/* Reads blocks back after a failed sync, on a thread of libuv's pool. While @is_working is
	 * set, only that thread uses the next three fields. */
	uv_work_t work;
	struct kubo_sync target;
	struct kubo_read_back read_back;
	bool has_closed; /* The work has closed the failure. */
	bool is_working;
	atomic_bool stop; /* Ends the work early. */
};

/* Loads a failure that an earlier process has saved. */
void disk_check_init(struct tracker *tracker);

/* Watches the file systems of Kubo's repository (kubo_sync_watch), until Kubo is unavailable. */
void disk_check_watch(struct tracker *tracker);

/* Chooses the repairs for the Kubo that has become available, and logs if it is too old. */
void disk_check_note_version(struct tracker *tracker);

/* Reports that the Kubo with @agent is too old, but only while it needs a repair. So a peer that
 * works with such a Kubo raises no alert. Any thread may call it. */
void disk_check_problems(const char *agent, struct problems *problems);

/* Starts the checks that are due. Call it each second. */
void disk_check_tick(struct tracker *tracker);

/* Cancels the running checks, and stops watching. */
void disk_check_stop(struct tracker *tracker);
