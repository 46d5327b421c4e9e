/*
 * Reports the unstored changes of files/. A local change is "unstored" until a peer has completely
 * pinned a version that contains the change. unstored.c also implements the functions of content.h
 * that report to the files status/files and health/problems, and content_flush, which requests that
 * all changes are stored at shutdown.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include <stddef.h>

struct content;
struct err;
struct inode;

/* Sets @e to a message that says why @draft, an incompletely written file, is not stored, and what
 * the user can do. Returns -ENOSPC if a failed write has left the file incomplete, and otherwise
 * -EIO. */
int unstored_explain_draft(struct content *content, const struct inode *draft, struct err *e);

/* Writes to @out the text that the file status/files shows for @name, an entry directly in files/.
 * Writes "" if it shows none. */
void unstored_describe(struct content *content, const char *name, char *out, size_t cap);

/* Logs a warning for each name and file that is still unstored at shutdown. Call it after the
 * threads have ended; it needs no lock. */
void unstored_end(struct content *content);
