/*
 * The mount of `pinfs -o archive=PATH DIR`, which shows the tree of archive/view/view.h. The
 * process is no peer, and has only its main thread, which calls these functions. The caller owns
 * the mount.
 */
#pragma once

#include <stdbool.h>

#include "util/err.h"

struct archive_mount;
struct archive_view;

struct archive_mount_options {
	struct archive_view *view; /* It is open, and must outlive the mount. */
	const char *source;        /* the archive's path, for the table of mounts */
	const char *fuse_options;  /* further options for libfuse, separated by commas */
	bool debug;                /* libfuse logs every request */
};

/* Creates a mount that is not attached yet. From now on, SIGINT, SIGTERM and SIGHUP wait for
 * archive_mount_serve. Returns 0, -EINVAL if libfuse does not know an option, or another -errno. */
int archive_mount_new(const struct archive_mount_options *opt, struct archive_mount **ret,
		      struct err *e);

/* Mounts at @path, which must outlive @mount. Returns 0 or -errno. */
int archive_mount_attach(struct archive_mount *mount, const char *path, struct err *e);

/* Answers the kernel until a user unmounts, or one of those signals arrives. After an idle second,
 * no file of the archive is open. Returns 0 or -errno. */
int archive_mount_serve(struct archive_mount *mount, struct err *e);

/* Unmounts, and frees @mount, which may be NULL. */
void archive_mount_free(struct archive_mount *mount);
