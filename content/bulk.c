/*
 * All blocks of a folder with one request: many small files are then read three times as fast.
 * Tasks continue as soon as their block has arrived, which is in the order of the folder.
 */
#include <errno.h>
#include <stdlib.h>

#include "content/internal.h"
#include "types/car.h"
#include "util/container.h"

#define BULK_BYTES ((uint64_t)16 << 20)
#define BULK_FILES 8 /* fewer are quicker one by one */
/* The first block of a larger file has none of its content. */
#define BULK_FILE_BYTES (256 << 10)
#define BULK_REQUESTS 4
/* A program may want only some files of a large folder. So before that request, one lookup for each
 * 256 files asks only for its own file. */
#define BULK_SHARE 256

struct bulk {
	struct mbox_msg msg;
	struct content *content;
	uint64_t folder; /* its node, which the kernel can forget */
	struct cid cid;
	struct buf rest; /* of the CAR file: a block that is not complete */
	uint64_t bytes;
};

static int on_part(void *arg, const void *p, size_t n)
{
	struct bulk *b = arg;
	struct content *c = b->content;
	int r = (b->bytes += n) > 2 * BULK_BYTES ? -EFBIG : buf_append(&b->rest, p, n);
	struct pb_reader car = pb_reader_of(b->rest.data, b->rest.len);
	struct car_block block;

	if (r < 0)
		return r;
	pthread_mutex_lock(&c->lock);
	while (car_next(&car, &block) == 1)
		block_put(c, &block.cid, block.p, block.n);
	b->rest.len = (size_t)(car.end - car.p);
	memmove(b->rest.data, car.p, b->rest.len);
	tasks_continue(c, &c->waiting);
	pthread_mutex_unlock(&c->lock);
	return 0;
}

static void on_end(void *arg, int status, const struct err *e)
{
	struct bulk *b = arg;
	struct content *c = b->content;
	struct node *folder;

	pthread_mutex_lock(&c->lock);
	c->blocks.n_bulk--;
	folder = node_find(&c->overlay.nodes, b->folder);
	if (folder)
		folder->bulk = false;
	tasks_continue(c, &c->waiting); /* they ask for what is still missing */
	pthread_mutex_unlock(&c->lock);
	buf_deinit(&b->rest);
	free(b);
}

uint32_t bulk_after(const struct listing *l)
{
	const struct listed *e = (const struct listed *)(const void *)l->entries.data;
	uint64_t bytes = 0, n = l->entries.len / sizeof(*e);

	for (uint64_t i = 0; i < n && bytes <= BULK_BYTES; i++)
		bytes += e[i].size < BULK_BYTES ? e[i].size : BULK_BYTES + 1;
	return n >= BULK_FILES && bytes <= BULK_BYTES && bytes <= n * BULK_FILE_BYTES
		   ? (uint32_t)(n / BULK_SHARE) + 1
		   : 0;
}

/* Requests begin on content's thread. */
static void on_start(struct mbox_msg *m)
{
	struct bulk *b = container_of(m, struct bulk, msg);
	struct content *c = b->content;

	if (c->stopping ||
	    kubo_dag_export(c->kubo, &b->cid, CONTENT_TIMEOUT_MS, on_part, on_end, b) < 0)
		on_end(b, 0, NULL);
}

static bool bulk_start(struct content *c, struct node *folder)
{
	struct bulk *b = calloc(1, sizeof(*b));

	if (!b)
		return false;
	b->msg.fn = on_start;
	b->content = c;
	b->folder = folder->number;
	node_cid(folder, &b->cid);
	c->blocks.n_bulk++;
	mbox_post(&c->mbox, &b->msg);
	return true;
}

void bulk_ask(struct content_task *t, struct node *folder)
{
	struct content *c = t->content;

	if (!folder)
		return;
	if (folder->bulk_after == 1) {
		folder->bulk_after = 0;
		if (!folder->bulk && c->kubo && c->blocks.disk != KUBO_DISK_RUNNING &&
		    c->blocks.n_bulk < BULK_REQUESTS)
			folder->bulk = bulk_start(c, folder);
	}
	t->this_run.awaits_bulk = folder->bulk;
}
