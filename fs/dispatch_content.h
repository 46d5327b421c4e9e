/*
 * The handlers of kernel requests for nodes below files/. They are called through the table of FUSE
 * handlers in dispatch.c.
 *
 * Each handler copies its arguments into a struct content_request. That struct embeds a task, the
 * unit of work of content/, which implements files/. The handler submits the task to content/. When
 * the task runs, possibly later and on another thread, it calls an operation of
 * content/operations.h and answers the kernel. The parameters are those of libfuse's struct
 * fuse_lowlevel_ops.
 *
 * Threads: the FUSE thread calls the handlers.
 */
#pragma once

#include "fs/internal.h"

/* Looks up @name in the folder @parent, and gives the kernel one reference to its node. */
void do_content_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Drops @nlookup of the kernel's references to a node. */
void do_content_forget(fuse_req_t req, fuse_ino_t ino, uint64_t nlookup);

/* Answers with the attributes of a node other than the root of files/. */
void do_content_getattr(fuse_req_t req, fuse_ino_t ino);

/* Sets the size, mode or modification time. Changes of the owner and group are ignored. */
void do_content_setattr(fuse_req_t req, fuse_ino_t ino, const struct stat *attr, int to_set,
			struct fuse_file_info *fi);

/* Answers with the target of a symbolic link. */
void do_content_readlink(fuse_req_t req, fuse_ino_t ino);

/* Opens a file. The first open of a small file also puts its bytes into the kernel's page cache, if
 * they are in the block cache of content/. This saves a read request. */
void do_content_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Creates a file and opens it. */
void do_content_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		       struct fuse_file_info *fi);

/* Answers with @size bytes of an open file at the offset @off, or fewer at its end. */
void do_content_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		     struct fuse_file_info *fi);

/* Copies @buf, and passes the bytes to content_write. The answer is sent when the bytes are in the
 * redo log, which records local changes on this peer's disk. The answer does not wait until the
 * bytes are synced or stored in the cluster. */
void do_content_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
		      struct fuse_file_info *fi);

/* Extends an open file or zeroes a range of it, as the FALLOC_FL_* flags in @mode say. */
void do_content_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t size,
			  struct fuse_file_info *fi);

/* Frees an open file after its last descriptor was closed. */
void do_content_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/*
 * Handles fsync(2) of a file or folder. For most programs, it answers as soon as all changes are on
 * the local disk. But pinfs makes the command `sync PATH` wait longer, until the cluster has stored
 * the changes. This leads to two special cases, which content_fsync implements:
 *
 * 1. pinfs recognises the calling program as sync(1). The program has then already waited for the
 *    cluster, in its open(2) of PATH. If that wait has failed, the fsync returns the error.
 * 2. pinfs cannot find out the program's name, for example because the program runs in another
 *    container. The program might be sync(1). So the fsync waits for the cluster too, provided that
 *    the descriptor is read-only, and refers to files/ itself or to an entry directly in files/.
 *
 * In case 2, the program might also be a database, which should not have to wait for the cluster.
 * So the fsync does not wait for a top-level entry of files/ in which a file is open for writing.
 */
void do_content_fsync(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Opens a folder. The root of files/ is refused while the pinset is incomplete, as on a new peer
 * that has not received the cluster's pins yet. */
void do_content_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Answers with at most @size bytes of folder entries, starting at the index @off.
 * @with_attributes selects the format of READDIRPLUS. */
void do_content_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			struct fuse_file_info *fi, bool with_attributes);

/* Frees an open folder. */
void do_content_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* Creates a folder. */
void do_content_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);

/* Creates a regular file. Pipes, sockets and devices are refused with EPERM. */
void do_content_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);

/* Creates a symbolic link that points to @target. */
void do_content_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);

/* Removes a file or symbolic link. */
void do_content_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Removes an empty folder. */
void do_content_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);

/* Handles link(2) by creating @newname as an independent copy of the file @ino. */
void do_content_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t newparent, const char *newname);

/* Moves an entry within files/, with the @flags of renameat2(2). */
void do_content_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t newparent,
		       const char *newname, unsigned flags);
