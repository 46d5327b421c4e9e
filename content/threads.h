/*
 * The lock that the threads of content/ share, and the start and end of its worker threads.
 * docs/dev/threads.md lists the threads.
 *
 * Threads: the caller holds content.lock, unless a function says otherwise.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

struct content;
struct err;

/*
 * Updates content.overlay, which holds the local changes of files/. Call it each time that
 * content.lock has been taken. The function gives the overlay:
 * - the current time;
 * - whether storing the changes in the cluster is suspended, as while this peer joins a cluster;
 * - @e as the destination of error messages. @e may be NULL.
 */
void content_enter(struct content *content, struct err *e);

/* Takes content.lock, which the caller must not hold, and calls content_enter. */
void content_lock(struct content *content, struct err *e);

/*
 * Wakes the content thread, which runs the event loop of content/. That thread then does the
 * following:
 * - It sends the queued requests for IPFS blocks.
 * - If the fetch of a block has ended (content.arrived), it resumes the tasks that wait for blocks.
 *   A task is one request for files/, such as a read.
 * - It starts a timer, which later reruns the tasks that wait for blocks or for the cluster. The
 *   timer also empties the block cache once the cache has been unused for a minute.
 */
void content_wake(struct content *content);

/* Starts a detached worker thread, which must end with thread_end. Returns 0 or -errno. */
int thread_start(struct content *content, uv_thread_cb run, void *arg);

/* Unregisters the calling worker thread, and releases content.lock. The thread must not use
 * @content afterwards. */
void thread_end(struct content *content);

/*
 * Wakes all worker threads, and waits until they have ended. The caller must have set
 * content.stopping, and must not hold the lock.
 *
 * Returns false if a thread still waits for the disk after 3 seconds. That thread is abandoned, and
 * the caller must never free @content.
 *
 * Abandoning the thread is safe. The changes that the thread is syncing are already written to the
 * redo log, the journal of files/, where the next start of the peer finds them. And no program
 * relies on the unfinished sync, because pinfs has not reported its success.
 */
bool threads_stop(struct content *content);
