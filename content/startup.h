/*
 * Makes files/ writable: opens the overlay's redo log, and starts the log thread (log_thread.h) and
 * the publisher threads (publish.h). If files/ was changed on this peer before, these steps run
 * when the peer starts. Otherwise they run at the first change.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

struct content;
struct err;

/* Replays the log of an earlier process into the overlay, and starts the threads. A failure is
 * logged, and makes files/ read-only. */
void startup_load_log(struct content *content);

/* Creates the log and starts the threads, unless that was done. Call it before a change. Returns 0,
 * -EROFS if files/ is read-only, or another -errno. */
int startup_open_log(struct content *content, struct err *e);
