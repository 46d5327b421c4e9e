/*
 * The state and functions that the files of libraft's I/O backend (io*.c) share. The state belongs
 * to the loop thread. Jobs on libuv's thread pool touch only the disk and their own data.
 *
 * The functions that implement a member of struct raft_io return 0 or an error code of libraft.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "consensus/raft/libraft/io.h"
#include "consensus/raft/libraft/libraft.h"
#include "consensus/raft/storage/disk.h"
#include "util/buf.h"
#include "util/list.h"

/* A queued disk job. */
struct job {
	struct list entry;
	const char *what; /* Describes the job in error messages, such as "writing the log". */
	int status;       /* The result of @run, or -ECANCELED if the job was cancelled. */
	/* Does the work on a thread of the pool. Returns 0 or -errno. */
	int (*run)(struct disk *disk, struct job *job);
	/* Reports the result and frees the job, on the loop thread. If @run has failed, the backend
	 * reports the failure to its owner at once, but delays @done until libraft closes. */
	void (*done)(struct core_io *backend, struct job *job);
};

struct core_io {
	struct core_io_options opt;
	struct raft_io *io;
	uv_timer_t tick;
	/* The timer that io_defer starts. Its handler sends the queued messages, and finishes
	 * closing the backend if @closing is set and no work is left. These steps need a timer
	 * because they run callbacks that must not run within a call of libraft. */
	uv_timer_t deferred;
	raft_io_tick_cb on_tick;
	raft_io_recv_cb on_recv;
	raft_io_close_cb on_close;
	bool closing;
	unsigned handles; /* Number of timers whose uv_close has not finished. */
	unsigned works;   /* Number of unfinished requests on the thread pool. */
	/* The -errno of a failed disk job, or 0. After a failure, new work is refused. */
	int failed;

	/* ---- used by io_disk.c ---- */
	struct list jobs; /* The disk jobs that wait for their turn. */
	struct job *running;
	uv_work_t disk_work;
	uint64_t term; /* The current term, which may not be durable yet. */
	/* @votes counts the writes of the term or the vote that were queued so far. @votes_done
	 * counts those that are durable. A message is not sent until the writes that were queued
	 * before it are durable. */
	uint64_t votes, votes_done;

	/* ---- used by io_send.c ---- */
	struct list messages; /* The messages that wait to be sent, in order. */
	/* The InstallSnapshot messages whose snapshots are still being transferred. core_io_sent
	 * removes a message from this list. */
	struct list lent;

	/* ---- used by io_snapshot.c and io_load.c ---- */
	bool putting;            /* A snapshot is being written. */
	uint64_t snapshot_bytes; /* Size of the newest snapshot's data, or 0 without a snapshot. */

	/* An array with a pointer to the data of each log entry that was loaded at the start. If
	 * libraft fails to start, it does not free these data, so the backend must. */
	struct buf loaded;
};

/* ---- io.c ---- */

/* Converts 0 or -errno to libraft's error code. */
int io_code(int r);

/* Returns 0 if the backend accepts new work, RAFT_CANCELED if it is closing, or RAFT_IOERR if the
 * disk has failed. */
int io_refusal(const struct core_io *backend);

/* Makes the next iteration of the loop send the queued messages. If the backend is closing and has
 * no work left by then, that iteration also closes the backend's timers, which is the last step of
 * closing. */
void io_defer(struct core_io *backend);

/* Runs @fn on the thread pool and then @after on the loop, like uv_queue_work. @after must call
 * io_work_done as its last step. Until that call, the backend counts the work as unfinished, and
 * cannot finish closing. */
void io_queue_work(struct core_io *backend, uv_work_t *work, uv_work_cb fn, uv_after_work_cb after);

/* Records that work from io_queue_work has ended. If the backend is closing and has no other work
 * left, also closes the backend's timers, which is the last step of closing. */
void io_work_done(struct core_io *backend);

/* Records that the disk job described by @what has failed with @status. Stops libraft's timer, and
 * calls core_io_options.failed. Only the first call has an effect. */
void io_fail(struct core_io *backend, int status, const char *what);

/* ---- io_disk.c ---- */

/* Queues the disk job @job, and starts it if the disk is idle. */
void io_disk_add(struct core_io *backend, struct job *job);

/* Starts the first queued job, unless a job is running or the disk has failed. */
void io_disk_next(struct core_io *backend);

/* Completes all queued jobs with -ECANCELED. No job may be running. */
void io_disk_cancel(struct core_io *backend);

/* Implements raft_io.set_term: queues a write that sets the term and clears the vote. */
int io_set_term(struct raft_io *io, raft_term term);

/* Implements raft_io.set_vote: queues a write of the vote for @server. */
int io_set_vote(struct raft_io *io, raft_id server);

/* Implements raft_io.append: queues the entries, and calls @cb when they are durable or
 * cancelled. */
int io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
	      unsigned n, raft_io_append_cb cb);

/* Implements raft_io.truncate: queues the removal of the entries from @index on. */
int io_truncate(struct raft_io *io, raft_index index);

/* ---- io_send.c ---- */

/* Implements raft_io.send: queues the message for io_send_pending. */
int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	    raft_io_send_cb cb);

/* Sends the queued messages in order. Stops at a message that must wait until an earlier write of
 * term or vote is durable. */
void io_send_pending(struct core_io *backend);

/* ---- io_snapshot.c ---- */

/* Implements raft_io.snapshot_put: stores a snapshot, and removes the entries that it covers from
 * the log, except for the last @trailing ones. libraft passes 0 as @trailing only for a snapshot
 * from the leader. Such a snapshot replaces the whole log. */
int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
		    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);

/* Implements raft_io.snapshot_get: reads the newest snapshot on the thread pool, and passes it to
 * @cb. */
int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
		    raft_io_snapshot_get_cb cb);

/* Creates a struct raft_snapshot from the metadata @stored and from @data. Always takes ownership
 * of @data, which must come from raft_malloc. Returns 0, -EBADMSG or -ENOMEM. */
int io_snapshot_make(const struct disk_snapshot *stored, void *data, struct raft_snapshot **ret);

/* ---- io_load.c ---- */

/* Implements raft_io.load: reads term, vote, snapshot and log when libraft starts. It blocks the
 * loop. */
int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
	    struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	    size_t *n_entries);

/* Clears backend->loaded, the list of the entries that io_load has read. If @all is true, also
 * frees their data. Pass false when libraft has started successfully, because it then owns the
 * data. */
void io_loaded_clear(struct core_io *backend, bool all);
