/*
 * Finds out when a reported fault of Kubo's disk is over. Every few seconds, it reads the damaged
 * blocks again (ipfs/kubo_damage.h), and works on a failed sync (ipfs/sync_failure.h). It does
 * nothing while there is no fault, and it repairs nothing.
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include <stdatomic.h>

#include "cluster/tracker/tracker.h"
#include "ipfs/kubo_sync.h"

struct disk_check {
	int64_t due_ms; /* The monotonic time of the next check. */

	struct kubo_call *call; /* The running request for @block, or NULL. */
	struct cid block;
	size_t next_block; /* The index of the next block in the list of damaged blocks. */

	/* Reads blocks back after a failed sync, on a thread of libuv's pool. While @is_working is
	 * set, only that thread uses the next three fields. */
	uv_work_t work;
	struct kubo_sync target;
	struct kubo_read_back read_back;
	bool has_closed; /* The work has closed the failure. */
	bool is_working;
	atomic_bool stop; /* Ends the work early. */
	/* Called after the failure has closed, so that the failed pins are retried. */
	void (*on_closed)(struct tracker *tracker);
};

/* Loads a failure that an earlier process has saved. */
void disk_check_init(struct tracker *tracker, void (*on_closed)(struct tracker *tracker));

/* Watches the file systems of Kubo's repository (kubo_sync_watch), until Kubo is unavailable. */
void disk_check_watch(struct tracker *tracker);

/* Starts the checks that are due. Call it each second. */
void disk_check_tick(struct tracker *tracker);

/* Cancels the running checks, and stops watching. */
void disk_check_stop(struct tracker *tracker);
