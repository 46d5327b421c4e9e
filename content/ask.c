#include "content/ask.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/container.h"

#define TICK_MS 100                    /* in which a stop is seen */
#define TICK_BYTES ((uint64_t)8 << 20) /* a fast network brings so many in a tick */
#define TIMEOUT_MS 60000

static void on_tick(uv_timer_t *t)
{
	struct ask *a = container_of(t, struct ask, tick);

	if (!a->call || a->ended)
		return;
	if (atomic_load(a->stop) ||
	    (a->is_pinning && a->ask_room && a->ask_room(a->room_arg, TICK_BYTES, &a->no_room) < 0))
		kubo_cancel(a->call);
}

int ask_begin(struct ask *a, const struct kubo_config *kubo, const atomic_bool *stop)
{
	int r;

	*a = (struct ask){ .stop = stop,
			   .block_timeout_ms = TIMEOUT_MS,
			   .sync_target.address = kubo->node_multiaddress };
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
	while (uv_run(&a->loop, UV_RUN_DEFAULT) != 0) /* on_read may have stopped it */
		;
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
	return wait_for(
	    a, kubo_block_get(a->kubo, cid, !ret, a->block_timeout_ms, on_block, a, &a->call));
}

/* An update reports no progress, so a large one ends by its timeout. */
int ask_pin(struct ask *a, const struct cid *similar, const struct cid *cid)
{
	int r;

	uv_update_time(&a->loop);
	a->is_pinning = true;
	a->no_room.code = 0;
	r = wait_for(a, kubo_fetch_diff(a->kubo, similar, cid, NULL, on_done, a, &a->call));
	if (r == 0)
		r = wait_for(a, kubo_pin_update(a->kubo, similar, cid, on_done, a, &a->call));
	if (r < 0 && r != -ECANCELED)
		r = wait_for(
		    a, kubo_pin_add(a->kubo, cid, -1, false, NULL, NULL, on_done, a, &a->call));
	a->is_pinning = false;
	return r < 0 && a->no_room.code < 0 ? err_set(&a->error, -ENOSPC, "%s", a->no_room.msg) : r;
}

static ssize_t on_read(void *arg, void *to, size_t n)
{
	struct ask *a = arg;

	if (a->n_unsent == 0)
		return a->is_complete ? 0 : -EAGAIN;
	n = n < a->n_unsent ? n : a->n_unsent;
	memcpy(to, a->unsent, n);
	a->unsent += n;
	a->n_unsent -= n;
	if (a->n_unsent == 0)
		uv_stop(
		    &a->loop); /* the thread has to build the next blocks, not wait for events */
	return (ssize_t)n;
}

static int on_root(void *arg, const struct kubo_added *added)
{
	return 0;
}

int ask_import_begin(struct ask *a, const char *type)
{
	static const struct kubo_add_ops ops = { on_read, on_root, on_done };
	const struct kubo_add_options opt = { .type = type, .car = true, .pin = true };
	int r;

	a->n_unsent = 0;
	a->is_complete = false;
	uv_update_time(&a->loop);
	r = kubo_add(a->kubo, &opt, &ops, a, &a->call);
	return r < 0 ? err_sys(&a->error, r, "cannot ask Kubo") : 0;
}

int ask_import_send(struct ask *a, const void *p, size_t n)
{
	a->unsent = p;
	a->n_unsent = n;
	if (!a->ended)
		kubo_add_continue(a->call);
	while (!a->ended && a->n_unsent > 0)
		uv_run(&a->loop, UV_RUN_ONCE);
	if (!a->ended)
		return 0;
	return a->status < 0 ? a->status
			     : err_set(&a->error, -EPROTO, "Kubo has ended the import too early");
}

int ask_import_end(struct ask *a, bool cancels)
{
	a->n_unsent = 0;
	a->is_complete = !cancels;
	if (!a->ended && cancels)
		kubo_cancel(a->call);
	else if (!a->ended)
		kubo_add_continue(a->call);
	return wait_for(a, 0);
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
