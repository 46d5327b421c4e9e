/*
 * Makes files/ writable: opens the overlay's redo log, and starts the log thread and the
 * publishers. That happens at the start of a peer that has used files/ before, and otherwise at the
 * first change.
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
