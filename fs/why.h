/*
 * The log behind the file `why`, which tells users why their latest commands were refused. Users
 * see only their own entries, and each user has a quota.
 *
 * The log has a lock, so any thread may add to it and read it. It copies all strings.
 */
#pragma once

#include <sys/types.h>

#include "util/buf.h"

#define WHY_KEPT 64 /* maximum number of entries per user */
/* Maximum number of entries in total. At this limit, a new entry evicts the oldest entry that
 * belongs neither to the same user, nor to root, nor to the mount's owner. */
#define WHY_KEPT_ALL 1024

struct why;

/* Returns an empty log, or NULL if out of memory. */
struct why *why_new(void);

/* Frees the log. @why may be NULL. */
void why_free(struct why *why);

/* Records that an access to @path by @program of the user @uid failed with the -errno @code.
 * Failures with the same @uid, @program, @code and @reason become one entry, which shows a count
 * and the latest @path. Does nothing if out of memory. */
void why_add(struct why *why, uid_t uid, const char *program, const char *path, int code,
	     const char *reason);

/* Appends a line for each entry of the user @uid, newest first. Root gets the entries of all users.
 * Returns 0 or -errno. */
int why_render(struct why *why, uid_t uid, struct buf *out);

/* Appends one line in the format of the file `why`, without adding it to the log. @count is how
 * often the error occurred. Returns 0 or -errno. */
int why_line(int64_t time_ns, const char *program, const char *path, int code, const char *reason,
	     unsigned count, struct buf *out);
