/*
 * Reports the unstored changes of files/. A local change is "unstored" until it is part of a pin,
 * and one of the peers to which the pin is allocated has all of the pin's blocks.
 *
 * unstored.c also implements some functions that content.h declares:
 * - The functions that report to the files status/files and health/problems.
 * - content_drain, which the shutdown calls to have all changes stored.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include <stddef.h>

#include "content/client.h"

struct content;
struct err;
struct inode;

/* Sets @e to a message that says why @draft, an incompletely written file, is not stored, and what
 * the user can do. Returns -ENOSPC if a failed write has left the file incomplete, and otherwise
 * -EIO. */
int unstored_explain_draft(struct content *content, const struct inode *draft, struct err *e);

/* Returns how far storing the top-level @name has got, and writes the words of status/files for
 * that to @out. For STORING_FAILED, also sets @failure. */
enum storing unstored_describe(struct content *content, const char *name, char *out, size_t cap,
			       struct err *failure);

/* At shutdown, logs a warning for each entry directly in files/ that still has unstored changes,
 * and for each incompletely written file. Call this function after the threads of content/ have
 * ended; it needs no lock. */
void unstored_end(struct content *content);
