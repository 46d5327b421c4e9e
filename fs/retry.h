/*
 * Redirects an open to another node. pinfs first reserves that node for the opening thread, by
 * noting both in this table. pinfs then answers the open with ESTALE. The kernel looks up the name
 * again, gets the reserved node, and retries the open on that node. The program notices nothing.
 *
 * A writer is redirected to a private node: a node ID of the file that no other program uses. The
 * kernel caches size and content per node, so the writer's changes, such as a truncation to 0
 * bytes, do not affect readers. A reader can be redirected to a revision: a node that shows one
 * snapshot of the file's text (revision.h).
 *
 * Only the FUSE thread uses the table, which is part of struct fs. @file is the ID that all nodes
 * of a file share (node_file).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* The table is a set-associative cache with RETRY_SETS sets of RETRY_PLACES entries. If a
 * reservation is overwritten before its retry, that open fails with ESTALE. */
#define RETRY_SETS 1024
#define RETRY_PLACES 8

/* A node that is reserved for one thread's retry. */
struct retry {
	pid_t thread; /* thread ID; 0 for a thread outside of our PID namespace */
	uid_t uid;
	uint64_t node;    /* the reserved node ID; 0 if the entry is unused */
	int64_t since_ms; /* monotonic time from which the reservation's timeout runs */
	/* The revision of the pinset at the first call of retry_is_outdated, plus 1, or 0. */
	uint64_t pinset_revision;
};

struct retries {
	struct retry list[RETRY_SETS][RETRY_PLACES];
	unsigned next;          /* round-robin counter that chooses the entry to overwrite */
	uint64_t private_nodes; /* number of private nodes created */
};

/* Returns a new private node of @file, for a program that writes. */
uint64_t retry_private_node(struct retries *retries, uint64_t file);

/* Reserves @node for @thread. When the thread looks up the file that @node belongs to, the lookup
 * returns @node. The reservation lasts until the thread opens the node, or until a timeout. */
void retry_expect(struct retries *retries, pid_t thread, uid_t uid, uint64_t node);

/* Returns the node of @file that is reserved for the thread, or 0 if there is none. */
uint64_t retry_find(struct retries *retries, pid_t thread, uid_t uid, uint64_t file);

/*
 * Returns whether the thread's lookup of @file is the kernel's retry after ESTALE, which is the
 * case if a node of @file is reserved for the thread. For some files, a lookup collects the text
 * from other peers. The caller skips that step for a retry, because the first attempt has already
 * collected the text.
 *
 * This function does not drop the reservation, because the kernel may look up the name once more.
 * But if the reserved node is a revision, the function shortens the remaining timeout to at most
 * 100 ms, so that later lookups do not get an outdated text.
 */
bool retry_repeats(struct retries *retries, pid_t thread, uid_t uid, uint64_t file);

/* Returns whether the pinset, which now has the revision @pinset_revision, has changed since the
 * first call for the thread's reservation of @file. Call it at each lookup that retry_repeats has
 * accepted. Such a lookup can already belong to the next system call of that thread. */
bool retry_is_outdated(struct retries *retries, pid_t thread, uid_t uid, uint64_t file,
		       uint64_t pinset_revision);

/* Cancels the thread's reservations of revisions. Reservations of private nodes remain. Call this
 * function when a lookup by the thread has failed. */
void retry_forget(struct retries *retries, pid_t thread);

/* Drops the reservation of @node, which the thread is opening. Returns whether there was one. */
bool retry_done(struct retries *retries, pid_t thread, uint64_t node);
