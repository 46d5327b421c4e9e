/*
 * Checks and preserves the ownership of a peer's configuration, data and raft folders:
 * - It checks that no untrusted user can write to the folders. Such a user could place a symbolic
 *   link there, and so redirect this process to any file.
 * - If root runs another user's peer, it gives the new files to that user afterwards. Otherwise
 *   files owned by root would make that user's next start fail.
 *
 * Call these functions only while the process has a single thread.
 */
#pragma once

#include "util/err.h"

/*
 * Checks that no untrusted user owns one of the three folders, owns a symbolic link in one, or may
 * write to one. Root and the current user are trusted. If the process runs as root, the owner of
 * @config is trusted too. A folder may be missing.
 *
 * For a container's volume, a wrong owner or mode is only logged, because volumes often have mode
 * 0777 but are only accessible from inside the container.
 *
 * Returns 0, -EINVAL if a folder is unsafe, -ENOENT if a folder is a dangling link, or -ENOTDIR.
 */
int ownership_check(const char *config, const char *data, const char *raft, struct err *e);

/* Checks that @mountpoint is neither inside nor above one of the three folders, where the process
 * would access its own mount and deadlock. All paths must be absolute. Returns 0 or -EINVAL. */
int ownership_check_apart(const char *mountpoint, const char *config, const char *data,
			  const char *raft, struct err *e);

/*
 * Prepares for root to run another user's peer, as with sudo. The files that the process creates
 * will belong to root. Call ownership_return before the process exits, to give those files to the
 * other user.
 *
 * Does nothing unless the process runs as root and the folder @config belongs to another user. In
 * that case, the function takes these steps:
 * 1. If @data is missing and lies outside @config, it creates @data for the owner of @config.
 * 2. It remembers the three folders for ownership_return.
 * 3. It blocks SIGINT, SIGTERM and SIGHUP, so that they cannot end the process before
 *    ownership_return has run. The daemon unblocks the signals when it can handle them.
 */
void ownership_borrow(const char *config, const char *data, const char *raft);

/* Searches the folders that ownership_borrow has remembered, and transfers the files that root owns
 * to the owner of the configuration folder. As a side effect, changes the working directory. */
void ownership_return(void);
