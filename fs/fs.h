/*
 * The mount: the files that show and control a peer. Interface for daemon/; what the files of
 * fs/ share is in node.h.
 *
 * Threads: fs_new, fs_start and fs_stop are called on the loop's thread. fs_start creates the
 * FUSE thread, which handles all requests; answers that had to wait are sent by the loop.
 */
#pragma once

#include <stdbool.h>

#include "cluster/safety/rights.h"
#include "fs/fs_config.h"
#include "util/err.h"

struct content;
struct fs;

/* Content that the process provides. Each function appends its text to @out; any thread. */
struct fs_source {
	/* A file of the configuration folder, without secrets: service.json, identity.json or
	 * peerstore. */
	int (*config)(void *arg, const char *name, struct buf *out);
	/* Adds a line to health/problems for each problem of the process and its folders. */
	int (*problems)(void *arg, struct buf *out);
	/* This is the text of peers/invite. */
	int (*invitation)(void *arg, struct buf *out, struct err *e);
	void *arg;
};

struct fs_options {
	const char *mountpoint; /* NULL: no mount, so only fs_health and files/ are of use */
	const struct fs_config *config;
	const struct rights *rights;
	const char *fuse_options; /* "allow_other,..." for libfuse, or NULL */
	bool read_only;
	bool debug; /* libfuse logs every request */
	struct cluster *cluster;
	struct fs_source source;
	const char *peername;
	struct mbox *mbox; /* gets @ended when a user has unmounted the mount */
	struct mbox_msg *ended;
};

/* Checks the mount point and mounts. It can be /dev/fd/N, the FUSE connection of a mount that the
 * caller has made, and ends. -EINVAL, -ENOENT, -EBUSY and -ENODEV come with what to do in @e. */
int fs_new(const struct fs_options *opt, struct fs **ret, struct err *e);
/* Starts files/, also without a mount. The other front end may use *ret until fs_stop. */
int fs_start_files(struct fs *fs, struct content **ret, struct err *e);
/* Starts the FUSE thread, after fs_start_files. */
int fs_start(struct fs *fs, struct err *e);
/* What health/ready shows, and the text of health/problems, which is appended. Any thread. */
int fs_health(struct fs *fs, bool *ret_ready, struct buf *problems);
/* To be called each second, until fs_freeze. */
void fs_tick(struct fs *fs);
/* Refuses all further changes with EROFS. */
void fs_freeze(struct fs *fs);
/* After fs_freeze: stores what is pending in files/. To be called again and again, until it returns
 * true: all is stored, or has failed, or the time for it is over. */
bool fs_flush(struct fs *fs);
/* Unmounts and joins the threads. All pending requests must have been answered. */
void fs_stop(struct fs *fs);
void fs_free(struct fs *fs);
/* Whether the mount is still there, below another one, or elsewhere in this process's namespace.
 * True if unknown. Sends no request to it. Any thread. */
bool fs_is_attached(const struct fs *fs);
/* Detaches the mount even if it is busy, for a process that exits without fs_stop. Any thread. */
void fs_detach(const char *mountpoint);

/* Validates the mount options in @opt: config, fuse_options and peername; the other members may
 * be NULL. -EINVAL names an option that libfuse does not know. */
int fs_check_options(const struct fs_options *opt, struct err *e);
/* Who may do what with these mount options. -EINVAL: unknown group. */
int fs_find_rights(const struct fs_options *opt, struct rights *ret, struct err *e);
/* -EPERM: groups are named, but cannot enter the mount. */
int fs_check_groups(const struct fs_options *opt, struct err *e);
/* Whether the options let other users than the owner enter the mount, if only root. */
bool fs_admits_others(const struct fs_options *opt);
/* -EPERM: the options include allow_other, which this user may not use. */
int fs_check_allow_other(const struct fs_options *opt, struct err *e);
/* The descriptor N if the mount point is /dev/fd/N; otherwise -1. */
int fs_connection(const char *path);
/* -ENOENT: missing; -EBUSY: a live mount of pinfs is at @path; 1: a dead mount is there. */
int fs_check_mountpoint(const char *path, struct err *e);
/* The same, and detaches a dead mount that a killed process left there. */
int fs_recover_mountpoint(const char *path, struct err *e);
/* Whether a file system is mounted at this absolute path. */
bool fs_is_mounted(const char *path);
