/*
 * Sends the finished leaves of large files to Kubo while programs still write, so that their
 * version has little left to send. They go in batches, each of which is an upload with a hold of
 * its own. A version takes the CIDs of the leaves that it has, and keeps their holds.
 *
 * Nothing depends on this: the overlay knows nothing of it, and a version builds each leaf that is
 * not here. The caller holds content.lock.
 */
#pragma once

#include <uv.h>

#include "content/overlay/leaves.h"
#include "util/hash_table.h"
#include "util/list.h"

struct content;
struct early_leaf;
struct node;

struct early {
	struct hash_table leaves;
	struct list queue; /* These leaves are in no batch yet. */
	size_t n_queued;
	struct list batches;
	unsigned senders;
	int64_t paused_until_ms;
	uv_cond_t wake, batch_ended;
};

void early_init(struct early *early);
void early_deinit(struct content *content); /* It follows the end of the threads. */

/* A program has appended @n bytes to the file. */
void early_note_append(struct content *content, const struct node *file, size_t n);

/* Returns the CID of a leaf that Kubo holds, and the size of its block, but only once. It appends a
 * struct hold to @holds unless that has it, and the caller has to release these. While *@may_wait,
 * it releases the lock to wait for a batch that is being sent; it clears that if this takes long.
 */
bool early_take(struct content *content, const struct leaf *leaf, bool *may_wait, struct buf *holds,
		struct cid *ret, size_t *ret_bytes);
