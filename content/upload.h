/*
 * Streams the new blocks of a version of a file or folder to Kubo in a single request. The request
 * ends with an extra folder that links to every uploaded block, and Kubo then pins the extra
 * folder. This temporary pin is called a hold.
 *
 * An upload normally takes no lock against garbage collections. It can wait for a running one, and
 * pinfs starts none by itself during an upload. If one runs nevertheless, the hold may lack blocks,
 * or stay unpinned. So the redo log keeps the content until a checked copy exists, and
 * upload_check_hold tells when it has to be sent again.
 *
 * Threads: one thread uses an upload, without content.lock.
 * Ownership: the caller zeroes the struct, sets upload.cluster, and initializes and closes
 * upload.kubo.
 */
#pragma once

#include "content/blocking_kubo.h"
#include "content/content.h"
#include "util/bump.h"

/* The request starts only when this many bytes are buffered, or at upload_commit. The delay avoids
 * sending needless blocks to Kubo: the code that builds a version may notice only at the end that
 * nothing has changed. The blocks of that version are then usually still in the buffer, and can be
 * discarded. */
#define UPLOAD_FIRST_BYTES ((size_t)1 << 20)

struct upload {
	struct blocking_kubo kubo; /* Its field `error` explains a failure of Kubo. */
	const struct content_cluster *cluster;
	/* The upload waits for a running collection, and keeps further ones out until its hold is
	 * pinned. The caller may set this before the first block. */
	bool excludes_gc;
	/* The request starts only after the collection that upload_gc_to_await names. The caller
	 * may set this before the first block. */
	bool awaits_gc;
	/* The monotonic time at which an upload last waited for it. Any thread may read this. */
	_Atomic int64_t waited_ms;
	bool delays_gc;  /* The upload postpones the automatic garbage collections. */
	bool fills_hole; /* One of the blocks is a hole, and the peer has not been told yet. */
	bool is_running; /* The request to Kubo has started. */
	char type[80];   /* content type of the request, with the multipart boundary */
	struct buf out;  /* buffered bytes of the request body */
	/* The entries of the extra folder: one struct unixfs_entry for each uploaded block. */
	struct buf entries;
	struct bump memory;  /* storage for the CIDs and names of @entries */
	bool has_repository; /* Kubo runs with @repository, whose files pinfs can read. */
	struct path repository;
};

/* Returns the result of content_cluster.gc_to_await, or 0 if there is no such callback. */
int64_t upload_gc_to_await(const struct content_cluster *cluster);

/* Adds the block @cid with its @n bytes to the upload. The block may stay in a buffer until
 * upload_commit. But if Kubo's copy of it is known to be damaged or lost, that is healed at once.
 * Returns 0, -EIO after a failed sync of Kubo's disk or if Kubo keeps a damaged copy, or another
 * -errno. */
int upload_block(struct upload *upload, const struct cid *cid, const void *data, size_t n);

/* Includes the block @cid of @n bytes in the hold, without sending it, because Kubo has it. Returns
 * 0 or -errno. */
int upload_keep_block(struct upload *upload, const struct cid *cid, size_t n);

/*
 * Completes the upload, and waits until Kubo has its blocks. With @syncs, also waits until
 * they are on Kubo's disk, unless Kubo runs on another machine, whose disk cannot be synced.
 *
 * Returns:
 * - 1 on success. @ret is then the hold, the temporary pin of the blocks. When the caller no longer
 *   needs that pin, it must pass the hold's CID to cluster->release.
 * - 0 if the upload has no blocks.
 * - -EIO if the sync has failed.
 * - Another negative errno after other failures.
 */
int upload_commit(struct upload *upload, bool syncs, struct hold *ret);

/* Pins @hold if that has not been possible yet, and hashes its blocks. Returns 0, -ENOENT if Kubo
 * lacks one or has a damaged copy, or another -errno. */
int upload_check_hold(struct blocking_kubo *kubo, const struct hold *hold);

/* Aborts the request if it is running, and frees the buffers. The upload can then be used again. */
void upload_reset(struct upload *upload);
