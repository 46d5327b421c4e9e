/*
 * The thread that maintains the overlay's redo log. It performs the syncs that durable.h requests,
 * frees the space of obsolete records, and creates or deletes the ballast file, which reserves disk
 * space (segments.h). It also lets versions include files that have been half-written for a long
 * time (overlay_expose_drafts).
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

struct content;

/* Starts the log thread unless it is running. threads_stop ends it. Returns 0 or -errno. */
int log_thread_start(struct content *content);
