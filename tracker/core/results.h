/*
 * Commits the results of finished operations (attempts to pin, check or unpin) to the store, and
 * reports the new statuses. Results that say `pinned` share one batch of writes,
 * which waits until Kubo's content is synced to disk; all other results share a second batch.
 *
 * A sync slows Kubo down, and costs about as much for one result as for hundreds. So while further
 * results are expected (ops_expect_results), syncs are at least 100 ms apart, and so are commits. A
 * lone pin does not wait.
 *
 * A pin can be removed or replaced while its result waits for the commit. So the batch reads the
 * pin again inside its transaction, and only then decides what to store.
 *
 * Call the functions on the loop's thread.
 */
#pragma once

#include "ipfs/kubo_sync.h"
#include "tracker/tracker.h"
#include "util/list.h"

/* Something that waits for a sync of Kubo's disk. The caller embeds it, and keeps it valid until
 * @done is called with the result of the sync. */
struct sync_waiter {
	void (*done)(struct sync_waiter *waiter, const struct err *result);
	struct list link; /* private */
};

/* A batch that stores the status `pinned`, and so must wait for a sync of Kubo's disk. The caller
 * embeds it, sets the callbacks of @batch before each submission, and keeps it valid until
 * batch.done is called. */
struct pinned_batch {
	struct store_batch batch;
	/* The result of the sync, which the callbacks of @batch read. If its code is not 0, the
	 * batch must not store the status `pinned`. */
	struct err sync_error;

	/* private */
	struct sync_waiter sync;
	struct list link;
	struct tracker *tracker;
	void (*done)(struct store_batch *batch, int status);
};

/* A group of operations whose results one batch commits. */
struct result_group {
	/* The batch that commits the results. Results other than `pinned` need no sync of Kubo's
	 * disk, so their group passes save.batch directly to the store. */
	struct pinned_batch save;
	struct tracker *tracker;
	struct list ops; /* The operations of the group, all in the state OP_COMMITTING. */
	bool busy;       /* The batch is submitted, so no operation can join the group. */
};

struct tracker_results {
	/* The operations with the result `pinned`, and those with any other result. */
	struct result_group pinned, others;

	/* A struct sync_waiter waits in @unsynced for the next sync to start, and in @syncing for
	 * that sync to end. */
	struct list unsynced, syncing;
	struct list
	    synced; /* Each struct pinned_batch that waits for its submission to the store. */
	unsigned n_storing; /* The number of synced batches that the store is working on. */
	uv_work_t sync;     /* Syncs Kubo's disk on a thread of libuv's pool. */
	/* Identifies the repository to sync. While a sync runs, only its thread uses this field. */
	struct kubo_sync sync_target;
	struct err sync_error; /* The result of that sync, which its thread writes. */
	/* The next sync must first set @sync_target anew. This flag is set whenever Kubo becomes
	 * available, because Kubo may have been restarted with another repository. */
	bool target_is_stale;
	/* The loop's times at which the last sync and the last commit have begun. */
	int64_t synced_ms, committed_ms;
};

/* Initializes the empty groups and lists. */
void results_init(struct tracker *tracker);

/* Starts to commit the results of finished operations. If the store is still working on the
 * previous batch of a group (result_group.busy), the new results for that group wait for a later
 * call of this function. */
void results_commit(struct tracker *tracker);

/* Calls waiter->done after a sync of all that Kubo has written so far. Waiters share syncs. */
void results_await_sync(struct tracker *tracker, struct sync_waiter *waiter);

/* Submits @pinned to the store after a sync of all that Kubo has written so far. */
void results_submit_pinned(struct tracker *tracker, struct pinned_batch *pinned);

/* Starts a sync of Kubo's disk if anything waits for one. Does nothing while a sync is running,
 * while Kubo is being asked for the path of its repository, or while results are being gathered. */
void results_start_sync(struct tracker *tracker);

/* Sets @ret to what the tracker knows about Kubo and its repository. */
void results_describe_kubo(const struct tracker *tracker, struct kubo_sync *ret);

/* Makes the next sync locate Kubo's repository again, which a restart of Kubo may have changed. */
void results_reset_sync_target(struct tracker *tracker);

/* Reports the current status of each of the @n pins in @serials to the tracker's owner
 * (tracker_events.changed). */
void results_publish(struct tracker *tracker, const uint64_t *serials, unsigned n);
