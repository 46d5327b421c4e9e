/*
 * The file system operations on files/. tree.c implements those that read, edit.c those that change
 * the tree, and sync.c implements content_fsync.
 *
 * Terms:
 *
 *   node            A file, folder or symbolic link, identified by a number. A node remains in
 *                   memory while a front end holds references to it.
 *   target          What an operation acts on: either "the task's node" task->node, or "the task's
 *                   entry" task->name in the folder task->node.
 *   top-level name  An entry directly in files/. The cluster stores each one as a pin.
 *   first block     The root of a node's tree of blocks, which contains the node's attributes.
 *   overlay         The local changes that the cluster has not stored yet.
 *   NAME~versions   The folder that shows the earlier versions of files/NAME (names.h).
 *   NAME~stored     A virtual file whose readers wait until the cluster has stored the changes of
 *                   files/NAME (sync.h).
 *
 * Unless its comment says otherwise, each operation returns one of these results:
 *
 *   0               success;
 *   CONTENT_WAIT    the task will run again, and must then repeat the call with the same arguments;
 *   -ETIMEDOUT      no reachable IPFS node has the content, or Kubo hangs;
 *   -ECONNREFUSED   (or another network error) Kubo does not run;
 *   -ESTALE         the node is outdated, and its name must be looked up again;
 *   -EROFS          task_may_change or task_may_add refuses the change;
 *   -EINTR          task->interrupted is set;
 *   -ESHUTDOWN      the peer is stopping;
 *   another -errno  as for the corresponding system call. task->error may explain any error.
 *
 * Threads: call the operations from the run callback of a task (task.h).
 * Ownership: arguments are borrowed for the duration of the call.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "content/content.h"
#include "content/overlay/overlay.h"
#include "content/task.h"

/* An open file or folder. It is valid until content_close. */
struct content_open;

/* ---- the seconds for which the kernel may cache an answer ---- */

/* For attributes that cannot change, and for names whose changes pinfs reports to the kernel
 * (leases.h). */
#define CONTENT_TTL_LONG_S 86400.0
#define CONTENT_TTL_SHORT_S 1.0 /* for names and attributes that another peer can change */
#define CONTENT_TTL_GUESS_S 0.1 /* for guessed attributes: just long enough for one `ls -l` */
/* For top-level names: a new version shows almost at once, but system calls in quick succession
 * share one lookup. */
#define CONTENT_TTL_BURST_S 0.01

/* ---- nodes ---- */

/* The attributes of a node, and how long the kernel may cache them. */
struct content_node {
	struct stat st; /* has no owner or group; st_ino is the number of the node */
	/* The inode number to report to the calling program. It equals st_ino, with one exception.
	 * A thread that has just created this node with link(2) is shown the number of the link's
	 * source file. A hard link is really a copy here, but programs such as git check that both
	 * numbers are equal. */
	uint64_t shown_number;
	/* The seconds for which the kernel may cache the name and the attributes. */
	double name_timeout, attr_timeout;
	bool provisional; /* The type or size is a guess, because the first block is missing. */
	bool versions;    /* The node is a folder NAME~versions. */
	bool written;     /* A program has the file open for writing. */
	/* The last guest who created the node or set its mode, or 0. A guest is any user other than
	 * root and the user who runs pinfs. Owners are not stored, so the mount shows this guest as
	 * the owner. The value is lost when the node leaves memory. */
	uid_t guest;
};

/* Returns @mode with the owner's permission bits copied to the group bits. Owners are not stored,
 * so guests need the group bits to keep access to the files that they create. */
static inline mode_t content_guest_mode(mode_t mode)
{
	return mode | (mode & S_IRWXU) >> 3;
}

/* ---- names and attributes ---- */

/* Looks up the task's entry, and adds one reference to its node. If @may_lease is set, the kernel
 * may be allowed to cache the name for a day (leases.h). Set it only if the kernel can be told to
 * expire a cached name. */
int content_lookup(struct content_task *task, bool may_lease, struct content_node *ret);

/* Drops @count references to the node with this @number. An unknown number is ignored. */
void content_forget(struct content *content, uint64_t number, uint64_t count);

/* Gets the current attributes of the task's node. */
int content_attr(struct content_task *task, struct content_node *ret);

/* Reads the task's node, which is a symbolic link. Replaces the contents of @target by the
 * NUL-terminated path to which the link points. */
int content_readlink(struct content_task *task, struct buf *target);

/* Appends to @out the NUL-terminated path of the task's node or entry, for use in messages. The
 * path omits "files": for files/site/index.html, it is "/site/index.html". Returns 0, or
 * -ENOMEM. */
int content_path(const struct content_task *task, struct buf *out);

/* ---- reading files and folders ---- */

/* The result of content_open_file. */
struct content_opened {
	struct content_open *open;
	/* The open has made the text of the file, so the kernel must not keep its bytes. */
	bool is_generated;
	/* The size of that text, which the kernel must learn; 0 unless this is the node's first
	 * open. */
	uint64_t new_size;
	/* All bytes of a small file, which can be put into the kernel's page cache to save a read
	 * request; otherwise empty. The caller frees the buffer. */
	struct buf preload;
	bool drops_pages; /* the kernel must drop the pages that it has cached for the file */
};

/* Opens the task's file with the @flags of open(2). If the calling program is sync(1), or the file
 * is NAME~stored, first waits until the cluster has stored the changes of the file's top-level
 * name. */
int content_open_file(struct content_task *task, int flags, struct content_opened *ret);

/* Opens the task's folder with the @flags of open(2), without reading its entries. If the calling
 * program is sync(1), first waits until the cluster has stored the changes of the folder's
 * top-level name. */
int content_open_folder(struct content_task *task, int flags, struct content_open **ret);

/* Closes and frees an open file or folder. Always returns 0. */
int content_close(struct content_task *task, struct content_open *open);

/* Replaces the contents of @out by @size bytes of the file at @offset, or fewer at its end. */
int content_read(struct content_task *task, struct content_open *open, uint64_t offset, size_t size,
		 struct buf *out);

/* Loads all entries of an open folder for content_entry, unless they are loaded. @first is the
 * index of the first entry that the caller wants; 0 reloads the folder, as rewinddir(3) needs. */
int content_list(struct content_task *task, struct content_open *open, uint64_t first);

/* Does the same for readdir(3), which can fail after some entries. If the stored part of a changed
 * folder cannot be fetched, the entries that were changed here come first, and then the error. So
 * users can find what only this peer has. If some blocks of a large folder are holes, the entries
 * in its other blocks come first. */
int content_list_to_error(struct content_task *task, struct content_open *open, uint64_t first);

/* Gets the name and the type (S_IFMT bits, or 0 if unknown) of an entry that content_list has
 * loaded. The indexes 0 and 1 are "." and "..". Returns false if @index is past the end. */
bool content_entry(const struct content_open *open, uint64_t index, char name[NAME_MAX + 1],
		   mode_t *ret_type);

/* The largest number of folder entries that one request of the kernel gets. */
#define CONTENT_PAGE 128

/* Fetches the first blocks of up to CONTENT_PAGE entries of the folder @open in parallel, because a
 * program is about to look them up. @first is the index of the first of these entries. Does nothing
 * unless the folder is files/ itself. */
int content_prefetch_page(struct content_task *task, struct content_open *open, uint64_t first);

/* ---- changes: each is committed to the overlay, and stored in the cluster later ---- */

/* Creates the task's entry as a file, folder or symbolic link, as the type in @mode says, and adds
 * one reference to its node. @link_target is NULL except for a symbolic link. */
int content_make(struct content_task *task, mode_t mode, const char *link_target,
		 struct content_node *ret);

/* Creates the task's entry as a file, adds one reference to its node, and opens the file with the
 * @flags of open(2). */
int content_create(struct content_task *task, mode_t mode, int flags, struct content_node *ret,
		   struct content_open **ret_open);

/* Creates and opens a file that is to become the task's entry. Until content_name_file, the file is
 * in no folder and in no version, and its close or a crash leaves nothing of it. */
int content_create_unnamed(struct content_task *task, mode_t mode, struct content_open **ret);

/* Makes a file from content_create_unnamed the task's entry, as overlay_name_file does. */
int content_name_file(struct content_task *task, struct content_open *open, enum naming naming);

/* Writes all @size bytes at @offset. They are appended to the overlay's log on the local disk,
 * without a sync. If the disk or the memory is full, the task waits while the peer frees room by
 * storing changes in the cluster. If the peer cannot free any room, the write fails. */
int content_write(struct content_task *task, struct content_open *open, uint64_t offset,
		  const void *data, size_t size);

/* Extends the file or zeroes a range of it, as fallocate(2) does with the FALLOC_FL_* @flags. */
int content_allocate(struct content_task *task, struct content_open *open, int flags,
		     uint64_t offset, uint64_t size);

/* Implements link(2): creates the task's entry as an independent copy of @source_node, without
 * copying bytes, and adds one reference to the copy. The source is normally a file. It may be a
 * folder only if that folder has no changes in the overlay. */
int content_link(struct content_task *task, uint64_t source_node, struct content_node *ret);

/* The kind of entry that content_remove is to remove. */
enum content_removal {
	CONTENT_REMOVE_FILE,   /* a file or symbolic link, as with unlink(2) */
	CONTENT_REMOVE_FOLDER, /* an empty folder, as with rmdir(2) */
	/* A folder with everything that it contains in IPFS. The caller must first remove the
	 * folder's entries that are in the overlay; otherwise the result is -ENOTEMPTY. */
	CONTENT_REMOVE_STORED_TREE,
};

/* Removes the task's entry. In a folder NAME~versions, this unpins an earlier version. */
int content_remove(struct content_task *task, enum content_removal kind);

/* The arguments and the result of content_free_versions. The caller sets the first two fields, and
 * zeroes the others. */
struct free_order {
	/* Zero-terminated top-level names, at least one. The first one that is known here counts.
	 */
	const struct buf *names;
	struct change_caller caller; /* the user, for the audit log */
	uint64_t freed_bytes;        /* Result: by how much Kubo's repository has shrunk. */

	/* ---- private to content/ ---- */

	const char *name; /* the chosen one of @names */
	struct err unstored, result;
	bool has_ended; /* @result is valid. */
};

/* Stores the changes of a top-level name, gives up its earlier versions and this peer's records of
 * them, and waits until Kubo has freed their space. The front end must have checked that the user
 * owns this peer. Fails with -ENOENT if there is nothing to give up, and -EBUSY if content stays.
 */
int content_free_versions(struct content_task *task, struct free_order *order);

/* Moves the task's entry to @to_name in the folder @to_folder, with the @flags of renameat2(2). */
int content_rename(struct content_task *task, uint64_t to_folder, const char *to_name,
		   unsigned flags);

/* The attributes that content_set_attr changes. Each value is used only if its has_* flag is
 * set. */
struct content_new_attr {
	bool has_size, has_mode, has_mtime;
	uint64_t size;
	mode_t mode;
	struct timespec mtime;     /* tv_nsec may be UTIME_NOW */
	struct content_open *open; /* the open file of an ftruncate(2); otherwise NULL */
};

/* Changes attributes of the task's node, and gets all its attributes after the change. */
int content_set_attr(struct content_task *task, const struct content_new_attr *attr,
		     struct content_node *ret);

/*
 * Implements fsync(2): waits until all changes are on the local disk. If @open is open for writing,
 * its draft ends first, and so do the drafts of the new files that the calling process writes in
 * the same folder. Two kinds of calling programs are special:
 *
 *   - sync(1) has already waited, in its open, until the cluster has stored the changes. A failure
 *     of that wait does not fail the open. After such a failure, this function returns the error
 *     of the wait, and does not wait for the disk.
 *   - A program whose name pinfs cannot find out, as in another container, might be sync(1). The
 *     function therefore also waits for the cluster if @open is read-only, and is files/ itself or
 *     an entry directly in files/.
 *
 * The unidentified program might instead be a database, which should not have to wait for the
 * cluster. So the wait for the cluster skips each top-level name in which a file is open for
 * writing.
 */
int content_fsync(struct content_task *task, struct content_open *open);
