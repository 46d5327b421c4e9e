/*
 * state/removed and state/removed.all: the lines for `batch` that bring removed pins back
 * (cluster/safety/removal_log.h). A list can be very long, so it is in a spool, and no listing of
 * state/ has these files. Each text is a revision, which lasts while a program has it open. Like
 * every revision (revision.h), it also outlasts its lookup, because the open follows that.
 *
 * Only the FUSE thread uses the lists. struct fs and the open files own references to them.
 */
#pragma once

/* While pins change, each request of the kernel makes a new list. An open that has to be retried
 * (retry.h) needs the list from two requests before, so this suffices for two such programs. */
#define REMOVED_LISTS_MAX 6

struct removed_list;

/* A zeroed struct has no lists. */
struct removed_lists {
	struct removed_list *recent[REMOVED_LISTS_MAX]; /* the newest first, and then NULL */
};

/* Drops all recent lists. A list that a program has open stays until it is closed. */
void removed_lists_clear(struct removed_lists *lists);
