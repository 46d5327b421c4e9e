/*
 * The handlers of kernel requests for all nodes outside files/. They are called through the table
 * of FUSE handlers in dispatch.c. The parameters of the do_* functions are those of libfuse's
 * struct fuse_lowlevel_ops.
 *
 * Each node (file or folder) has a kind, such as "file of a pin" or "backup", and each kind has a
 * table of functions (struct node_ops). A handler finds the table for the node's kind, calls one of
 * its functions, and sends exactly one answer. There are three special cases:
 *
 * - The kind does not support the request. The request is refused, with the reason in the file
 *   `why`.
 * - The node shows a revision (one state of a file's text) that no longer exists. The answer is
 *   ESTALE, and the kernel looks up the name again.
 * - The request needs the event loop. The kind's function returns CALL_LATER, and the loop answers.
 *
 * Threads: only the FUSE thread calls these functions.
 */
#pragma once

#include "fs/internal.h"

/* Declares two local variables: `call`, the struct call for the kernel request @r, and `ops`, the
 * functions for the kind of @node. */
#define CALL(r, node)                                                                              \
	struct call call = { .fs = fuse_req_userdata(r), .req = (r), .ino = (node) };              \
	__attribute__((unused)) const struct node_ops *ops = node_ops(node)

/*
 * Returns whether lookups of the file @ino are remembered per process (last_seen.h), so that an
 * open after a stat(2) finds the revision whose size stat reported. This is true for all files with
 * revisions, except:
 * - The files of pins, which change rarely and are opened often.
 * - The file `why`, whose text depends on the user. Processes outside our PID namespace cannot be
 *   told apart, so one user could see the text of another.
 */
static inline bool has_last_seen(uint64_t ino)
{
	return node_is_revision(ino) && node_kind(ino) != KIND_PIN && fixed_of(ino) != FIXED_WHY;
}

/* ---- dispatch_attributes.c ---- */

/* Answers with the attributes of a node. */
void do_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Truncates a file or sets its time. Changes of mode and owner are accepted and ignored. */
void do_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
		struct fuse_file_info *fi);

/* ---- dispatch_folders.c ---- */

/*
 * Looks up @name in the folder @parent, and normally answers with the node of the file's current
 * revision. There are two exceptions:
 * - The kernel is repeating the lookup because pinfs has answered ESTALE. The answer is the node
 *   that pinfs has chosen for this retry (retry.h).
 * - The same process has looked up the file a moment ago. The answer is the revision that the
 *   process got then (last_seen.h).
 */
void do_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Handles the kernel's notice that it has dropped a node. There is nothing to do, because nodes
 * outside files/ have no reference count. */
void do_forget(fuse_req_t req, fuse_ino_t ino, uint64_t nlookup);

/* Removes a file, or answers EPERM if its folder does not allow that. */
void do_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Removes a folder, or answers EBUSY if the folder cannot be removed. */
void do_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Renames a file within its folder. A move to another folder is refused with EXDEV. */
void do_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t newparent,
	       const char *newname, unsigned flags);

/* Creates a symbolic link, or answers EPERM if the folder does not allow that. */
void do_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);

/* Refuses to create a folder, with EPERM. */
void do_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);

/* Refuses to create a special file, with EPERM. */
void do_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t dev);

/* Refuses to create a hard link, with EPERM. */
void do_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t newparent, const char *newname);

/* Answers with the target of a symbolic link. */
void do_readlink(fuse_req_t req, fuse_ino_t ino);

/* Opens a folder. A folder that lists pins is refused while the pinset is incomplete, as on a new
 * peer that has not received the cluster's pins yet. */
void do_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Answers with at most @size bytes of the folder entries after the position @off. */
void do_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);

/* Answers with folder entries as do_readdir does, and includes their attributes. */
void do_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		    struct fuse_file_info *fi);

/* Handles fsync(2) of a folder. Besides pins, pins/ can contain ordinary files such as editor
 * backups (ops/plain.h), whose names this function syncs to disk. Pins need no sync, because each
 * change of a pin is already durable. */
void do_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);

/* Frees an open folder. */
void do_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* ---- dispatch_files.c ---- */

/*
 * Begins to fetch the text of the file @ino from other peers. do_lookup calls this function for
 * files that need such data, for example status/errors. When the text is ready, the event loop
 * answers ESTALE, which makes the kernel repeat the lookup. Returns:
 * - 0 if do_lookup can answer now, for example because the kernel is already repeating the lookup.
 * - CALL_LATER if do_lookup must not answer. Either the event loop will answer, or this function
 *   has already sent an error to the kernel.
 * - A negative errno on other failures.
 */
int files_prepare(struct call *call, uint64_t ino);

/* Creates a revision from each text that the event loop has finished collecting from other peers.
 * do_lookup and do_open call this function before they choose a node. So when the kernel retries
 * the lookup or open that waited for the text, the retry finds the revision. */
void files_publish_prepared(struct fs *fs);

/* Tells the kernel that @node has at least @size bytes: splice(2) and sendfile(2) stop at the size
 * that it knows, even with direct I/O. Any thread may call this before it answers an open without
 * keep_cache. No program may have the node open, because the kernel would wait for its reads. */
void files_announce_size(struct fs *fs, uint64_t node, uint64_t size);

/* Opens a file. Sometimes the program must use another node ID than @ino. For example, each writer
 * gets a separate ID, so that its writes do not affect readers. The answer is then ESTALE, and the
 * kernel retries the open with the other ID (retry.h). */
void do_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Creates and opens a file, or answers EPERM if the folder does not allow that. */
void do_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
	       struct fuse_file_info *fi);

/* Answers with at most @size bytes of an open file. Control files such as ipfs/gc are only meant to
 * be written. Reading one gives an empty file instead of an error, because an error would make a
 * recursive copy of the mount fail. */
void do_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);

/* Passes written bytes to the write function of the file's kind. */
void do_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
	      struct fuse_file_info *fi);

/* Answers EOPNOTSUPP: only files below files/ support fallocate(2). */
void do_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t size,
		  struct fuse_file_info *fi);

/* Frees an open file after its last descriptor was closed. */
void do_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* ---- dispatch_close.c ---- */

/*
 * Handles the close(2) of one descriptor. What happens to the written text depends on the situation
 * (enum call_close in call.h):
 * - If the last writer has finished, pinfs commits the text: it sends the change to the cluster.
 * - If a writer has finished but another process may write more, pinfs validates the text and does
 *   not commit it yet.
 * - If a signal has killed the writer, pinfs discards the text.
 */
void do_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Calls the fsync function of the file's kind, or succeeds if the kind has none. */
void do_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
