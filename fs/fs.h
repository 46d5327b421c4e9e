/*
 * The FUSE mount: the tree of files that shows and controls a peer. This header is the interface
 * for daemon/; node.h introduces the internals.
 *
 * Call the functions that take a struct fs on the event loop's thread, unless noted otherwise.
 * fs_start creates the FUSE thread, which handles the kernel's requests. If a request has to wait
 * for the cluster, the event loop's thread sends the answer later.
 *
 * The caller owns the struct fs, and everything that struct fs_options points to.
 */
#pragma once

#include <stdbool.h>

#include "cluster/safety/rights.h"
#include "fs/fs_config.h"
#include "types/problem.h"
#include "util/err.h"

struct archive;
struct folders;
struct fs;

/* Callbacks through which the daemon provides the text of some files. Each appends to @out, returns
 * 0 or -errno, and may be called on any thread. */
struct fs_source {
	/* Appends the configuration file @name without its secrets. @name is service.json,
	 * identity.json or peerstore. */
	int (*config)(void *arg, const char *name, struct buf *out);
	/* Reports the problems of the process and its folders. */
	void (*problems)(void *arg, struct problems *problems);
	/* Appends the text of peers/invite, with which another machine can join the cluster. */
	int (*invitation)(void *arg, struct buf *out, struct err *e);
	void *arg;
};

struct fs_options {
	/* NULL to run without a mount. fs_health still works then, and the HTTP front end can still
	 * use the tree of files/. */
	const char *mountpoint;
	const struct fs_config *config;
	const struct rights *rights; /* what users may do; the result of fs_find_rights */
	/* Comma-separated options for libfuse from the command line, or NULL. */
	const char *fuse_options;
	bool read_only;
	bool debug; /* libfuse logs every request */
	struct cluster *cluster;
	struct folders *folders;
	struct archive *archive;
	struct fs_source source;
	const char *peername;
	/* state/info.json shows this commit of the build. With NULL, it lacks that key. */
	const char *commit;
	struct mbox *mbox;      /* the event loop's mailbox */
	struct mbox_msg *ended; /* posted to @mbox when a user unmounts the file system */
};

/* Checks the mount point and mounts the file system. The mount point can also be /dev/fd/N, where N
 * is the descriptor of a FUSE connection that another program has opened. That program then does
 * the mounting and unmounting, and pinfs only serves the connection. Returns 0, or -errno with
 * advice for the user in @e. */
int fs_new(const struct fs_options *opt, struct fs **ret, struct err *e);

/* Calls folders_start with what the tree of files/ needs from the mount. Call this function even if
 * there is no mount. The HTTP front end may use the tree until fs_stop. Returns 0 or -errno. */
int fs_start_files(struct fs *fs, struct err *e);

/* Starts the FUSE thread. Call it after fs_start_files. Returns 0 or -errno. */
int fs_start(struct fs *fs, struct err *e);

/* Adds all problems of the peer to the empty list @problems. Sets *@ret_ready to the value of
 * health/ready, unless it is NULL. Returns 0 or -errno. Any thread may call it. */
int fs_health(struct fs *fs, bool *ret_ready, struct problems *problems);

/* Does the periodic housekeeping of the mount. Call it once per second until fs_freeze. */
void fs_tick(struct fs *fs);

/* Begins the shutdown: all further changes fail with EROFS. */
void fs_freeze(struct fs *fs);

/* Unmounts the file system, joins its threads, and stops the tree of files/. Before the call, let
 * the cluster finish its pending requests, so that no FUSE request still waits for an answer from
 * the cluster. */
void fs_stop(struct fs *fs);

/* Frees @fs, which may be NULL. Call it after fs_stop, when the loop has ended. */
void fs_free(struct fs *fs);

/* Returns whether the file system is still mounted in this mount namespace, even if it was moved or
 * another mount covers it. Returns true if that is unknown. Sends no FUSE request. Any thread may
 * call it. */
bool fs_is_attached(const struct fs *fs);

/* Detaches the mount even if it is busy, for a process that exits without fs_stop. Any thread may
 * call it. */
void fs_detach(const char *mountpoint);

/* ---- the notifier process (notifier.h) ---- */

/* The value of argv[0] with which pinfs runs itself as the notifier. It does not contain "pinfs",
 * so that `pkill -9 -f pinfs` spares the process. */
#define FS_NOTIFIER_PROGRAM "fuse-notifier"

/* Runs the notifier. @short_name is its only argument. The caller must have closed all descriptors
 * but the standard streams. */
_Noreturn void fs_run_notifier(const char *short_name);

/* Aborts each connection of this user whose notifier was killed during a notice, and still waits in
 * the kernel. Any access to such a mount would hang, so call this before using a mount point. */
void fs_abort_hanging_mounts(void);

/* ---- checks before mounting ---- */

/* Validates the mount options in the members config, fuse_options and peername of @opt; the other
 * members may be NULL. Returns 0, -ENOMEM, or -EINVAL if libfuse does not know an option. */
int fs_check_options(const struct fs_options *opt, struct err *e);

/* Derives from the mount options which users may read, change pins and use backups. Returns 0,
 * -EINVAL if a group does not exist, or another -errno. */
int fs_find_rights(const struct fs_options *opt, struct rights *ret, struct err *e);

/* Checks that the Unix groups named by the mount options access=, write= and backup= can enter the
 * mount. Returns 0, -ENOMEM, or -EPERM if a group is named without the option allow_other. */
int fs_check_groups(const struct fs_options *opt, struct err *e);

/* Returns whether the mount options include allow_other or allow_root. */
bool fs_admits_others(const struct fs_options *opt);

/* Checks that this user may use allow_other or allow_root, if the options include either. Returns
 * 0, -ENOMEM, or -EPERM if /etc/fuse.conf does not permit it. */
int fs_check_allow_other(const struct fs_options *opt, struct err *e);

/* Returns the descriptor N if @path has the form /dev/fd/N, and -1 otherwise. */
int fs_connection(const char *path);

/* Checks whether @path can be mounted on. Returns 0 if so, and 1 if a killed process has left a
 * dead FUSE mount there. Otherwise returns -errno, such as -ENOENT if the path is missing, or
 * -EBUSY if a running pinfs is mounted there. */
int fs_check_mountpoint(const char *path, struct err *e);

/* Checks @path with fs_check_mountpoint, and detaches a dead mount that it finds. Returns 0 if the
 * path can be mounted on, or -errno. */
int fs_recover_mountpoint(const char *path, struct err *e);

/* Returns whether any file system is mounted at the absolute path @path. */
bool fs_is_mounted(const char *path);

/* Does the same, but only for a mount of pinfs. */
bool fs_is_pinfs(const char *path);
