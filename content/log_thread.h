/*
 * The thread that maintains the overlay's redo log. The thread:
 *
 *   - performs the syncs that durable.h requests;
 *   - frees the space of obsolete records;
 *   - creates or deletes the ballast file, which reserves disk space (segments.h);
 *   - schedules overlay_expose_drafts, so that files which programs have been writing for a long
 *     time are stored in the cluster although they are incomplete.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

struct content;

/* Starts the log thread unless it is running. threads_stop ends it. Returns 0 or -errno. */
int log_thread_start(struct content *content);
