/*
 * The thread that maintains the redo log, the local journal of all changes to files/. The thread:
 *
 *   - performs the syncs that durable.h requests;
 *   - frees the space of obsolete records;
 *   - creates or deletes the ballast file, which reserves disk space (segments.h);
 *   - posts a task when a program has been writing a file for a long time. That task lets the
 *     cluster store the file although it is incomplete.
 *
 * Threads: any thread that holds content.lock may call log_thread_start.
 */
#pragma once

struct content;

/* Starts the log thread unless it is running. It ends at shutdown, with the other worker threads.
 * Returns 0 or -errno. */
int log_thread_start(struct content *content);
