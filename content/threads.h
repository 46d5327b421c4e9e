/*
 * The lock that the threads of content/ share, and the start and end of its worker threads.
 * docs/threads.md lists the threads.
 *
 * Threads: the caller holds content.lock, unless a function says otherwise.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

struct content;
struct err;

/* Prepares the overlay for use after content.lock was taken. Tells it the current time, and whether
 * storing versions is suspended, as while this peer joins a cluster. Directs its error messages to
 * @e, which may be NULL. */
void content_enter(struct content *content, struct err *e);

/* Takes content.lock, which the caller must not hold, and calls content_enter. */
void content_lock(struct content *content, struct err *e);

/* Wakes the content thread. That thread then sends the queued block requests. It also starts the
 * timer that reruns waiting tasks and empties an idle block cache. If a fetch has ended
 * (content.arrived), it resumes the tasks that wait for blocks. */
void content_wake(struct content *content);

/* Starts a detached worker thread, which must end with thread_end. Returns 0 or -errno. */
int thread_start(struct content *content, uv_thread_cb run, void *arg);

/* Unregisters the calling worker thread, and releases content.lock. The thread must not use
 * @content afterwards. */
void thread_end(struct content *content);

/* Wakes all worker threads after content.stopping was set, and waits until they have ended. The
 * caller must not hold the lock. Returns false if a thread still waits for the disk after 3
 * seconds; @content must then never be freed. Abandoning that thread is safe. No program was told
 * that the unsynced changes are on disk, and the next start of the peer finds them in the redo
 * log. */
bool threads_stop(struct content *content);
