/*
 * state/removed and state/removed.all: the lines for `batch` that bring removed pins back
 * (cluster/safety/removal_log.h). A list can be very long, so it is in a spool, and no listing of
 * state/ has these files. Each text is a revision, which lasts while a program has it open.
 *
 * Only the FUSE thread uses the lists. struct fs and the open files own references to them.
 */
#pragma once

struct removed_list;

/* Drops a reference, and frees @list with the last one. @list may be NULL. */
void removed_list_unref(struct removed_list *list);
