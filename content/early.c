#include "content/early.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/blocking_kubo.h"
#include "content/internal.h"
#include "content/threads.h"
#include "content/upload.h"
#include "ipfs/sync_failure.h"
#include "types/cid_block.h"
#include "types/hash.h"
#include "types/sha256_many.h"
#include "types/unixfs_write.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

/* The limit of sender threads. Kubo can receive two batches while a third one is pinned or
 * synced. */
#define SENDERS 3
/* The limit of queued and uploaded leaves that no version has claimed. */
#define LEAVES_MAX 65536
/* The sizes of batches, in leaves of 256 KiB. Kubo's files are synced after a batch of at least
 * BATCH_LARGE leaves, which shortens the sync that the version waits for. */
#define BATCH_MIN 16
#define BATCH_LARGE 64
#define BATCH_MAX 128
/* Early uploads need free space on the disk of the redo log: FREE_BYTES_MIN, plus FREE_COPIES times
 * the live data of the log. */
#define FREE_BYTES_MIN ((uint64_t)1 << 30)
#define FREE_COPIES 4
#define PAUSE_MS 10000 /* how long early uploads pause after a failure */
/* How long a version waits for a batch, before it builds the blocks itself. */
#define WAIT_MS 3000
#define SWEEP_MS 1000
/* A batch expires after this time, within which a version would have claimed its leaves. */
#define KEPT_MS (10 * 60 * 1000)

/* The leaves that are uploaded with one request, and share one hold. */
struct early_batch {
	struct list link;
	struct list leaves;
	size_t n_leaves; /* initial number of leaves */
	/* The upload has succeeded. Until then, only the batch's sender thread removes leaves. */
	bool is_sent;
	int64_t sent_ms;
	struct hold hold;
	/* sync_failure_epoch before the upload. After a change, the blocks may have been lost. */
	uint64_t disk_epoch;
};

/* A leaf that is queued for upload, or belongs to a batch. */
struct early_leaf {
	struct hash_link by_leaf;  /* entry in early.leaves */
	struct list link;          /* entry in early.queue, or in batch->leaves */
	struct early_batch *batch; /* NULL while the leaf is queued */
	struct leaf leaf;
	/* The size and CID of the leaf's block, valid once the batch is sent. The size is 0 if the
	 * leaf was skipped. */
	uint32_t block_bytes;
	uint8_t cid[sizeof(struct hold)];
};

/* The built blocks of a batch that wait to be hashed together. */
struct leaf_group {
	struct early_leaf *entries[SHA256_MANY];
	struct buf blocks[SHA256_MANY];
	size_t n;
};

/* ---- leaves and batches ---- */

static struct early_leaf *find_leaf(const struct early *early, const struct leaf *leaf)
{
	hash_table_each_match (struct early_leaf, entry, &early->leaves,
			       hash_short(leaf, sizeof(*leaf)), by_leaf)
		if (memcmp(&entry->leaf, leaf, sizeof(*leaf)) == 0)
			return entry;
	return NULL;
}

static void dequeue(struct early *early, struct early_leaf *entry)
{
	assert(!entry->batch);
	list_del(&entry->link);
	early->n_queued--;
}

static void drop_leaf(struct early *early, struct early_leaf *entry)
{
	if (!entry->batch)
		dequeue(early, entry);
	list_del(&entry->link);
	hash_table_remove(&early->leaves, &entry->by_leaf);
	free(entry);
}

/* Frees a batch with its leaves, and releases its hold. */
static void drop_batch(struct content *content, struct early_batch *batch)
{
	struct cid held;

	list_each_entry_safe (struct early_leaf, entry, &batch->leaves, link)
		drop_leaf(&content->early, entry);
	if (batch->is_sent) {
		hold_cid(&batch->hold, &held);
		content->cluster.release(content->cluster.arg, &held);
	}
	list_del(&batch->link);
	free(batch);
}

static void drop_queue(struct early *early)
{
	list_each_entry_safe (struct early_leaf, entry, &early->queue, link)
		drop_leaf(early, entry);
}

/* Drops the batches that no version is going to use. */
static void sweep(struct content *content)
{
	list_each_entry_safe (struct early_batch, batch, &content->early.batches, link) {
		if (!batch->is_sent)
			continue;
		list_each_entry_safe (struct early_leaf, entry, &batch->leaves, link) {
			if (leaf_is_present(content->overlay.log.map, &entry->leaf))
				break;
			drop_leaf(&content->early, entry);
		}
		if (list_empty(&batch->leaves) || clock_mono_ms() >= batch->sent_ms + KEPT_MS)
			drop_batch(content, batch);
	}
}

/* ---- the senders ---- */

/* Moves up to BATCH_MAX queued leaves into a new batch, and drops leaves that are no longer part of
 * a file. Returns NULL if fewer than BATCH_MIN remain, or memory is lacking. */
static struct early_batch *take_batch(struct content *content)
{
	struct early *early = &content->early;
	struct early_batch *batch;
	size_t n = 0;

	list_each_entry_safe (struct early_leaf, entry, &early->queue, link) {
		if (!leaf_is_present(content->overlay.log.map, &entry->leaf))
			drop_leaf(early, entry);
		else if (++n == BATCH_MAX)
			break;
	}
	batch = n >= BATCH_MIN ? calloc(1, sizeof(*batch)) : NULL;
	if (!batch)
		return NULL;
	batch->n_leaves = n;
	batch->disk_epoch = sync_failure_epoch();
	list_init(&batch->leaves);
	list_add_tail(&early->batches, &batch->link);
	while (n-- > 0) {
		struct early_leaf *entry = container_of(early->queue.next, struct early_leaf, link);

		dequeue(early, entry);
		entry->batch = batch;
		list_add_tail(&batch->leaves, &entry->link);
	}
	return batch;
}

/* Hashes and uploads the blocks of @group, and empties it. */
static int send_group(struct upload *upload, struct leaf_group *group)
{
	struct sha256_message messages[SHA256_MANY];
	struct cid cid;
	int r = 0;

	for (size_t i = 0; i < group->n; i++)
		messages[i] =
		    (struct sha256_message){ group->blocks[i].data, group->blocks[i].len };
	sha256_many(messages, group->n);
	for (size_t i = 0; r == 0 && i < group->n; i++) {
		struct early_leaf *entry = group->entries[i];

		cid_of_sha256(CODEC_DAG_PB, messages[i].digest, &cid);
		assert(cid.len == sizeof(entry->cid));
		memcpy(entry->cid, cid.bytes, sizeof(entry->cid));
		entry->block_bytes = (uint32_t)messages[i].n;
		r = upload_block(upload, &cid, messages[i].data, messages[i].n);
	}
	group->n = 0;
	return r;
}

/* Builds and uploads the blocks of a batch. Skips a leaf whose bytes are no longer in the redo log.
 * The caller does not hold the lock. */
static int send_leaves(struct content *content, struct upload *upload, struct early_batch *batch)
{
	const struct redo *log = &content->overlay.log;
	struct leaf_group group = { .n = 0 };
	int r = content->cluster.request_room(
	    content->cluster.arg, SENDERS * batch->n_leaves * content->overlay.limits.leaf_bytes,
	    NULL);

	/* The version would rely on leaves that the collection has deleted. */
	if (r == 0 && upload_gc_to_await(&content->cluster) != 0)
		r = -EAGAIN;
	list_each_entry (struct early_leaf, entry, &batch->leaves, link) {
		if (r == 0 && atomic_load(&content->stopping))
			r = -ESHUTDOWN;
		if (r < 0)
			break;
		if (leaf_build(log, &entry->leaf, &group.blocks[group.n]) == 0)
			group.entries[group.n++] = entry;
		if (group.n == SHA256_MANY)
			r = send_group(upload, &group);
	}
	if (r == 0)
		r = send_group(upload, &group);
	for (size_t i = 0; i < SHA256_MANY; i++)
		buf_deinit(&group.blocks[i]);
	return r;
}

/* Uploads a batch, and releases the lock meanwhile. A failure drops the batch and the queue, and
 * pauses early uploads. */
static void send_batch(struct content *content, struct upload *upload, struct early_batch *batch)
{
	const bool syncs = batch->n_leaves >= BATCH_LARGE;
	int r;

	pthread_mutex_unlock(&content->lock);
	r = upload->kubo.client
		? 0
		: blocking_kubo_init(&upload->kubo, content->config, &content->stopping);
	if (r == 0)
		r = send_leaves(content, upload, batch);
	if (r == 0)
		r = upload_commit(upload, false, &batch->hold);
	upload_reset(upload);
	pthread_mutex_lock(&content->lock);
	batch->is_sent = r == 1;
	batch->sent_ms = clock_mono_ms();
	if (r < 0) {
		log_dbg("cannot send blocks before their version: %s", strerror(-r));
		content->early.paused_until_ms = batch->sent_ms + PAUSE_MS;
		drop_queue(&content->early);
	}
	if (r != 1)
		drop_batch(content, batch);
	uv_cond_broadcast(&content->early.batch_ended);
	if (r == 1 && syncs && !content->stopping) {
		pthread_mutex_unlock(&content->lock);
		/* The sync of the version reports a failure of this one too. */
		blocking_kubo_sync(&upload->kubo);
		pthread_mutex_lock(&content->lock);
	}
}

static void run_sender(void *arg)
{
	struct content *content = arg;
	struct early *early = &content->early;
	struct upload upload = { .cluster = &content->cluster };

	pthread_setname_np(pthread_self(), "sender");
	pthread_mutex_lock(&content->lock);
	while (!content->stopping) {
		struct early_batch *batch = take_batch(content);

		if (batch) {
			send_batch(content, &upload, batch);
			continue;
		}
		if (list_empty(&early->batches))
			break;
		uv_cond_timedwait(&early->wake, &content->lock, SWEEP_MS * NS_PER_MS);
		sweep(content);
	}
	if (upload.kubo.client)
		blocking_kubo_deinit(&upload.kubo);
	early->senders--;
	thread_end(content);
}

/* ---- queueing written leaves ---- */

static bool may_send(const struct content *content)
{
	const struct redo *log = &content->overlay.log;

	return content->early.leaves.n < LEAVES_MAX &&
	       content->overlay.now_ms >= content->early.paused_until_ms &&
	       !content->overlay.is_paused && !log->unchecked && !content->stopping &&
	       log->free_bytes >= FREE_BYTES_MIN + FREE_COPIES * log->live_data;
}

/* Queues a leaf unless it is known. Wakes or starts a sender once there are enough for a batch. */
static void add_leaf(struct content *content, const struct leaf *leaf)
{
	struct early *early = &content->early;
	struct early_leaf *entry = find_leaf(early, leaf) ? NULL : calloc(1, sizeof(*entry));

	if (!entry)
		return;
	hash_table_add(&early->leaves, &entry->by_leaf, hash_short(leaf, sizeof(*leaf)));
	entry->leaf = *leaf;
	list_add_tail(&early->queue, &entry->link);
	early->n_queued++;
	if (early->n_queued < BATCH_MIN)
		return;
	if (early->senders < SENDERS && thread_start(content, run_sender, content) == 0)
		early->senders++;
	uv_cond_signal(&early->wake);
}

void early_note_append(struct content *content, const struct node *file, size_t n)
{
	const size_t leaf_bytes = content->overlay.limits.leaf_bytes;
	const uint64_t size = file->attr.size;
	struct inode inode;
	struct leaf leaf;

	if (size % leaf_bytes >= n || !may_send(content) ||
	    !inode_find(content->overlay.log.map, ITEM_INODE, file->number, &inode))
		return;
	for (uint64_t off = (size - n) / leaf_bytes * leaf_bytes; off + leaf_bytes <= size;
	     off += leaf_bytes)
		if (leaf_find(content->overlay.log.map, inode.content, off, leaf_bytes, &leaf))
			add_leaf(content, &leaf);
}

/* ---- versions ---- */

/* Takes another reference to @hold and adds it to @holds, unless it is there. Returns false if
 * memory is lacking. */
static bool share_hold(struct content *content, const struct hold *hold, struct buf *holds)
{
	struct cid held;

	for (size_t at = holds->len; at > 0; at -= sizeof(*hold))
		if (memcmp(holds->data + at - sizeof(*hold), hold, sizeof(*hold)) == 0)
			return true;
	if (buf_append(holds, hold, sizeof(*hold)) < 0)
		return false;
	hold_cid(hold, &held);
	content->cluster.hold(content->cluster.arg, &held);
	return true;
}

bool early_take(struct content *content, const struct leaf *leaf, bool *may_wait, struct buf *holds,
		struct cid *ret, size_t *ret_bytes)
{
	struct early *early = &content->early;
	struct early_batch *batch;
	struct early_leaf *entry;
	bool is_held;

	while ((entry = find_leaf(early, leaf)) && entry->batch && !entry->batch->is_sent) {
		if (!*may_wait)
			return false;
		*may_wait = uv_cond_timedwait(&early->batch_ended, &content->lock,
					      WAIT_MS * NS_PER_MS) == 0;
	}
	if (!entry)
		return false;
	batch = entry->batch;
	is_held = batch && entry->block_bytes > 0 && batch->disk_epoch == sync_failure_epoch() &&
		  share_hold(content, &batch->hold, holds);
	ret->len = sizeof(entry->cid);
	memcpy(ret->bytes, entry->cid, sizeof(entry->cid));
	*ret_bytes = entry->block_bytes;
	drop_leaf(early, entry);
	if (batch && list_empty(&batch->leaves))
		drop_batch(content, batch);
	return is_held;
}

/* ---- start and stop ---- */

void early_init(struct early *early)
{
	list_init(&early->queue);
	list_init(&early->batches);
	uv_cond_init(&early->wake);
	uv_cond_init(&early->batch_ended);
}

void early_deinit(struct content *content)
{
	drop_queue(&content->early);
	list_each_entry_safe (struct early_batch, batch, &content->early.batches, link)
		drop_batch(content, batch);
	hash_table_deinit(&content->early.leaves);
}
