/*
 * Tracks whether Kubo is available, and caches what Kubo reports about itself. Call the functions
 * on the loop's thread.
 *
 * The monitor requests Kubo's ID at the start, and every 15 s while Kubo answers.
 *
 * If a call to Kubo has a connection error (refused, reset, closed, or a malformed answer) or times
 * out, Kubo may be down, or only that call may have failed. The monitor then checks Kubo, and the
 * queue of pins pauses until the check has ended. The check first requests Kubo's ID. A Kubo that
 * is shutting down still sends its ID, so the check then also makes a pin/ls request. Kubo counts
 * as unavailable if the first request fails, or the second has a connection error.
 *
 * While Kubo is unavailable, the tracker starts no pins. A pin whose call got no answer goes back
 * into the queue. The monitor repeats its check at growing intervals.
 *
 * When Kubo is available again, the tracker compares the pinset with Kubo's pins, which is called a
 * round. Unpins resume at once, and so do the pins that a user has added through this peer. Pins
 * from other members or from an import wait for the round, since Kubo may have them already.
 *
 * Kubo also collects garbage by itself when its disk is nearly full, and does not report that. The
 * collection needs a lock, so it first waits for the running pin/add requests. Further pin requests
 * block until the collection ends. To detect this, the monitor makes a call that waits only for
 * that lock (kubo_gc_lock), each second while a pin is stalled (makes no progress).
 *
 * If that call takes two seconds, Kubo is *blocked*. The tracker then cancels the running fetches,
 * because a collection would have to wait for them. It also pauses the queue until the monitor's
 * call ends. After that, the cancelled pins start again.
 *
 * A Kubo that hangs is blocked too. So the monitor reports a collection only if Kubo has sent its
 * ID while the call was waiting.
 */
#pragma once

#include "tracker/kubo.h"
#include "util/path.h"

/* The callbacks through which the monitor reports Kubo's answers. None may be NULL. */
struct kubo_monitor_events {
	/* Reports that Kubo has become available, for the first time or after an outage. */
	void (*available)(struct tracker *tracker);
	/* Reports that the request for the path of Kubo's repository has succeeded or failed. */
	void (*path_answered)(struct tracker *tracker);
	/* Reports that a request for the size of Kubo's repository has succeeded or failed. */
	void (*size_answered)(struct tracker *tracker);
	/* Raises the limit in Kubo's answer @repo if it follows the disk, before other threads see
	 * it. Returns tracker_kubo.follows_above. */
	uint64_t (*follow_disk)(struct tracker *tracker, struct kubo_repo *repo);
};

struct kubo_monitor {
	const struct kubo_monitor_events *events;
	/* The cached information about Kubo. Other threads read it under tracker.lock. */
	struct tracker_kubo known;
	/* The path of the repository as Kubo reports it; empty if it is unknown. */
	struct path ipfs_path;
	/* How often Kubo has become available or unavailable. */
	uint64_t n_changes;
	/* A call got no answer, and the monitor is checking whether Kubo is still available. */
	bool is_suspect;
	/* True if the monitor must call the callback tracker_events.repo the next time that Kubo
	 * reports the size of its repository. That callback makes this peer announce its disk usage
	 * to the other members. */
	bool repo_due;
	unsigned
	    n_disk_errors; /* How many requests for the size have failed in a row at the disk. */
	/* The monotonic time since which all requests for the size have failed, if the last one
	 * has. */
	int64_t size_failing_ms;

	uv_timer_t probe;   /* Starts the next request for Kubo's ID. */
	int64_t backoff_ms; /* The delay between requests for the ID while Kubo is unavailable. */
	/* The monitor's calls to Kubo. Each is NULL unless it is running.
	 * - @id_call asks for Kubo's ID.
	 * - @stat_call asks for the size of the repository.
	 * - @folders_call asks when and how Kubo splits large folders into shards.
	 * - @path_call asks for the path of the repository.
	 * - @lock_call waits for the lock of a garbage collection. */
	struct kubo_call *id_call, *stat_call, *folders_call, *path_call, *lock_call;
	int64_t lock_ms; /* The monotonic time at which @lock_call started. */
	/* The monotonic time at which Kubo has sent its ID although @lock_call was overdue, or 0.
	 */
	int64_t alive_ms;
	bool is_blocked;    /* @lock_call has waited for so long that pins have to wait too. */
	bool is_collecting; /* Kubo is blocked by a garbage collection, and does not just hang. */
};

/* Initializes the monitor, and schedules the first request for Kubo's ID. @events is borrowed. */
void kubo_monitor_start(struct tracker *tracker, const struct kubo_monitor_events *events);

/* Cancels the monitor's calls, and closes its timer. */
void kubo_monitor_stop(struct tracker *tracker);

/* Returns whether the @status of a call means a failed connection or a malformed answer. Returns
 * false for -ETIMEDOUT. */
bool kubo_monitor_is_connection_error(int status);

/*
 * Starts a check of whether Kubo is available. Call it after a call to Kubo got no answer.
 *
 * An operation (an attempt to pin, check or unpin) whose call got no answer waits in the state
 * OP_UNANSWERED. When the check ends, the monitor ends all waiting operations: each one fails or is
 * queued again (attempt.h).
 *
 * If Kubo is already known to be unavailable, this function starts no check, and ends the waiting
 * operations itself. They may then be freed before it returns.
 */
void kubo_monitor_suspect(struct tracker *tracker);

/* Tells the monitor that Kubo has restarted so quickly that no call has failed. command_watch.c
 * notices that in Kubo's list of recent commands. The monitor treats this as a short outage, so
 * that all pins are compared with Kubo. */
void kubo_monitor_note_restart(struct tracker *tracker);

/* Requests the size of Kubo's repository, unless such a request is running. The limit depends on
 * the repository, so the request waits while only Kubo can tell where that is. */
void kubo_monitor_refresh_repo(struct tracker *tracker);

/* Detects a garbage collection that Kubo or another program has started. Call it each second. */
void kubo_monitor_probe_lock(struct tracker *tracker);

/* Sets tracker_kubo.compared: a round has checked all pins with the status `pinned` against
 * Kubo. */
void kubo_monitor_set_compared(struct tracker *tracker);

/* Sets tracker_kubo.beyond_disk: the part of the repository's size limit, in bytes, that pins
 * cannot use because the disk fills up first. */
void kubo_monitor_set_beyond_disk(struct tracker *tracker, uint64_t bytes);

/* Sets tracker_kubo.passing. The caller has locked tracker.lock, and may be on any thread. */
void kubo_monitor_set_passing(struct tracker *tracker, uint64_t bytes);

/* Sets tracker_kubo.restoring. Any thread may call it. */
void kubo_monitor_set_restoring(struct tracker *tracker, uint64_t bytes);
