/*
 * Uploads the finished leaves (data blocks) of large files to Kubo while programs still write.
 * Little is then left to send when the files are stored as a new pin (a version).
 *
 * Sender threads upload the leaves in batches. Each batch is protected by a "hold", which is a
 * temporary pin in Kubo. Holds are reference-counted. A version that contains an uploaded leaf
 * reuses the CID of the leaf, and takes its own reference to the hold of the batch.
 *
 * This is only an optimization: a leaf that was not uploaded early is built with the rest of the
 * version. The uploads are recorded only in memory, so a restart forgets them.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include <uv.h>

#include "content/overlay/leaves.h"
#include "util/hash_table.h"
#include "util/list.h"

struct content;
struct node;

struct early {
	/* All queued and uploaded leaves. The key is a struct leaf, which says where the leaf's
	 * bytes are in the redo log (the local journal of all writes to files/). */
	struct hash_table leaves;
	struct list queue; /* the leaves that are in no batch yet */
	size_t n_queued;
	struct list batches; /* the batches that are being uploaded, or are uploaded and pinned */
	unsigned senders;    /* number of running sender threads */
	/* After a failure, no leaf is queued before this monotonic time. */
	int64_t paused_until_ms;
	uv_cond_t wake;        /* wakes a sender thread */
	uv_cond_t batch_ended; /* is signalled when an upload has succeeded or failed */
};

/* Initializes a zeroed struct. Sender threads start on demand. */
void early_init(struct early *early);

/* Frees all leaves and releases their holds, after the sender threads have ended. */
void early_deinit(struct content *content);

/* Queues the leaves that a program has completed by appending @n bytes to @file. */
void early_note_append(struct content *content, const struct node *file, size_t n);

/*
 * Claims the uploaded @leaf for a version that is being built. Each leaf can be claimed once.
 * Returns false if the caller has to build the leaf itself.
 *
 * On success, sets @ret to the leaf's CID and *@ret_bytes to its block size. Also adds the struct
 * hold of the leaf's batch to the array @holds, without creating a duplicate. The caller must
 * release the holds in that array.
 *
 * If the leaf is still being uploaded and *@may_wait is set, the function releases the lock and
 * waits. A timeout clears *@may_wait.
 */
bool early_take(struct content *content, const struct leaf *leaf, bool *may_wait, struct buf *holds,
		struct cid *ret, size_t *ret_bytes);
