#include "tests/fakes/blocks_fake.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_add.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_sync.h"
#include "ipfs/walk/kubo_walk.h"
#include "util/container.h"
#include "util/list.h"
#include "util/varint.h"

#define BLOCKS_MAX 8192
#define EXPORT_PART ((size_t)100)

struct fake_block {
	struct cid cid;
	enum blocks_fake_where where;
	struct buf data;
};

struct kubo {
	uv_async_t wake;
	void (*closed)(void *arg);
	void *closed_arg;
};

struct kubo_call {
	struct list link;
	const struct fake_block *block;
	bool local, cancelled;
	kubo_data_done done;
	kubo_part part; /* of an export, which ends with @ended */
	kubo_done ended;
	void *arg;
};

/* The lock protects all of them; the calls belong to the loop. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct fake_block *blocks[BLOCKS_MAX];
static size_t n_blocks;
static struct kubo *kubo;
static struct list calls = { &calls, &calls };
static unsigned n_calls, n_fetched, n_exports, n_waiting, n_adds;
static bool is_away, is_hanging, gives_up;
static void (*during_add)(void *arg);
static void *during_arg;

static void fake_wake(void)
{
	if (kubo)
		uv_async_send(&kubo->wake);
}

static struct fake_block *block_find(const struct cid *cid)
{
	for (size_t i = 0; i < n_blocks; i++)
		if (cid_equal(&blocks[i]->cid, cid))
			return blocks[i];
	return NULL;
}

void blocks_fake_add(const struct cid *cid, const void *p, size_t n, enum blocks_fake_where where)
{
	struct fake_block *b;

	pthread_mutex_lock(&lock);
	b = block_find(cid);
	if (!b) {
		b = n_blocks < BLOCKS_MAX ? calloc(1, sizeof(*b)) : NULL;
		if (!b || buf_append(&b->data, p, n) < 0)
			abort();
		cid_copy(&b->cid, cid);
		blocks[n_blocks++] = b;
	}
	b->where = where;
	fake_wake();
	pthread_mutex_unlock(&lock);
}

void blocks_fake_give_up(void)
{
	pthread_mutex_lock(&lock);
	gives_up = true;
	fake_wake();
	pthread_mutex_unlock(&lock);
}

void blocks_fake_away(bool away)
{
	pthread_mutex_lock(&lock);
	is_away = away;
	pthread_mutex_unlock(&lock);
}

void blocks_fake_hang(bool hangs)
{
	pthread_mutex_lock(&lock);
	is_hanging = hangs;
	gives_up = false;
	fake_wake();
	pthread_mutex_unlock(&lock);
}

static unsigned number(const unsigned *n)
{
	unsigned ret;

	pthread_mutex_lock(&lock);
	ret = *n;
	pthread_mutex_unlock(&lock);
	return ret;
}

unsigned blocks_fake_calls(void)
{
	return number(&n_calls);
}

unsigned blocks_fake_fetched(void)
{
	return number(&n_fetched);
}

unsigned blocks_fake_exports(void)
{
	return number(&n_exports);
}

unsigned blocks_fake_waiting(void)
{
	return number(&n_waiting);
}

unsigned blocks_fake_adds(void)
{
	return number(&n_adds);
}

void blocks_fake_during_add(void (*step)(void *arg), void *arg)
{
	during_add = step;
	during_arg = arg;
}

void blocks_fake_reset(void)
{
	while (n_blocks > 0) {
		buf_deinit(&blocks[--n_blocks]->data);
		free(blocks[n_blocks]);
	}
	n_calls = n_fetched = n_exports = n_waiting = n_adds = 0;
	during_add = NULL;
	is_away = is_hanging = gives_up = false;
}

/* ---- the functions of ipfs/kubo.h ---- */

/* A CAR file with all blocks that are here. */
static void export_blocks(struct buf *ret)
{
	uint8_t len[VARINT_MAX];

	buf_byte(ret, 0); /* an empty head */
	for (size_t i = 0; i < n_blocks; i++) {
		const struct fake_block *b = blocks[i];

		if (b->where != BLOCKS_FAKE_HERE)
			continue;
		buf_append(ret, len, varint_put(len, b->cid.len + b->data.len));
		buf_append(ret, b->cid.bytes, b->cid.len);
		buf_append(ret, b->data.data, b->data.len);
	}
}

/* 0: fills @ret; 1: not yet. */
static int call_result(struct kubo_call *c, struct buf *ret, struct err *e)
{
	const struct fake_block *b = c->block;
	bool here = b && b->where == BLOCKS_FAKE_HERE;

	if (c->cancelled)
		return err_set(e, -ECANCELED, "context canceled");
	if (is_away)
		return err_set(e, -ECONNREFUSED, "connection refused");
	if (is_hanging)
		return gives_up ? err_set(e, -ETIMEDOUT, "timeout") : 1;
	if (c->part) {
		export_blocks(ret);
		return 0;
	}
	if (c->local && !here)
		return err_set(e, -ENOENT, "block was not found locally (offline)");
	if (!b || b->where == BLOCKS_FAKE_NOWHERE)
		return gives_up ? err_set(e, -ETIMEDOUT, "timeout") : 1;
	n_fetched += !here;
	buf_append(ret, b->data.data, b->data.len);
	return kubo_damage_check(&b->cid, ret->data, ret->len, e);
}

/* The file arrives in parts that end within blocks. */
static void end_export(const struct kubo_call *c, int status, const struct buf *file,
		       const struct err *e)
{
	for (size_t at = 0, n; at < file->len; at += n) {
		n = file->len - at < EXPORT_PART ? file->len - at : EXPORT_PART;
		if (c->part(c->arg, file->data + at, n) < 0)
			abort();
	}
	c->ended(c->arg, status, e);
}

static void on_wake(uv_async_t *wake)
{
	struct list now;

	list_init(&now);
	pthread_mutex_lock(&lock);
	list_move_all(&calls, &now);
	n_waiting = 0;
	while (!list_empty(&now)) {
		struct kubo_call *c = container_of(now.next, struct kubo_call, link);
		struct buf data = BUF_INIT(0);
		struct err e = { 0 };
		int r = call_result(c, &data, &e);

		list_del(&c->link);
		if (r == 1) {
			list_add_tail(&calls, &c->link);
			n_waiting++;
			continue;
		}
		pthread_mutex_unlock(&lock);
		if (c->part)
			end_export(c, r, &data, &e);
		else
			c->done(c->arg, r, &data, &e);
		buf_deinit(&data);
		free(c);
		pthread_mutex_lock(&lock);
	}
	pthread_mutex_unlock(&lock);
}

int kubo_new(uv_loop_t *loop, const struct kubo_config *cfg, struct kubo **ret, struct err *e)
{
	struct kubo *k = calloc(1, sizeof(*k));

	if (!k || uv_async_init(loop, &k->wake, on_wake) < 0)
		abort();
	pthread_mutex_lock(&lock);
	if (!kubo)
		kubo = k;
	pthread_mutex_unlock(&lock);
	*ret = k;
	return 0;
}

static void on_closed(uv_handle_t *h)
{
	free(container_of((uv_async_t *)h, struct kubo, wake));
}

void kubo_close(struct kubo *k, void (*closed)(void *arg), void *arg)
{
	list_each_entry (struct kubo_call, c, &calls, link)
		c->cancelled = true;
	on_wake(&k->wake);
	pthread_mutex_lock(&lock);
	if (k == kubo)
		kubo = NULL;
	pthread_mutex_unlock(&lock);
	uv_close((uv_handle_t *)&k->wake, on_closed);
}

void kubo_cancel(struct kubo_call *c)
{
	c->cancelled = true;
	uv_async_send(&kubo->wake);
}

static int begin(const struct cid *cid, struct kubo_call call, struct kubo_call **ret)
{
	struct kubo_call *c = malloc(sizeof(*c));

	if (!c)
		abort();
	*c = call;
	pthread_mutex_lock(&lock);
	c->block = block_find(cid);
	list_add_tail(&calls, &c->link);
	n_calls++;
	n_exports += call.part != NULL;
	uv_async_send(&kubo->wake);
	pthread_mutex_unlock(&lock);
	if (ret)
		*ret = c;
	return 0;
}

int kubo_block_get(struct kubo *k, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret)
{
	struct kubo_call call = { .local = local, .done = done, .arg = arg };
	struct buf data = BUF_INIT(0);
	struct err e = { 0 };
	bool is_first;
	int r = 0;

	/* The other clients have threads of their own, and get their answer at once. */
	pthread_mutex_lock(&lock);
	is_first = k == kubo;
	call.block = block_find(cid);
	if (!is_first && call.block)
		r = call_result(&call, &data, &e);
	pthread_mutex_unlock(&lock);
	if (is_first)
		return begin(cid, call, ret);
	if (r == 1 || (!call.block && !local)) /* a hold is always there */
		r = err_set(&e, -ETIMEDOUT, "timeout");
	done(arg, r, &data, &e);
	buf_deinit(&data);
	return 0;
}

int kubo_dag_export(struct kubo *k, const struct cid *cid, int64_t idle_ms, kubo_part part,
		    kubo_done done, void *arg)
{
	return begin(cid, (struct kubo_call){ .part = part, .ended = done, .arg = arg }, NULL);
}

/* Journeys and the simulation test the calls that heal, check and pin. Here every hold counts as
 * pinned. */
int kubo_walk(struct kubo *k, const struct kubo_walk_options *opt, kubo_walk_done done, void *arg,
	      struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_block_get_as_cbor(struct kubo *k, const struct cid *cid, kubo_data_done done, void *arg,
			   struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_pin_rm(struct kubo *k, const struct cid *cid, kubo_done done, void *arg,
		struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_pin_root(struct kubo *k, const struct cid *cid, int64_t patience_ms, kubo_done done,
		  void *arg, struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_block_put(struct kubo *k, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_pin_ls_one(struct kubo *k, const struct cid *cid, enum kubo_pin_kind kind,
		    kubo_pin_kind_done done, void *arg, struct kubo_call **ret_call)
{
	done(arg, 0, kind, NULL);
	return 0;
}

int kubo_pin_lock(struct kubo *k, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return -ENOSYS;
}

int kubo_pin_add(struct kubo *k, const struct cid *cid, int32_t depth, bool local, const char *name,
		 kubo_progress progress, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return -ENOSYS;
}

/* Each thread has at most one upload. */
static _Thread_local struct {
	struct kubo_call call;
	struct kubo_add_ops ops;
} upload;

int kubo_add(struct kubo *k, const struct kubo_add_options *opt, const struct kubo_add_ops *ops,
	     void *arg, struct kubo_call **ret_call)
{
	pthread_mutex_lock(&lock);
	n_adds++;
	pthread_mutex_unlock(&lock);
	upload.ops = *ops;
	upload.call.arg = arg;
	*ret_call = &upload.call;
	return 0;
}

void kubo_add_continue(struct kubo_call *c)
{
	char part[1 << 16];
	ssize_t n;

	while ((n = upload.ops.read(c->arg, part, sizeof(part))) > 0)
		if (during_add)
			during_add(during_arg);
	if (n == 0)
		upload.ops.done(c->arg, 0, NULL);
}

int kubo_id(struct kubo *k, kubo_id_done done, void *arg, struct kubo_call **ret_call)
{
	done(arg, 0, &(const struct kubo_id){ .id = "fake" }, NULL);
	return 0;
}

int kubo_ipfs_path(struct kubo *k, kubo_path_done done, void *arg, struct kubo_call **ret_call)
{
	done(arg, 0, "", NULL);
	return 0;
}

int kubo_sync(struct kubo_sync *target, struct err *e)
{
	return 0;
}
