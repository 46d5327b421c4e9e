/*
 * Creates, mounts and unmounts a session of libfuse, for the mount of a peer and for that of an
 * archive. Only the main thread calls these functions, and it owns the session.
 */
#pragma once

#define FUSE_USE_VERSION 35
#include <fuse_lowlevel.h>

#include "fs/hidden_files.h"
#include "util/err.h"

/* Creates a session with the options @args, and with @arg as its user data. From then on, the
 * messages of libfuse go to the log. Returns 0, or -EINVAL with the message of libfuse. */
int session_new(struct fuse_args *args, const struct fuse_lowlevel_ops *ops, void *arg,
		struct fuse_session **ret, struct err *e);

/* Mounts @session on the folder @path, or attaches it to the connection /dev/fd/N. Unless
 * @ret_hidden is NULL, searches the folder for hidden files. Returns 0, or -errno with advice. */
int session_mount(struct fuse_session *session, const char *path, struct hidden_files *ret_hidden,
		  struct err *e);

/* Unmounts @session, unless @path no longer has its @device. That is 0 if it is unknown. */
void session_unmount(struct fuse_session *session, const char *path, dev_t device);
