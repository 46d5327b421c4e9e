/*
 * Uploads content of any size to Kubo with constant memory. The rules of kubo.h for threads,
 * results and callbacks apply.
 */
#pragma once

#include <sys/types.h>

#include "ipfs/kubo.h"

/* The options of an upload. The same options and content always give the same CID. */
struct kubo_add_options {
	const char *type; /* the Content-Type of the body, a multipart form of files */
	/* True if the files are CAR archives. The fields from @trickle to @hash are then
	 * ignored. */
	bool car;
	bool pin;               /* pins each top-level file or folder, or each root of a CAR file */
	bool allows_big_blocks; /* A CAR file may have blocks that are too large for other nodes. */
	/* The remaining fields are the options of `ipfs add` with the same names. */
	bool trickle, raw_leaves, nocopy, progress;
	int cid_version;
	const char *chunker, *hash;
};

/* A message from Kubo during an upload: a finished file or folder, or a progress report. */
struct kubo_added {
	const char *name; /* the path within the upload, or "" for CAR files */
	struct cid cid;   /* undefined (length 0) in a progress report */
	/* In a progress report, how many bytes of the file @name Kubo has added so far. For CAR
	 * files, the total size of all imported blocks. */
	uint64_t bytes;
	uint64_t size; /* the size of a finished entry in bytes, as Kubo reports it */
};

/* The callbacks of an upload. */
struct kubo_add_ops {
	/* Copies up to @n bytes of the request body (the multipart form) to @to. Returns their
	 * number, 0 at the end, -EAGAIN to pause until kubo_add_continue, or another -errno to fail
	 * the call. */
	ssize_t (*read)(void *arg, void *to, size_t n);
	/* Receives each message from Kubo. A negative result fails the call. */
	int (*each)(void *arg, const struct kubo_added *added);
	kubo_done done;
};

/* Starts an upload with the RPC call "add", or "dag/import" for CAR files. The roots of an upload
 * are its top-level files and folders, or the roots of its CAR files. With @opt->pin, Kubo blocks
 * its garbage collection from the start of the upload until it has pinned the roots. A root that
 * was reported to kubo_add_ops.each may remain pinned even if the upload fails later. */
int kubo_add(struct kubo *kubo, const struct kubo_add_options *opt, const struct kubo_add_ops *ops,
	     void *arg, struct kubo_call **ret_call);

/* Resumes an upload after kubo_add_ops.read has returned -EAGAIN. */
void kubo_add_continue(struct kubo_call *call);

/* Aborts an upload by ending its request body early. Kubo gets a few seconds to report what it has
 * pinned so far. The callback `done` runs when Kubo has responded, or when that time is up. */
void kubo_add_abort(struct kubo_call *call);

/* Asks whether Kubo has all blocks of the tree @cid, without using the network (refs). The call
 * ends with -ENOENT if one is missing. */
int kubo_has_tree(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		  struct kubo_call **ret_call);

/* Receives the length of a file, or the total size of a folder with its contents, in bytes. */
typedef void (*kubo_size_done)(void *arg, int status, uint64_t size, bool folder,
			       const struct err *e);

/* Asks for the size of content that Kubo has (files/stat). The call ends with -ENOENT if Kubo lacks
 * the root block. */
int kubo_size(struct kubo *kubo, const struct cid *cid, kubo_size_done done, void *arg,
	      struct kubo_call **ret_call);
