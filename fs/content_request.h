/*
 * A kernel request for a node below files/. content/ performs such a request as a "task"
 * (content/task.h): a callback that returns if it has to wait, and is called again later.
 *
 * This module wraps the request in a task, and does what all such requests share. It checks the
 * right to change files, and identifies the caller. If the request fails, it sends the error to the
 * kernel, and records the reason in the mount's file `why`.
 *
 * Threads: the FUSE thread creates a request. Whichever thread runs the task answers the kernel.
 * Ownership: a posted request frees itself when its task ends.
 */
#pragma once

#include "content/operations.h"
#include "fs/internal.h"

/*
 * How a request uses files/. The value decides two things:
 * - Which rights the request needs.
 * - Which thread runs the request's task while the disk is slow. The FUSE thread normally runs a
 *   task itself. While the disk is slow, it passes ACCESS_WRITE and ACCESS_CHANGE tasks to the
 *   background thread of content/, so that they do not block the FUSE thread.
 */
enum content_access {
	ACCESS_READ, /* It changes nothing. */
	/* It writes or syncs an open file. The rights were checked when the file was opened. */
	ACCESS_WRITE,
	/* It makes any other kind of change. This needs the right to change pins. */
	ACCESS_CHANGE,
};

struct content_request;

/*
 * Performs the operation of a request. There are three results:
 * - 0: the operation has succeeded, and this function has answered the kernel.
 * - CONTENT_WAIT: the operation must wait, and this function will be called again.
 * - A negative errno: the operation has failed, and content_request.c sends the error to the
 *   kernel.
 */
typedef int (*content_request_serve)(struct content_request *request);

struct content_request {
	struct content_task task;
	struct fs *fs;
	fuse_req_t req;
	content_request_serve serve;
	struct content_open *open; /* the open file or folder that the request uses, or NULL */
	struct buf reply;          /* the bytes for the answer to a read, readdir or readlink */
	/* The arguments of the operation. Only the member with the operation's name is valid. */
	union {
		struct {
			/* True if pinfs may let the kernel cache the name for a long time
			 * (content/leases.h). pinfs must then be able to expire the cached name
			 * when the file changes, which needs Linux 6.2 or later. */
			bool may_lease;
		} lookup;
		struct {
			uint64_t count;
		} forget;
		struct content_new_attr setattr;
		struct {
			int flags;
		} open;
		struct {
			mode_t mode;
			int flags;
		} create;
		struct {
			uint64_t offset;
			size_t size;
		} read;
		struct {
			uint64_t offset;
			struct buf data;
		} write;
		struct {
			int flags;
			uint64_t offset, size;
		} fallocate;
		struct {
			uint64_t first_entry;
			size_t max_bytes;
			bool with_attributes;
		} readdir;
		struct {
			mode_t mode;
			const char *link_target;
		} make; /* mkdir, mknod and symlink */
		struct {
			enum content_removal kind;
		} remove; /* unlink and rmdir */
		struct {
			uint64_t source_node;
		} link;
		struct {
			uint64_t to_folder;
			const char *to_name;
			unsigned flags;
		} rename;
	} args;
	/* Storage for task.name, followed by args.make.link_target or args.rename.to_name. */
	char strings[];
};

/* Returns the number by which content/ knows the FUSE node @ino. */
uint64_t content_request_node(fuse_ino_t ino);

/* Creates the request for the entry @name of the folder @ino, or for @ino itself if @name is "".
 * Afterwards, fill in request->args, and pass request->task to requests_post_task. If the change is
 * not allowed or memory is lacking, answers the kernel with the error and returns NULL. */
struct content_request *content_request_new(fuse_req_t req, fuse_ino_t ino, const char *name,
					    enum content_access access,
					    content_request_serve serve);

/* Creates a request as content_request_new does, for an operation with a second string argument:
 * the target of a symlink, or the new name of a rename. Copies *@string into the request, and
 * points *@string to that copy. */
struct content_request *content_request_new_with_string(fuse_req_t req, fuse_ino_t ino,
							const char *name, const char **string,
							enum content_access access,
							content_request_serve serve);
