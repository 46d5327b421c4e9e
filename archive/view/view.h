/*
 * Shows an archive as a tree that cannot be changed. It needs neither a peer nor Kubo:
 *
 *   SNAPSHOT/files/NAME    the folders and named pins that were present, as files/ showed them
 *   SNAPSHOT/by-cid/CID    any pin or earlier version; the listing has the pins without a name
 *   SNAPSHOT/pins.json     the dump
 *   SNAPSHOT/info.json
 *
 * SNAPSHOT is the name of a snapshot's file without ".car", such as 2026-12-24T09-30-00Z or
 * 2026-12-25T09-30-00Z.incomplete. A user may have renamed the file.
 *
 * A view takes no lock, and writes nothing to the archive. It hashes each block, so a prune or a
 * change of the disk can only make a read fail. It repeats such a read with the present packs, and
 * remembers no failure. So a view can stay open for any time.
 *
 * One thread at a time may use a view. Each function can wait for the archive's disk for ever,
 * unless its comment says otherwise. A view touches only its own memory and files, and does not
 * log, so the process need not wait for that thread.
 *
 * Functions return 0, a count or -errno. Missing or damaged content is -EIO. @e may be NULL. Only
 * archive_view_open can put a path of this machine into @e.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "types/cid.h"
#include "util/err.h"

struct archive_view;

/* The view copies the strings. */
struct archive_view_options {
	const char *path;         /* the absolute path of the archive's folder */
	const char *spool_folder; /* a local folder for temporary files */
	const char *mount_point;  /* this peer's mount, into which @path must not lead, or NULL */
	bool hides_paths;         /* No message has a path of this machine. */
};

enum archive_view_kind {
	ARCHIVE_VIEW_ROOT,
	ARCHIVE_VIEW_SNAPSHOT,
	ARCHIVE_VIEW_FILES,
	ARCHIVE_VIEW_BY_CID,
	ARCHIVE_VIEW_INFO,
	ARCHIVE_VIEW_DUMP,
	ARCHIVE_VIEW_CONTENT,
};

/* A file, folder or link of the tree. It is a plain value that owns nothing, and is valid as long
 * as its view. A file keeps its content, also if the snapshot is renamed or replaced. A zeroed
 * struct is the root. The fields are private. */
struct archive_view_node {
	enum archive_view_kind kind;
	uint32_t snapshot;
	int64_t time_ns; /* for content without a time of its own */
	struct cid cid;
};

struct archive_view_stat {
	mode_t mode;      /* S_IFDIR, S_IFREG or S_IFLNK, and the permissions */
	uint64_t size;    /* the size of a file, or of the target of a link */
	int64_t mtime_ns; /* For a snapshot, it is the time of its dump. */
};

/* Receives an entry of a folder, and must not call the view. @name has 1 to NAME_MAX bytes, which
 * need not be UTF-8, and is valid during the call. @type is S_IFDIR, S_IFREG, S_IFLNK, or 0 if only
 * archive_view_stat can tell it. A result other than 0 ends the listing. */
typedef int (*archive_view_entry_fn)(void *arg, const char *name, mode_t type);

/* Creates a view, without a call to the archive's disk. Returns 0, -ENAMETOOLONG or -ENOMEM. */
int archive_view_new(const struct archive_view_options *opt, struct archive_view **ret,
		     struct err *e);

/* Checks the path. It must succeed once before the tree is used, and may be repeated after a
 * failure. It reads no pack. Returns 0, -ENOENT if no archive is there, as when its disk is not
 * mounted, -EINVAL for a path that is relative, names a file or leads into the mount, or another
 * -errno. */
int archive_view_open(struct archive_view *view, struct err *e);

/* Closes all files, and frees @view, which may be NULL. */
void archive_view_free(struct archive_view *view);

/* Closes all files of the archive, so that its disk can be unmounted. The next call opens them
 * again. Call it after about a second without other calls. */
void archive_view_rest(struct archive_view *view);

/* Makes the running call and all later ones fail with -ECANCELED at their next read of the disk.
 * Any thread may call it, and it does not wait. */
void archive_view_cancel(struct archive_view *view);

/* Returns true if the view's thread is within a call to the archive's disk, from which it then
 * never returns (archive/job.h). The view must not be freed then. Any thread may call it, and it
 * does not wait. */
bool archive_view_abandon(struct archive_view *view);

/* Returns how many bytes at the start of @node are in use. They suffice to copy and to compare it.
 * Any thread may call it, and it does not wait. */
size_t archive_view_node_size(const struct archive_view_node *node);

/* Finds the entry @name of @folder. @ret may be @folder. Returns 0, -ENOENT, -ENOTDIR,
 * -ENAMETOOLONG, or another -errno. If damage may have taken the name, that is -EIO. */
int archive_view_lookup(struct archive_view *view, const struct archive_view_node *folder,
			const char *name, struct archive_view_node *ret, struct err *e);

/* Does the same for each name of @path, from the root. Slashes separate the names, and "" is the
 * root. It follows no link, and no folder has "." or "..". */
int archive_view_find(struct archive_view *view, const char *path, struct archive_view_node *ret,
		      struct err *e);

/* Gives the attributes of @node. For content, that reads its first block. */
int archive_view_stat(struct archive_view *view, const struct archive_view_node *node,
		      struct archive_view_stat *ret, struct err *e);

/* Calls @fn for each entry of @folder after the first @offset ones. The root lists the snapshots
 * by the times in their names, the oldest first, and renamed ones before all others. Other folders
 * have a fixed order that is not alphabetical. The view keeps the latest listings, so continuing
 * one costs only the further entries.
 *
 * Returns 0 at the end, the result of @fn, -ENOTDIR, or another -errno. A damaged folder lists its
 * readable entries, and then returns -EIO in place of 0. */
int archive_view_list(struct archive_view *view, const struct archive_view_node *folder,
		      uint64_t offset, archive_view_entry_fn fn, void *arg, struct err *e);

/* Reads @n bytes of @file at @offset. @n is at most INT_MAX. Returns their number, which is smaller
 * only at the end of the file, -EISDIR, -EINVAL for a link, or another -errno. */
int archive_view_read(struct archive_view *view, const struct archive_view_node *file,
		      uint64_t offset, void *out, size_t n, struct err *e);

/* Copies the target of @link to @out, with a terminating zero. Returns its length, -EINVAL if @link
 * is no link, or another -errno. */
int archive_view_readlink(struct archive_view *view, const struct archive_view_node *link,
			  char out[PATH_MAX], struct err *e);
