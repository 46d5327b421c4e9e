#include "content/ask.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/container.h"

#define TICK_MS 100 /* in which a stop is seen */
#define TIMEOUT_MS 60000

static void on_tick(uv_timer_t *t)
{
	struct ask *a = container_of(t, struct ask, tick);

	if (atomic_load(a->stop) && a->call && !a->ended)
		kubo_cancel(a->call);
}

int ask_begin(struct ask *a, const struct kubo_config *kubo, const atomic_bool *stop)
{
	int r;

	*a = (struct ask){ .stop = stop, .sync_target.address = kubo->node_multiaddress };
	r = uv_loop_init(&a->loop);
	if (r < 0)
		return err_sys(&a->error, r, "cannot ask Kubo");
	uv_timer_init(&a->loop, &a->tick);
	uv_timer_start(&a->tick, on_tick, TICK_MS, TICK_MS);
	r = kubo_new(&a->loop, kubo, &a->kubo, &a->error);
	if (r < 0)
		ask_end(a);
	return r;
}

void ask_end(struct ask *a)
{
	uv_close((uv_handle_t *)&a->tick, NULL);
	if (a->kubo)
		kubo_close(a->kubo, NULL, NULL);
	uv_run(&a->loop, UV_RUN_DEFAULT);
	uv_loop_close(&a->loop);
}

/* ---- calls ---- */

static void on_done(void *arg, int status, const struct err *e)
{
	struct ask *a = arg;

	a->ended = true;
	a->status = status;
	if (status < 0)
		a->error = *e;
}

/* @r: of the function that started the call. */
static int wait_for(struct ask *a, int r)
{
	if (r < 0)
		return err_sys(&a->error, r, "cannot ask Kubo");
	while (!a->ended)
		uv_run(&a->loop, UV_RUN_ONCE);
	a->ended = false;
	a->call = NULL;
	return a->status;
}

static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct ask *a = arg;

	if (status == 0 && a->block) {
		buf_deinit(a->block);
		*a->block = *data;
		*data = (struct buf){ 0 };
	}
	on_done(a, status, e);
}

int ask_block(struct ask *a, const struct cid *cid, struct buf *ret)
{
	a->block = ret;
	return wait_for(a, kubo_block_get(a->kubo, cid, !ret, TIMEOUT_MS, on_block, a, &a->call));
}

static ssize_t on_read(void *arg, void *to, size_t n)
{
	const struct ask *a = arg;

	return a->read(a->arg, to, n);
}

static int on_root(void *arg, const struct kubo_added *added)
{
	return 0;
}

int ask_import(struct ask *a, const char *type, ssize_t (*read)(void *arg, void *to, size_t n),
	       void *arg)
{
	static const struct kubo_add_ops ops = { on_read, on_root, on_done };
	const struct kubo_add_options opt = { .type = type, .car = true, .pin = true };

	a->read = read;
	a->arg = arg;
	return wait_for(a, kubo_add(a->kubo, &opt, &ops, a, &a->call));
}

static void on_id(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct kubo_sync *target = &((struct ask *)arg)->sync_target;

	if (status == 0 && strcmp(target->id, id->id) != 0) {
		snprintf(target->id, sizeof(target->id), "%s", id->id);
		target->place = KUBO_PLACE_UNKNOWN;
	}
	on_done(arg, status, e);
}

static void on_path(void *arg, int status, const char *path, const struct err *e)
{
	struct path *ipfs_path = &((struct ask *)arg)->sync_target.ipfs_path;

	snprintf(ipfs_path->s, sizeof(ipfs_path->s), "%s", status == 0 ? path : "");
	on_done(arg, 0, e); /* there are other ways to find the repository */
}

int ask_sync(struct ask *a)
{
	int r = wait_for(a, kubo_id(a->kubo, on_id, a, &a->call));

	if (r == 0)
		r = wait_for(a, kubo_ipfs_path(a->kubo, on_path, a, &a->call));
	if (r == 0)
		kubo_sync(&a->sync_target);
	return r;
}
