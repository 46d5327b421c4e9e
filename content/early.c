#include "content/early.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "types/hash.h"
#include "types/unixfs_write.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

#define SENDERS 3 /* Kubo reads two batches while it pins another one, or its files are synced. */
#define LEAVES_MAX 65536
/* These count leaves, each of which has 256 KiB. After a large batch, Kubo's files are synced,
 * which the version would otherwise wait for. */
#define BATCH_MIN 16
#define BATCH_LARGE 64
#define BATCH_MAX 128
/* Nothing is sent early unless the disk of the log has room for this, and for more copies of it. */
#define FREE_BYTES_MIN ((uint64_t)1 << 30)
#define FREE_COPIES 4
#define PAUSE_MS 10000 /* It follows a failure. */
/* A version waits so long for a batch. Its own request may be what the batch waits for, if Kubo
 * wants to collect garbage. */
#define WAIT_MS 3000
#define SWEEP_MS 1000
#define KEPT_MS (10 * 60 * 1000) /* A version would have taken a leaf in this time. */

struct early_batch {
	struct list link;
	struct list leaves;
	size_t n_leaves; /* It had so many at first. */
	bool is_sent;    /* Before that, only its sender removes leaves. */
	int64_t sent_ms;
	struct hold hold;
};

struct early_leaf {
	struct hash_link by_leaf; /* in early.leaves */
	struct list link;         /* in the queue or in its batch */
	struct early_batch *batch;
	struct leaf leaf;
	/* These two are known when the batch is sent. @block_bytes is 0 if it was left out. */
	uint32_t block_bytes;
	uint8_t cid[sizeof(struct hold)];
};

/* ---- leaves and batches ---- */

static struct early_leaf *find_leaf(const struct early *early, const struct leaf *leaf)
{
	hash_table_each_match (struct early_leaf, x, &early->leaves,
			       hash_short(leaf, sizeof(*leaf)), by_leaf)
		if (memcmp(&x->leaf, leaf, sizeof(*leaf)) == 0)
			return x;
	return NULL;
}

static void dequeue(struct early *early, struct early_leaf *x)
{
	assert(!x->batch);
	list_del(&x->link);
	early->n_queued--;
}

static void drop_leaf(struct early *early, struct early_leaf *x)
{
	if (!x->batch)
		dequeue(early, x);
	list_del(&x->link);
	hash_table_remove(&early->leaves, &x->by_leaf);
	free(x);
}

static void drop_batch(struct content *c, struct early_batch *batch)
{
	struct cid held;

	list_each_entry_safe (struct early_leaf, x, &batch->leaves, link)
		drop_leaf(&c->early, x);
	if (batch->is_sent) {
		hold_cid(&batch->hold, &held);
		c->cluster.release(c->cluster.arg, &held);
	}
	list_del(&batch->link);
	free(batch);
}

static void drop_queue(struct early *early)
{
	list_each_entry_safe (struct early_leaf, x, &early->queue, link)
		drop_leaf(early, x);
}

/* Drops the batches that no version is going to use. */
static void sweep(struct content *c)
{
	list_each_entry_safe (struct early_batch, batch, &c->early.batches, link) {
		if (!batch->is_sent)
			continue;
		list_each_entry_safe (struct early_leaf, x, &batch->leaves, link) {
			if (leaf_is_present(c->overlay.log.map, &x->leaf))
				break;
			drop_leaf(&c->early, x);
		}
		if (list_empty(&batch->leaves) || clock_mono_ms() >= batch->sent_ms + KEPT_MS)
			drop_batch(c, batch);
	}
}

/* ---- the senders ---- */

/* NULL: the queue has too few leaves that files still have. */
static struct early_batch *take_batch(struct content *c)
{
	struct early *early = &c->early;
	struct early_batch *batch;
	size_t n = 0;

	list_each_entry_safe (struct early_leaf, x, &early->queue, link) {
		if (!leaf_is_present(c->overlay.log.map, &x->leaf))
			drop_leaf(early, x);
		else if (++n == BATCH_MAX)
			break;
	}
	batch = n >= BATCH_MIN ? calloc(1, sizeof(*batch)) : NULL;
	if (!batch)
		return NULL;
	batch->n_leaves = n;
	list_init(&batch->leaves);
	list_add_tail(&early->batches, &batch->link);
	while (n-- > 0) {
		struct early_leaf *x = container_of(early->queue.next, struct early_leaf, link);

		dequeue(early, x);
		x->batch = batch;
		list_add_tail(&batch->leaves, &x->link);
	}
	return batch;
}

/* Without the lock. A leaf whose bytes have left the log is left out. */
static int send_leaves(struct content *c, struct upload *upload, struct early_batch *batch)
{
	struct buf bytes = BUF_INIT(0), block = BUF_INIT(0);
	struct cid cid;
	int r = c->cluster.ask_room(c->cluster.arg,
				    SENDERS * batch->n_leaves * c->overlay.limits.leaf_bytes, NULL);

	list_each_entry (struct early_leaf, x, &batch->leaves, link) {
		if (r == 0 && atomic_load(&c->stopping))
			r = -ESHUTDOWN;
		if (r < 0 || leaf_build(&c->overlay.log, &x->leaf, &bytes, &block) < 0)
			continue;
		cid_of_block(CODEC_DAG_PB, block.data, block.len, &cid);
		assert(cid.len == sizeof(x->cid));
		memcpy(x->cid, cid.bytes, sizeof(x->cid));
		x->block_bytes = (uint32_t)block.len;
		r = upload_block(upload, &cid, block.data, block.len);
	}
	buf_deinit(&bytes);
	buf_deinit(&block);
	return r;
}

/* Releases the lock meanwhile. */
static void send_batch(struct content *c, struct upload *upload, struct early_batch *batch)
{
	const bool syncs = batch->n_leaves >= BATCH_LARGE;
	int r;

	pthread_mutex_unlock(&c->lock);
	r = upload->ask.kubo ? 0 : ask_begin(&upload->ask, c->config, &c->stopping);
	if (r == 0)
		r = send_leaves(c, upload, batch);
	if (r == 0)
		r = publish_hold_upload(c, upload, false, &batch->hold);
	upload_reset(upload);
	pthread_mutex_lock(&c->lock);
	batch->is_sent = r == 1;
	batch->sent_ms = clock_mono_ms();
	if (r < 0) {
		log_dbg("cannot send blocks before their version: %s", strerror(-r));
		c->early.paused_until_ms = batch->sent_ms + PAUSE_MS;
		drop_queue(&c->early);
	}
	if (r != 1)
		drop_batch(c, batch);
	uv_cond_broadcast(&c->early.batch_ended);
	if (r == 1 && syncs && !c->stopping) {
		pthread_mutex_unlock(&c->lock);
		ask_sync(&upload->ask);
		pthread_mutex_lock(&c->lock);
	}
}

static void run_sender(void *arg)
{
	struct content *c = arg;
	struct early *early = &c->early;
	struct upload upload = { .is_running = false };

	pthread_setname_np(pthread_self(), "sender");
	pthread_mutex_lock(&c->lock);
	while (!c->stopping) {
		struct early_batch *batch = take_batch(c);

		if (batch) {
			send_batch(c, &upload, batch);
			continue;
		}
		if (list_empty(&early->batches))
			break;
		uv_cond_timedwait(&early->wake, &c->lock, SWEEP_MS * NS_PER_MS);
		sweep(c);
	}
	if (upload.ask.kubo)
		ask_end(&upload.ask);
	early->senders--;
	thread_end(c);
}

/* ---- what programs write ---- */

static bool may_send(const struct content *c)
{
	const struct redo *log = &c->overlay.log;

	return c->early.leaves.n < LEAVES_MAX && c->overlay.now_ms >= c->early.paused_until_ms &&
	       !c->overlay.is_paused && !log->unchecked && !c->stopping &&
	       log->free_bytes >= FREE_BYTES_MIN + FREE_COPIES * log->live_data;
}

static void add_leaf(struct content *c, const struct leaf *leaf)
{
	struct early *early = &c->early;
	struct early_leaf *x = find_leaf(early, leaf) ? NULL : calloc(1, sizeof(*x));

	if (!x)
		return;
	hash_table_add(&early->leaves, &x->by_leaf, hash_short(leaf, sizeof(*leaf)));
	x->leaf = *leaf;
	list_add_tail(&early->queue, &x->link);
	early->n_queued++;
	if (early->n_queued < BATCH_MIN)
		return;
	if (early->senders < SENDERS && thread_start(c, run_sender, c) == 0)
		early->senders++;
	uv_cond_signal(&early->wake);
}

void early_note_append(struct content *c, const struct node *file, size_t n)
{
	const size_t leaf_bytes = c->overlay.limits.leaf_bytes;
	const uint64_t size = file->attr.size;
	struct inode inode;
	struct leaf leaf;

	if (size % leaf_bytes >= n || !may_send(c) ||
	    !inode_find(c->overlay.log.map, ITEM_INODE, file->number, &inode))
		return;
	for (uint64_t off = (size - n) / leaf_bytes * leaf_bytes; off + leaf_bytes <= size;
	     off += leaf_bytes)
		if (leaf_find(c->overlay.log.map, inode.content, off, leaf_bytes, &leaf))
			add_leaf(c, &leaf);
}

/* ---- versions ---- */

static bool share_hold(struct content *c, const struct hold *hold, struct buf *holds)
{
	struct cid held;

	for (size_t at = holds->len; at > 0; at -= sizeof(*hold))
		if (memcmp(holds->data + at - sizeof(*hold), hold, sizeof(*hold)) == 0)
			return true;
	if (buf_append(holds, hold, sizeof(*hold)) < 0)
		return false;
	hold_cid(hold, &held);
	c->cluster.hold(c->cluster.arg, &held);
	return true;
}

bool early_take(struct content *c, const struct leaf *leaf, bool *may_wait, struct buf *holds,
		struct cid *ret, size_t *ret_bytes)
{
	struct early *early = &c->early;
	struct early_batch *batch;
	struct early_leaf *x;
	bool is_held;

	while ((x = find_leaf(early, leaf)) && x->batch && !x->batch->is_sent) {
		if (!*may_wait)
			return false;
		*may_wait =
		    uv_cond_timedwait(&early->batch_ended, &c->lock, WAIT_MS * NS_PER_MS) == 0;
	}
	if (!x)
		return false;
	batch = x->batch;
	is_held = batch && x->block_bytes > 0 && share_hold(c, &batch->hold, holds);
	ret->len = sizeof(x->cid);
	memcpy(ret->bytes, x->cid, sizeof(x->cid));
	*ret_bytes = x->block_bytes;
	drop_leaf(early, x);
	if (batch && list_empty(&batch->leaves))
		drop_batch(c, batch);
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

void early_deinit(struct content *c)
{
	drop_queue(&c->early);
	list_each_entry_safe (struct early_batch, batch, &c->early.batches, link)
		drop_batch(c, batch);
	hash_table_deinit(&c->early.leaves);
}
