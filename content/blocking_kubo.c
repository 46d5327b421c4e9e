#include "content/blocking_kubo.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"

#define TICK_MS 100                    /* interval of the checks in on_tick */
#define TICK_BYTES ((uint64_t)8 << 20) /* bytes that a fast network delivers in one tick */
#define TIMEOUT_MS 60000
#define BUSY_MS 500 /* A Kubo that cannot change pins for this time is collecting garbage. */

/* Cancels the running request at shutdown, at its deadline, or if Kubo runs out of disk space
 * during a walk. */
static void on_tick(uv_timer_t *timer)
{
	struct blocking_kubo *kubo = container_of(timer, struct blocking_kubo, tick);

	if (!kubo->call || kubo->ended)
		return;
	if (atomic_load(kubo->stop) ||
	    (kubo->deadline_ms && clock_mono_ms() >= kubo->deadline_ms) ||
	    (kubo->is_walking && kubo->check_room &&
	     kubo->check_room(kubo->room_arg, TICK_BYTES, &kubo->no_room) < 0))
		kubo_cancel(kubo->call);
}

int blocking_kubo_init(struct blocking_kubo *kubo, const struct kubo_config *config,
		       const atomic_bool *stop)
{
	int r;

	*kubo = (struct blocking_kubo){ .config = config,
					.stop = stop,
					.block_timeout_ms = TIMEOUT_MS,
					.sync_target.address = config->node_multiaddress };
	r = uv_loop_init(&kubo->loop);
	if (r < 0)
		return err_sys(&kubo->error, r, "cannot ask Kubo");
	uv_timer_init(&kubo->loop, &kubo->tick);
	uv_timer_start(&kubo->tick, on_tick, TICK_MS, TICK_MS);
	r = kubo_new(&kubo->loop, config, &kubo->client, &kubo->error);
	if (r < 0)
		blocking_kubo_deinit(kubo);
	return r;
}

void blocking_kubo_deinit(struct blocking_kubo *kubo)
{
	uv_close((uv_handle_t *)&kubo->tick, NULL);
	if (kubo->client)
		kubo_close(kubo->client, NULL, NULL);
	/* uv_run returns early if a callback has called uv_stop. */
	while (uv_run(&kubo->loop, UV_RUN_DEFAULT) != 0)
		;
	uv_loop_close(&kubo->loop);
}

/* ---- requests ---- */

static void on_done(void *arg, int status, const struct err *e)
{
	struct blocking_kubo *kubo = arg;

	kubo->ended = true;
	kubo->status = status;
	if (status < 0)
		kubo->error = *e;
	/* A quick answer arrives in the timer that has sent the request. The loop would then wait
	 * for events until the next tick. */
	uv_stop(&kubo->loop);
}

/* Runs the loop until the request has ended, and returns its status. @r is the result of the
 * function that started the request. */
static int wait_for(struct blocking_kubo *kubo, int r)
{
	if (r < 0)
		return err_sys(&kubo->error, r, "cannot ask Kubo");
	while (!kubo->ended)
		uv_run(&kubo->loop, UV_RUN_ONCE);
	kubo->ended = false;
	kubo->call = NULL;
	return kubo->status;
}

static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct blocking_kubo *kubo = arg;

	if (status == 0 && kubo->block) {
		buf_deinit(kubo->block);
		*kubo->block = *data;
		*data = (struct buf){ 0 };
	}
	on_done(kubo, status, e);
}

int blocking_kubo_get_block(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret)
{
	kubo->block = ret;
	uv_update_time(&kubo->loop);
	return wait_for(kubo, kubo_block_get(kubo->client, cid, !ret, kubo->block_timeout_ms,
					     on_block, kubo, &kubo->call));
}

int blocking_kubo_get_local(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret)
{
	kubo->block = ret;
	uv_update_time(&kubo->loop);
	return wait_for(
	    kubo, kubo_block_get(kubo->client, cid, true, TIMEOUT_MS, on_block, kubo, &kubo->call));
}

int blocking_kubo_get_as_cbor(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret)
{
	kubo->block = ret;
	uv_update_time(&kubo->loop);
	return wait_for(kubo,
			kubo_block_get_as_cbor(kubo->client, cid, on_block, kubo, &kubo->call));
}

int blocking_kubo_put_block(struct blocking_kubo *kubo, const struct cid *cid, const void *data,
			    size_t n)
{
	return wait_for(kubo,
			kubo_block_put(kubo->client, cid, data, n, on_done, kubo, &kubo->call));
}

static void on_walked(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	on_done(arg, status, e);
}

static void on_fetched(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	on_done(arg, status == -EIO && result->has_marks ? 0 : status, e);
}

static int walk(struct blocking_kubo *kubo, struct kubo_walk_options opt, kubo_walk_done done)
{
	struct path repository;
	int r;

	if (kubo_disk_find(kubo->config, &repository) == KUBO_DISK_RUNNING)
		opt.repository = &repository;
	uv_update_time(&kubo->loop);
	kubo->is_walking = true;
	kubo->no_room.code = 0;
	r = wait_for(kubo, kubo_walk(kubo->client, &opt, done, kubo, &kubo->call));
	kubo->is_walking = false;
	return r < 0 && kubo->no_room.code < 0
		   ? err_set(&kubo->error, -ENOSPC, "%s", kubo->no_room.msg)
		   : r;
}

int blocking_kubo_walk(struct blocking_kubo *kubo, enum kubo_walk_purpose purpose,
		       const struct cid *cid, const struct cid *base, int64_t patience_ms)
{
	const struct kubo_walk_options opt = { .purpose = purpose,
					       .tree = { .root = cid, .base = base },
					       .patience_ms = patience_ms };

	return walk(kubo, opt, on_walked);
}

int blocking_kubo_fetch(struct blocking_kubo *kubo, const struct walk_options *tree,
			const struct block_marks *holes, int64_t patience_ms)
{
	const struct kubo_walk_options opt = {
		.purpose = KUBO_WALK_FIND, .tree = *tree, .holes = holes, .patience_ms = patience_ms
	};

	return walk(kubo, opt, on_fetched);
}

int blocking_kubo_pin(struct blocking_kubo *kubo, const struct cid *cid)
{
	return wait_for(kubo, kubo_pin_root(kubo->client, cid, 0, on_done, kubo, &kubo->call));
}

int blocking_kubo_unpin(struct blocking_kubo *kubo, const struct cid *cid)
{
	const int r = wait_for(kubo, kubo_pin_rm(kubo->client, cid, on_done, kubo, &kubo->call));

	return r == -ENOENT ? 0 : r;
}

static void on_pin_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	on_done(arg, status < 0 ? status : kind == KUBO_RECURSIVE, e);
}

int blocking_kubo_pin_unless_busy(struct blocking_kubo *kubo, const struct cid *cid)
{
	int r = wait_for(kubo, kubo_pin_ls_one(kubo->client, cid, KUBO_RECURSIVE, on_pin_kind, kubo,
					       &kubo->call));

	if (r != 0)
		return r < 0 ? r : 0;
	kubo->deadline_ms = clock_mono_ms() + BUSY_MS;
	r = wait_for(kubo, kubo_pin_lock(kubo->client, on_done, kubo, &kubo->call));
	kubo->deadline_ms = 0;
	if (r == -ECANCELED && !atomic_load(kubo->stop))
		return 0;
	return r < 0 ? r : blocking_kubo_pin(kubo, cid);
}

/* Supplies up to @n bytes of the import's request body. Returns their number, 0 at the end, or
 * -EAGAIN if the caller has not provided more yet. */
static ssize_t on_read(void *arg, void *to, size_t n)
{
	struct blocking_kubo *kubo = arg;

	if (kubo->n_unsent == 0)
		return kubo->is_complete ? 0 : -EAGAIN;
	n = n < kubo->n_unsent ? n : kubo->n_unsent;
	memcpy(to, kubo->unsent, n);
	kubo->unsent += n;
	kubo->n_unsent -= n;
	if (kubo->n_unsent == 0)
		/* Leave the loop without waiting for events, so that this thread can build the next
		 * blocks. */
		uv_stop(&kubo->loop);
	return (ssize_t)n;
}

static int on_root(void *arg, const struct kubo_added *added)
{
	return 0;
}

int blocking_kubo_import_begin(struct blocking_kubo *kubo, const char *type, bool pins)
{
	static const struct kubo_add_ops ops = { on_read, on_root, on_done };
	const struct kubo_add_options opt = {
		.type = type, .car = true, .pin = pins, .allows_big_blocks = kubo->allows_big_blocks
	};
	int r;

	kubo->n_unsent = 0;
	kubo->is_complete = false;
	uv_update_time(&kubo->loop);
	r = kubo_add(kubo->client, &opt, &ops, kubo, &kubo->call);
	return r < 0 ? err_sys(&kubo->error, r, "cannot ask Kubo") : 0;
}

int blocking_kubo_import_send(struct blocking_kubo *kubo, const void *data, size_t n)
{
	kubo->unsent = data;
	kubo->n_unsent = n;
	if (!kubo->ended)
		kubo_add_continue(kubo->call);
	while (!kubo->ended && kubo->n_unsent > 0)
		uv_run(&kubo->loop, UV_RUN_ONCE);
	/* Kubo answers when it has the last boundary of the form, which can be in these bytes. */
	if (!kubo->ended || (kubo->status == 0 && kubo->n_unsent == 0))
		return 0;
	return kubo->status < 0
		   ? kubo->status
		   : err_set(&kubo->error, -EPROTO, "Kubo has ended the import too early");
}

int blocking_kubo_import_end(struct blocking_kubo *kubo, bool cancels)
{
	kubo->n_unsent = 0;
	kubo->is_complete = !cancels;
	if (!kubo->ended && cancels)
		kubo_cancel(kubo->call);
	else if (!kubo->ended)
		kubo_add_continue(kubo->call);
	return wait_for(kubo, 0);
}

/* Forgets the location of the repository if Kubo has a different peer ID than before. */
static void on_id(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct kubo_sync *target = &((struct blocking_kubo *)arg)->sync_target;

	if (status == 0 && strcmp(target->id, id->id) != 0) {
		snprintf(target->id, sizeof(target->id), "%s", id->id);
		target->place = KUBO_PLACE_UNKNOWN;
	}
	on_done(arg, status, e);
}

static void on_path(void *arg, int status, const char *path, const struct err *e)
{
	struct path *ipfs_path = &((struct blocking_kubo *)arg)->sync_target.ipfs_path;

	snprintf(ipfs_path->s, sizeof(ipfs_path->s), "%s", status == 0 ? path : "");
	on_done(arg, 0, e); /* Ignore a failure: there are other ways to find the repository. */
}

int blocking_kubo_sync(struct blocking_kubo *kubo)
{
	int r = wait_for(kubo, kubo_id(kubo->client, on_id, kubo, &kubo->call));

	if (r == 0)
		r = wait_for(kubo, kubo_ipfs_path(kubo->client, on_path, kubo, &kubo->call));
	if (r == 0)
		r = kubo_sync(&kubo->sync_target, &kubo->error);
	return r;
}
