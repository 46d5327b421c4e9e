/*
 * Manages the folder on which the peer is mounted. An existing folder is not changed. A missing
 * folder is created just before the mount, and removed after the unmount. The new folder has mode
 * 0, so that after a crash no program mistakes the bare folder for a mount without pins.
 *
 * The file "mounted" in the data folder records the mount point, for the cleanup after a crash and
 * for processes that find the configuration locked. The data folder also has a spare empty folder,
 * which serves as the mount point on a full disk, and goes back there after the unmount.
 *
 * Threads: the main thread, unless a function says otherwise.
 * Ownership: the caller owns the struct, and frees its path.
 */
#pragma once

#include <limits.h>

#include "daemon/options.h"
#include "util/err.h"

struct mountpoint {
	/* The path of the mount point with symbolic links resolved, or NULL without a mount. The
	 * command line may give /dev/fd/N instead of a folder, to pass a FUSE connection that is
	 * already open. Such a path is kept as given. */
	char *path;
	/* The number of folders at the end of @path that pinfs has created, and must remove. */
	unsigned created;
	/* The inode number of the mount point, if pinfs has created it. Together with @born_ns, it
	 * detects that someone has replaced the folder, which then must not be removed. */
	unsigned long long inode;
	/* The creation time of the mount point, or 0 if the file system does not report it. */
	long long born_ns;
	/* The argument @data_folder of mountpoint_create if that folder had no room for a spare,
	 * and otherwise NULL. Only then does mountpoint_remove touch that disk, which may hang. */
	const char *folder_without_spare;
};

/* Sets ret->path to the mount point of the command line, or to ~/pinfs, and detaches any mount that
 * a crashed process has left there. The caller frees the path. Returns 0 or -errno. */
int mountpoint_find(const struct options *options, struct mountpoint *ret, struct err *e);

/* Returns -EINVAL if the folder @path holds an archive, which a mount would hide, and otherwise 0.
 * NULL stands for ~/pinfs. */
int mountpoint_refuse_archive(const char *path, struct err *e);

/* Writes the absolute @path to @ret, with symbolic links resolved, and creates nothing. Returns how
 * many components at the end of @path do not exist: 2 for /a/b/c if only /a exists. Returns -errno
 * if @path is invalid, or if this user may not create the missing folders. */
int mountpoint_resolve(const char *path, char ret[PATH_MAX], struct err *e);

/*
 * Creates the mount point if it is missing, and records its path in the file "mounted" in
 * @data_folder. Returns 0 or -errno.
 *
 * First, the function reads the previous run's record from that file. If the previous run created a
 * mount point and was killed, that folder still exists. The function removes the folder, unless
 * this run mounts at the same path.
 *
 * If @data_folder is NULL, the function neither reads nor writes a record, and uses no spare.
 */
int mountpoint_create(struct mountpoint *mountpoint, const char *data_folder, struct err *e);

/* Removes the folders that mountpoint_create has created, if they are empty and the mount point was
 * not replaced. Any thread may call it after the unmount. */
void mountpoint_remove(const struct mountpoint *mountpoint);

/* If the previous pinfs process has unmounted but still holds the lock of @config_folder, waits up
 * to 10 s for that process to exit. This lets a start succeed directly after an unmount. */
void mountpoint_wait_for_end(const char *config_folder, const char *data_folder);

/* Returns the path of the mount point that is recorded in @data_folder, or NULL if nothing is
 * mounted at that path. The caller frees the path. */
char *mountpoint_in_use(const char *data_folder);
