/*
 * A cache of blocks. One that is missing is looked for in Kubo's files. Then Kubo is asked in two
 * steps: it answers the first at once, and asks other nodes in the second, unless no task wants
 * that.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "types/cid_block.h"
#include "types/hash.h"
#include "types/unixfs_index.h"
#include "util/clock.h"
#include "util/container.h"

#define USUAL_BLOCK_MAX ((uint64_t)1 << 20)
/* So many threads read Kubo's files and check their hashes. Each takes some blocks at a time, and
 * ends after a rest. */
#define READERS 4
#define READ_BLOCKS 4
#define READER_REST_MS 5000
#define MISSING_MS 60000
#define STALLED_MS 10000 /* without an answer of other nodes, see name_stalls */

enum state {
	BLOCK_FAILED, /* with the status */
	BLOCK_HERE,
	BLOCK_ASKED,
};

struct block {
	struct hash_link by_cid;
	struct list used;
	struct list turn; /* waiting for a request to end */
	struct content *content;
	enum state state;
	enum block_reach reach; /* The present or last search goes this far. */
	bool in_kubo;           /* The search has gone beyond Kubo's files. */
	bool remote;            /* Kubo does not have it, and other nodes are asked */
	bool is_needed;         /* A task has waited for other nodes to send it. */
	bool is_expected;       /* It is in blocks.expected. */
	int status;
	int64_t asked_ms, failed_ms;
	int64_t missing_ms; /* when other nodes were asked in vain */
	uint8_t *data;      /* the bytes, or the reason of the failure */
	size_t n;
	struct unixfs_index *index; /* A block with links gets it when a task first reads it. */
	uint16_t cid_len;
	uint8_t cid[]; /* a struct cid has a KiB */
};

void blocks_init(struct blocks *b)
{
	list_init(&b->used);
	list_init(&b->wanted);
	list_init(&b->expected);
	uv_cond_init(&b->wake_reader);
	list_init(&b->queue[0]);
	list_init(&b->queue[1]);
}

static struct block *find_block(const struct blocks *b, const struct cid *cid)
{
	hash_table_each_match (struct block, x, &b->by_cid, hash_short(cid->bytes, cid->len),
			       by_cid)
		if (x->cid_len == cid->len && memcmp(x->cid, cid->bytes, cid->len) == 0)
			return x;
	return NULL;
}

void blocks_shrink(struct content *c, size_t bytes)
{
	struct blocks *b = &c->blocks;

	for (struct list *at = b->used.prev; at != &b->used && b->bytes > bytes;) {
		struct block *x = container_of(at, struct block, used);

		at = at->prev;
		if (x->state == BLOCK_ASKED)
			continue;
		hash_table_remove(&b->by_cid, &x->by_cid);
		b->bytes -= sizeof(*x) + x->n;
		b->bytes -= x->index ? unixfs_index_size(&x->index->block) : 0;
		list_del(&x->used);
		free(x->index);
		free(x->data);
		free(x);
	}
}

void blocks_deinit(struct content *c)
{
	blocks_shrink(c, 0);
	hash_table_deinit(&c->blocks.by_cid);
}

static struct block *block_of(struct content *c, const struct cid *cid)
{
	struct blocks *b = &c->blocks;
	struct block *x = find_block(b, cid);

	if (!x) {
		x = calloc(1, sizeof(*x) + cid->len);
		if (!x)
			return NULL;
		hash_table_add(&b->by_cid, &x->by_cid, hash_short(cid->bytes, cid->len));
		x->content = c;
		list_init(&x->used);
		list_init(&x->turn);
		x->cid_len = cid->len;
		memcpy(x->cid, cid->bytes, cid->len);
		b->bytes += sizeof(*x);
	}
	list_del(&x->used);
	list_add(&b->used, &x->used);
	return x;
}

/* Ends a request: with the bytes of the block, or the reason of the failure. Takes @data. */
static void take_data(struct block *x, int status, uint8_t *data, size_t n)
{
	assert(!x->index); /* a block that is here never changes */
	n = data ? n : 0;
	x->content->blocks.bytes += n - x->n;
	free(x->data);
	x->data = data;
	x->n = n;
	x->status = data ? status : -ENOMEM;
	x->state = x->status == 0 ? BLOCK_HERE : BLOCK_FAILED;
}

static void set_data(struct block *x, int status, const void *p, size_t n)
{
	uint8_t *data = malloc(n + 1);

	if (data)
		memcpy(data, p, n);
	take_data(x, status, data, n);
}

/* ---- requests ---- */

/* Whether Kubo does not run, so that further requests would fail as well. */
static bool is_down(int status)
{
	return status == -ECONNREFUSED || status == -ECONNABORTED || status == -EHOSTUNREACH;
}

int block_explain_loss(struct err *e)
{
	return err_set(e, -EIO,
		       "Kubo has an empty block in place of the content, as after a power "
		       "failure: run `ipfs repo verify --heal`");
}

static bool is_missing(const struct block *x)
{
	return x->missing_ms && clock_mono_ms() - x->missing_ms < MISSING_MS;
}

static bool is_kubo_silent(const struct blocks *b)
{
	return b->running[false] > 0 && clock_mono_ms() - b->heard_ms >= 2 * CONTENT_MOMENT_MS;
}

static int64_t timeout_of(const struct block *x)
{
	return x->remote && x->reach != BLOCK_ANYWHERE ? CONTENT_MOMENT_MS : CONTENT_TIMEOUT_MS;
}

static void block_failed(struct block *x, int status, const struct err *e)
{
	struct blocks *b = &x->content->blocks;

	set_data(x, status, e->msg, strlen(e->msg));
	x->failed_ms = clock_mono_ms();
	if (is_down(status)) {
		b->down_ms = x->failed_ms;
		b->down = *e;
	}
	if (x->remote && (status == -ENOENT || status == -ETIMEDOUT))
		x->missing_ms = x->failed_ms;
	x->content->arrived = true;
}

/* Continues the search for a block that is not in Kubo's files. */
static void leave_disk(struct block *x)
{
	static const struct err no_reason = { 0 };

	list_del(&x->turn);
	x->is_expected = false;
	x->in_kubo = x->reach != BLOCK_ON_DISK;
	if (x->content->stopping) /* No thread may be left to ask Kubo. */
		x->state = BLOCK_FAILED;
	else if (x->in_kubo)
		list_add_tail(&x->content->blocks.queue[false], &x->turn);
	else
		block_failed(x, -ENOENT, &no_reason);
}

static void block_ended(struct block *x, int status, const struct buf *data, const struct err *e)
{
	struct content *c = x->content;

	/* The blocks that wait for their turn would time out too, a few at a time. */
	if (status == -ETIMEDOUT && !x->remote && is_kubo_silent(&c->blocks)) {
		list_each_entry_safe (struct block, queued, &c->blocks.queue[false], turn) {
			list_del(&queued->turn);
			block_failed(queued, status, e);
		}
	}
	if (status != -ETIMEDOUT)
		c->blocks.heard_ms = clock_mono_ms();
	c->blocks.running[x->remote]--;
	if (status == 0) {
		set_data(x, 0, data->data, data->len);
	} else if (status == -ENOENT && !x->remote && x->reach <= BLOCK_SOON) {
		x->remote = true;
		x->asked_ms = clock_mono_ms();
		list_add_tail(&c->blocks.queue[true], &x->turn);
	} else {
		block_failed(x, status, e);
	}
	c->arrived = true;
	content_wake(c);
}

static void on_data(void *arg, int status, struct buf *data, const struct err *e)
{
	const struct block *x = arg;
	struct content *c = x->content;
	struct err lost;

	pthread_mutex_lock(&c->lock);
	if (status == 0 && data->len == 0) {
		status = block_explain_loss(&lost);
		e = &lost;
	}
	block_ended(arg, status, data, e);
	pthread_mutex_unlock(&c->lock);
}

static void ask(struct content *c, struct block *x)
{
	struct err e = { 0 };
	struct cid cid;
	int r = c->stopping ? -ESHUTDOWN : cid_from_bytes(x->cid, x->cid_len, &cid, &e);

	list_del(&x->turn);
	if (c->blocks.running[false] == 0)
		c->blocks.heard_ms = clock_mono_ms();
	c->blocks.running[x->remote]++;
	if (r == 0)
		r = kubo_block_get(c->kubo, &cid, !x->remote, timeout_of(x), on_data, x, NULL);
	if (r < 0) {
		if (e.code == 0)
			err_sys(&e, r, "cannot ask Kubo");
		block_ended(x, r, NULL, &e);
	}
}

/* Kubo stores what it fetches. Without room for that, the block waits for the running requests, or
 * for a garbage collection: false. Otherwise it is asked for, or fails. */
static bool ask_other_nodes(struct content *c, struct block *x)
{
	const unsigned running = c->blocks.running[true];
	struct err e = { 0 };
	int r;

	if (running >= (x->is_needed ? CONTENT_REMOTE_NEEDED : CONTENT_REMOTE))
		return false;
	/* A block that was asked for ahead is dropped if its turn comes too late. */
	if (!x->is_needed && clock_mono_ms() - x->asked_ms >= timeout_of(x)) {
		list_del(&x->turn);
		x->state = BLOCK_FAILED;
		x->failed_ms = 0;
		c->arrived = true;
		return true;
	}
	r = c->cluster.ask_room(c->cluster.arg, (running + 1) * USUAL_BLOCK_MAX, &e);
	if (r == 0 || c->stopping) {
		ask(c, x);
	} else if (r == -ENOSPC && running == 0) {
		list_del(&x->turn);
		c->blocks.running[true]++;
		block_ended(x, r, NULL, &e);
	} else {
		return false;
	}
	return true;
}

void blocks_ask(struct content *c)
{
	struct blocks *b = &c->blocks;

	while (b->running[false] < CONTENT_LOCAL && !list_empty(&b->queue[false]))
		ask(c, container_of(b->queue[false].next, struct block, turn));
	while (!list_empty(&b->queue[true]) &&
	       ask_other_nodes(c, container_of(b->queue[true].next, struct block, turn)))
		;
}

/* ---- Kubo's files ---- */

/* Reads some blocks from Kubo's files, and releases the lock meanwhile. One that a task wants and
 * that cannot be read is queued for a request to Kubo. */
static void read_from_disk(struct content *c)
{
	struct {
		struct block *block;
		uint8_t *data;
		size_t n;
	} all[READ_BLOCKS] = { 0 }, *end = all, *r;
	struct blocks *b = &c->blocks;
	struct list *list = list_empty(&b->wanted) ? &b->expected : &b->wanted;
	struct path repository;
	enum kubo_disk disk;
	struct cid cid;

	for (; end < all + READ_BLOCKS && !list_empty(list); end++) {
		end->block = container_of(list->next, struct block, turn);
		list_del(&end->block->turn);
		end->block->is_expected = false;
	}
	pthread_mutex_unlock(&c->lock);
	disk = c->stopping ? KUBO_DISK_NONE : kubo_disk_find(c->config, &repository);
	for (r = all; disk != KUBO_DISK_NONE && r < end; r++)
		if (cid_from_bytes(r->block->cid, r->block->cid_len, &cid, NULL) == 0)
			r->data = kubo_disk_read(&repository, &cid, &r->n);
	pthread_mutex_lock(&c->lock);
	b->disk = disk;
	for (r = all; r < end; r++) {
		if (r->data)
			take_data(r->block, 0, r->data, r->n);
		else
			leave_disk(r->block);
	}
	while (disk == KUBO_DISK_NONE && !list_empty(list))
		leave_disk(container_of(list->next, struct block, turn));
}

static void run_reader(void *arg)
{
	struct content *c = arg;
	struct blocks *b = &c->blocks;
	bool is_idle = false;

	pthread_setname_np(pthread_self(), "reader");
	pthread_mutex_lock(&c->lock);
	for (;;) {
		if (!list_empty(&b->wanted) || !list_empty(&b->expected)) {
			read_from_disk(c);
			if (!c->stopping && !list_empty(&b->queue[false]))
				content_wake(c);
			tasks_continue(c, &c->waiting);
			is_idle = false;
			continue;
		}
		if (is_idle || c->stopping)
			break;
		b->resting_readers++;
		is_idle =
		    uv_cond_timedwait(&b->wake_reader, &c->lock, READER_REST_MS * NS_PER_MS) != 0;
		b->resting_readers--;
	}
	b->readers--;
	thread_end(c);
}

static void search_on_disk(struct content *c, struct block *x, bool is_expected)
{
	struct blocks *b = &c->blocks;

	list_del(&x->turn);
	x->is_expected = is_expected;
	if (b->resting_readers > 0)
		uv_cond_signal(&b->wake_reader);
	else if (b->readers < READERS && thread_start(c, run_reader, c) == 0)
		b->readers++;
	if (b->readers > 0)
		list_add_tail(is_expected ? &b->expected : &b->wanted, &x->turn);
	else
		leave_disk(x);
}

static void begin_search(struct content *c, struct block *x, enum block_reach reach,
			 bool is_expected)
{
	x->state = BLOCK_ASKED;
	x->asked_ms = clock_mono_ms();
	x->in_kubo = x->remote = x->is_needed = false;
	x->reach = reach;
	search_on_disk(c, x, is_expected);
}

void block_expect(struct content *c, const struct cid *cid)
{
	struct block *x = c->kubo && !c->stopping ? block_of(c, cid) : NULL;

	if (!x || x->state != BLOCK_FAILED || x->failed_ms)
		return;
	begin_search(c, x, BLOCK_ON_DISK, true);
}

/* ---- for tasks ---- */

static int explain(struct content_task *t, const struct block *x, const struct cid *cid)
{
	const bool is_late = x->state == BLOCK_ASKED || x->status == -ETIMEDOUT;

	t->kubo_hangs = is_late && !x->remote;
	if (t->kubo_hangs)
		return err_set(
		    &t->error, -ETIMEDOUT,
		    "Kubo does not answer the request for the block %.100s: check whether it hangs",
		    cid_text(cid).s);
	if (is_late)
		return err_set(&t->error, -ETIMEDOUT,
			       "no reachable IPFS node has the block %.100s, or all are too slow",
			       cid_text(cid).s);
	if (x->status == -ENOENT)
		return err_set(&t->error, -ENODATA, "Kubo is offline and lacks the block %.100s",
			       cid_text(cid).s);
	return err_set(&t->error, x->status, "%.*s", (int)x->n, (const char *)x->data);
}

/* Whether the last failure is the answer to this question. A search that did not go as far may have
 * failed for that reason alone. */
static bool is_answer(const struct content_task *t, const struct block *x, enum block_reach reach)
{
	return task_accepts(t, x->failed_ms) &&
	       (x->reach <= reach || (x->status != -ENOENT && x->status != -ETIMEDOUT));
}

static bool is_stalled(const struct content_task *t, const struct block *x)
{
	if (!x->remote)
		return false;
	if (x->state == BLOCK_ASKED)
		return clock_mono_ms() - x->asked_ms >= STALLED_MS;
	return is_answer(t, x, BLOCK_ANYWHERE) && (x->status == -ENOENT || x->status == -ETIMEDOUT);
}

static bool is_overdue(const struct block *x, int64_t wait_ms)
{
	if (x->remote)
		return is_missing(x) || clock_mono_ms() - x->asked_ms >= wait_ms;
	return x->in_kubo && is_kubo_silent(&x->content->blocks);
}

/* Whether a running search has gone further, or taken longer, than @reach allows. */
static bool is_out_of_reach(const struct block *x, enum block_reach reach)
{
	if (reach == BLOCK_ON_DISK)
		return x->in_kubo;
	return reach != BLOCK_ANYWHERE &&
	       is_overdue(x, reach == BLOCK_SOON ? CONTENT_MOMENT_MS : 0);
}

bool block_is_overdue(const struct content_task *t, int64_t wait_ms)
{
	return t->this_run.last_awaited && is_overdue(t->this_run.last_awaited, wait_ms);
}

static void hurry(struct block *x)
{
	if (!x || !x->remote || x->is_needed)
		return;
	x->is_needed = true;
	if (!list_empty(&x->turn)) {
		list_del(&x->turn);
		list_add(&x->content->blocks.queue[true], &x->turn);
	}
}

/* A task asks ahead either after the block that it needs, or before it. */
void blocks_hurry(struct content_task *t)
{
	hurry(t->this_run.last_awaited);
	hurry(t->this_run.first_awaited);
}

/* Decoding scans all links, so a block that has some keeps the result, with an index. */
static int decode_once(struct content_task *t, struct block *x, const struct cid *cid,
		       struct unixfs *ret)
{
	int r;

	if (x->index) {
		*ret = x->index->block;
		return 0;
	}
	r = unixfs_decode(cid, x->data, x->n, ret);
	if (r < 0 || ret->n_links == 0)
		return r;
	x->index = malloc(unixfs_index_size(ret));
	if (!x->index)
		return err_sys(&t->error, -ENOMEM, "reading a block");
	t->content->blocks.bytes += unixfs_index_size(ret);
	unixfs_index_init(x->index, ret);
	return 0;
}

int block_get(struct content_task *t, const struct cid *cid, enum block_reach reach,
	      struct unixfs *ret)
{
	struct content *c = t->content;
	struct block *x = block_of(c, cid);
	const uint8_t *known;
	size_t n;
	int r;

	if (!x)
		return err_sys(&t->error, -ENOMEM, "reading a block");
	known = x->state == BLOCK_FAILED ? cid_block(cid, &n) : NULL;
	if (known)
		set_data(x, 0, known, n);
	if (known && x->status < 0)
		return err_sys(&t->error, x->status, "reading a block");
	if (x->state == BLOCK_HERE)
		return decode_once(t, x, cid, ret);
	/* When the task runs again, its name may stand for a version that is complete here. */
	if (t->this_run.incomplete_version && is_stalled(t, x) &&
	    name_stalls(c, t->this_run.incomplete_version) && task_may_wait(t) == 0)
		return task_wait(t, &c->waiting);
	if (t->progress.has_short_timeout && reach == BLOCK_ANYWHERE)
		reach = BLOCK_SOON;
	if (x->state == BLOCK_FAILED ? is_answer(t, x, reach) : is_out_of_reach(x, reach))
		return explain(t, x, cid);
	if (x->state == BLOCK_FAILED && c->blocks.disk == KUBO_DISK_NONE &&
	    task_accepts(t, c->blocks.down_ms)) {
		t->error = c->blocks.down;
		return t->error.code;
	}
	if (!c->kubo)
		return err_set(&t->error, -ENETDOWN, "this peer runs offline (option --offline)");
	r = task_may_wait(t);
	if (r < 0)
		return r;
	if (x->state == BLOCK_FAILED && !t->this_run.awaits_bulk)
		begin_search(c, x, reach, false);
	else if (x->is_expected)
		search_on_disk(c, x, false);
	if (x->state == BLOCK_ASKED) {
		/* A running request to other nodes keeps its timeout. */
		if (reach < x->reach && (!x->remote || !list_empty(&x->turn)))
			x->reach = reach;
		t->this_run.first_awaited =
		    t->this_run.first_awaited ? t->this_run.first_awaited : x;
		t->this_run.last_awaited = x;
	}
	return task_wait(t, &c->waiting);
}

void block_put(struct content *c, const struct cid *cid, const uint8_t *p, size_t n)
{
	struct block *x = block_of(c, cid);

	/* It is here, or on its way; or it is to be asked for alone, which explains the loss. */
	if (x && x->state == BLOCK_FAILED && n > 0)
		set_data(x, 0, p, n);
}

void block_put_built(struct content *c, const struct cid *cid, const uint8_t *p, size_t n)
{
	block_put(c, cid, p, n);
	blocks_shrink(c, CONTENT_CACHE_BYTES);
	c->used_ms = clock_mono_ms();
}

bool block_is_here(struct content *c, const struct cid *cid)
{
	const struct block *x = find_block(&c->blocks, cid);

	return x && x->state == BLOCK_HERE;
}

bool block_copy(struct content *c, const struct cid *cid, struct buf *out)
{
	const struct block *x = find_block(&c->blocks, cid);
	size_t n;
	const uint8_t *known = cid_block(cid, &n);

	if (known)
		return buf_append(out, known, n) == 0;
	return x && x->state == BLOCK_HERE && buf_append(out, x->data, x->n) == 0;
}
