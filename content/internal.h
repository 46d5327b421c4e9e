/*
 * struct content, the state that the files of this folder share. It is private to content/.
 * content/meson.build lists these files in their order of dependency.
 *
 * Threads: see content.lock.
 */
#pragma once

#include "content/actors.h"
#include "content/block_cache.h"
#include "content/content.h"
#include "content/durable.h"
#include "content/early.h"
#include "content/freeing.h"
#include "content/guess.h"
#include "content/leases.h"
#include "content/names.h"
#include "content/offline.h"
#include "content/open_holds.h"
#include "content/overlay/overlay.h"
#include "content/publish.h"
#include "content/readahead.h"
#include "content/reserve.h"
#include "content/segments.h"
#include "content/tree.h"

_Static_assert(CONTENT_WAIT == OVERLAY_WAIT && CONTENT_ROOT == OVERLAY_ROOT &&
		   CONTENT_NODE_BITS == OVERLAY_NUMBER_BITS,
	       "tasks pass on what the overlay returns");

/* The name of a hidden folder in files/. Looking up any CID as a name in this folder gives the
 * content of that CID. Only clients (client.h) can reach the folder, because the kernel never sends
 * a name with a slash. */
#define CONTENT_BY_CID "/ipfs"

struct content {
	/* ---- constant after content_new ---- */

	struct store *store;
	const struct kubo_config *config; /* NULL if the peer runs offline */
	const char *data_folder;          /* NULL if files/ is read-only */
	struct content_cluster cluster;
	struct offline offline; /* Its header names the fields that change later. */

	/* ---- the content thread and its event loop ---- */

	uv_loop_t loop;
	uv_thread_t thread;
	struct mbox mbox;
	/* Messages to the content thread. @load makes it replay the redo log. @wake makes it send
	 * the queued block requests, and resume waiting tasks if a fetch has ended. @end shuts it
	 * down. */
	struct mbox_msg load, wake, end;
	struct kubo *kubo; /* the client that fetches blocks; NULL if offline */
	uv_timer_t timer;  /* reruns waiting tasks, and empties an idle block cache */

	/* ---- used by any thread without the lock ---- */

	atomic_bool stopping;
	/* Something in files/ has been changed on this peer, in this run or an earlier one. */
	atomic_bool used;
	/* The number of queued tasks that close a written file. While it is not 0, all new tasks
	 * are queued too, so that they find the file closed. */
	atomic_uint closing;
	struct actors actors;
	struct reserve reserve;

	/* Protects all fields below. content_post never waits for this lock. */
	pthread_mutex_t lock;

	/* ---- tasks ---- */

	struct content_task *running; /* the task whose run is in progress, or NULL */
	/* The tasks that wait for blocks, or for the kernel to drop outdated names (leases.h). */
	struct list block_waiters;
	struct list version_waiters; /* tasks that wait until a version is stored */
	bool woken;                  /* The message @wake is posted, and not handled yet. */
	bool arrived;                /* A fetch has ended, so @block_waiters are to be resumed. */
	int64_t used_ms;             /* monotonic time of the last use of the block cache */

	/* ---- reading ---- */

	struct blocks blocks;
	struct names names;
	struct leases leases;
	struct list open; /* all open files and folders (struct content_open) */
	struct open_holds open_holds;
	/* Three ring buffers, in which a new element replaces the oldest. Each next_* counter,
	 * modulo the size of its array, is the next slot to overwrite. */
	struct readahead readaheads[READAHEADS];
	struct recent_link links[RECENT_LINKS];
	struct miss_budget budgets[MISS_BUDGETS];
	unsigned next_readahead, next_link, next_budget;

	/* ---- writing ---- */

	struct overlay overlay;
	struct segments segments;
	struct durable log;
	struct early early;
	struct freeing freeing;
	struct publisher publishers[PUBLISHERS];
	int64_t publish_at_ms; /* monotonic time at which the next version is due */

	/* ---- worker threads (threads.h) ---- */

	uv_cond_t changed;      /* wakes the publishers, and signals the end of a worker */
	unsigned threads;       /* number of running worker threads */
	bool threads_abandoned; /* The shutdown has stopped waiting for a blocked worker. */
};
