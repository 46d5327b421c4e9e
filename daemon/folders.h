/*
 * Checks and preserves the ownership of a peer's configuration, data and raft folders. Another user
 * who can write to a folder could redirect this process to any file with a symbolic link. Files
 * that root leaves in a user's folder would make that user's next start fail.
 *
 * Call these functions only while the process has a single thread.
 */
#pragma once

#include "util/err.h"

/* Checks that no untrusted user owns one of the three folders or a symbolic link in it, or may
 * write to the folder. Root and the current user are trusted; root also trusts the owner of
 * @config. For a container's volume, a wrong owner or mode is only logged. A folder may be missing.
 * Returns 0, -EINVAL if a folder is unsafe, -ENOENT if it is a dangling link, or -ENOTDIR. */
int folders_check(const char *config, const char *data, const char *raft, struct err *e);

/* Checks that @mountpoint is neither inside nor above one of the three folders, where the process
 * would access its own mount and deadlock. All paths must be absolute. Returns 0 or -EINVAL. */
int folders_check_apart(const char *mountpoint, const char *config, const char *data,
			const char *raft, struct err *e);

/* Remembers the folders for folders_return if root runs the peer of another user, and otherwise
 * does nothing. A missing data folder outside @config is created for that user. It also blocks
 * SIGINT, SIGTERM and SIGHUP until the daemon handles them, so that folders_return is not
 * skipped. */
void folders_borrow(const char *config, const char *data, const char *raft);

/* Transfers root's files in the folders of folders_borrow to the user who owns the peer. It changes
 * the working directory. */
void folders_return(void);
