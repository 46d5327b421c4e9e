/*
 * Checks and preserves the ownership of a peer's configuration, data and raft folders. Another user
 * who can write to a folder could redirect this process to any file with a symbolic link. Files
 * that root leaves in a user's folder would make that user's next start fail.
 *
 * Call these functions only while the process has a single thread.
 */
#pragma once

#include "util/err.h"

/*
 * Checks that no untrusted user owns one of the three folders, owns a symbolic link in it, or may
 * write to it. Root and the current user are trusted. If the process runs as root, the owner of
 * @config is trusted too. A folder may be missing.
 *
 * For a container's volume, a wrong owner or mode is only logged, because volumes often have mode
 * 0777 but are only accessible from inside.
 *
 * Returns 0, -EINVAL if a folder is unsafe, -ENOENT if it is a dangling link, or -ENOTDIR.
 */
int folders_check(const char *config, const char *data, const char *raft, struct err *e);

/* Checks that @mountpoint is neither inside nor above one of the three folders, where the process
 * would access its own mount and deadlock. All paths must be absolute. Returns 0 or -EINVAL. */
int folders_check_apart(const char *mountpoint, const char *config, const char *data,
			const char *raft, struct err *e);

/* Does nothing unless root runs the peer of another user, as with sudo. In that case, it remembers
 * the folders, so that folders_return can give the new files in them to that user. A missing data
 * folder outside @config is created for that user. It also blocks SIGINT, SIGTERM and SIGHUP until
 * the daemon handles them, so that folders_return is not skipped. */
void folders_borrow(const char *config, const char *data, const char *raft);

/* Makes the user who owns the peer the owner of root's files in the folders that were passed to
 * folders_borrow. As a side effect, it changes the working directory. */
void folders_return(void);
