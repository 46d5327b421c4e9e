#include "content/bulk.h"

#include <errno.h>
#include <stdlib.h>

#include "content/block_cache.h"
#include "content/blocks.h"
#include "content/internal.h"
#include "content/scheduler.h"
#include "ipfs/kubo_damage.h"
#include "types/car.h"
#include "util/container.h"

/* The largest total size of a folder that gets a bulk request. */
#define BULK_BYTES ((uint64_t)16 << 20)
#define BULK_FILES 8 /* Fewer files than this are fetched faster one by one. */
/* The largest average file size for a bulk request. The first block of a larger file, which is all
 * that a lookup needs, has none of the file's bytes. */
#define BULK_FILE_BYTES (256 << 10)
/* The limit of concurrent bulk requests. */
#define BULK_REQUESTS 4
/* A program may want only a few files of a large folder. So the bulk request is delayed by one
 * lookup for every BULK_SHARE files. */
#define BULK_SHARE 256

/* A request that exports a folder from Kubo as a CAR file. */
struct bulk {
	struct mbox_msg msg;
	struct content *content;
	uint64_t folder; /* node number; the node may be freed during the request */
	struct cid cid;
	struct buf rest; /* received bytes that are not a complete block yet */
	uint64_t bytes;  /* number of bytes received so far */
};

/* Receives a part of the CAR file, caches its complete blocks, and resumes the waiting tasks. */
static int on_part(void *arg, const void *data, size_t n)
{
	struct bulk *bulk = arg;
	struct content *content = bulk->content;
	int r = (bulk->bytes += n) > 2 * BULK_BYTES ? -EFBIG : buf_append(&bulk->rest, data, n);
	struct pb_reader car = pb_reader_of(bulk->rest.data, bulk->rest.len);
	struct car_block block;

	if (r < 0)
		return r;
	while (car_next(&car, &block) == 1) {
		/* The request for the single block reports the damage to the task that needs it. */
		if (kubo_damage_check(&block.cid, block.p, block.n, NULL) < 0)
			continue;
		pthread_mutex_lock(&content->lock);
		block_put(content, &block.cid, block.p, block.n);
		pthread_mutex_unlock(&content->lock);
	}
	bulk->rest.len = (size_t)(car.end - car.p);
	memmove(bulk->rest.data, car.p, bulk->rest.len);
	pthread_mutex_lock(&content->lock);
	tasks_resume(content, &content->block_waiters);
	pthread_mutex_unlock(&content->lock);
	return 0;
}

static void on_end(void *arg, int status, const struct err *e)
{
	struct bulk *bulk = arg;
	struct content *content = bulk->content;
	struct node *folder;

	pthread_mutex_lock(&content->lock);
	content->blocks.n_bulk--;
	folder = node_find(&content->overlay.nodes, bulk->folder);
	if (folder)
		folder->bulk = false;
	/* The tasks request any blocks that are still missing one by one. */
	tasks_resume(content, &content->block_waiters);
	pthread_mutex_unlock(&content->lock);
	buf_deinit(&bulk->rest);
	free(bulk);
}

uint32_t bulk_after(const struct folder_listing *listing)
{
	const struct listing_entry *entry =
	    (const struct listing_entry *)(const void *)listing->entries.data;
	uint64_t bytes = 0, n = listing->entries.len / sizeof(*entry);

	for (uint64_t i = 0; i < n && bytes <= BULK_BYTES; i++)
		bytes += entry[i].size < BULK_BYTES ? entry[i].size : BULK_BYTES + 1;
	return n >= BULK_FILES && bytes <= BULK_BYTES && bytes <= n * BULK_FILE_BYTES
		   ? (uint32_t)(n / BULK_SHARE) + 1
		   : 0;
}

/* Sends the request. This runs on the content thread, which owns the Kubo client. */
static void on_start(struct mbox_msg *message)
{
	struct bulk *bulk = container_of(message, struct bulk, msg);
	struct content *content = bulk->content;

	if (content->stopping || kubo_dag_export(content->kubo, &bulk->cid, CONTENT_TIMEOUT_MS,
						 on_part, on_end, bulk) < 0)
		on_end(bulk, 0, NULL);
}

static bool bulk_start(struct content *content, struct node *folder)
{
	struct bulk *bulk = calloc(1, sizeof(*bulk));

	if (!bulk)
		return false;
	bulk->msg.fn = on_start;
	bulk->content = content;
	bulk->folder = folder->number;
	node_cid(folder, &bulk->cid);
	content->blocks.n_bulk++;
	mbox_post(&content->mbox, &bulk->msg);
	return true;
}

void bulk_request(struct content_task *task, struct node *folder)
{
	struct content *content = task->content;

	if (!folder)
		return;
	if (folder->bulk_after == 1) {
		folder->bulk_after = 0;
		if (!folder->bulk && content->kubo && content->blocks.disk != KUBO_DISK_RUNNING &&
		    content->blocks.n_bulk < BULK_REQUESTS)
			folder->bulk = bulk_start(content, folder);
	}
	task->this_run.awaits_bulk = folder->bulk;
}
