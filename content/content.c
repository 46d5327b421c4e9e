/* The thread, and tasks that wait. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/timer.h"

#define TICK_MS 100
#define IDLE_MS 60000 /* without tasks, after which the cache is dropped */

void content_enter(struct content *c, struct err *e)
{
	c->overlay.now_ns = clock_now_ns();
	c->overlay.now_ms = clock_mono_ms();
	c->overlay.is_paused = c->cluster.is_paused && c->cluster.is_paused(c->cluster.arg);
	c->overlay.error = e;
}

void content_lock(struct content *c, struct err *e)
{
	pthread_mutex_lock(&c->lock);
	content_enter(c, e);
}

/* ---- tasks ---- */

int task_wait(struct content_task *t, struct list *waiters)
{
	list_del(&t->link);
	list_add_tail(waiters, &t->link);
	content_wake(t->content);
	return CONTENT_WAIT;
}

static void task_run(struct content_task *t)
{
	struct content *c = t->content;
	int r;

	list_del(&t->link);
	t->this_run = (struct task_run){ 0 };
	c->used_ms = t->began_ms;
	c->running = t;
	content_enter(c, &t->error);
	r = t->run(t);
	c->running = NULL;
	c->overlay.error = NULL;
	durable_note_batches(c);
	if (r == CONTENT_WAIT) {
		blocks_hurry(t);
		return;
	}
	list_del(&t->link); /* it may have asked for what it did not need */
	if (t->progress.listing)
		listing_deinit(t->progress.listing);
	free(t->progress.listing);
	t->progress.listing = NULL;
	reading_free(t->progress.reading);
	t->progress.reading = NULL;
	free(t->progress.unpin);
	t->progress.unpin = NULL;
	t->end(t);
}

void tasks_continue(struct content *c, struct list *waiters)
{
	struct list now;

	list_init(&now);
	list_move_all(waiters, &now);
	while (!list_empty(&now))
		task_run(container_of(now.next, struct content_task, link));
	blocks_shrink(c, CONTENT_CACHE_BYTES);
}

int task_may_wait(struct content_task *t)
{
	if (t->content->stopping)
		return err_set(&t->error, -ESHUTDOWN, "the peer is shutting down");
	if (t->interrupted)
		return err_set(&t->error, -EINTR, "the program was interrupted");
	return 0;
}

bool task_accepts(const struct content_task *t, int64_t failed_ms)
{
	return failed_ms && t->began_ms <= failed_ms + CONTENT_FAILED_MS;
}

void task_caller(struct content_task *t, struct change_caller *ret)
{
	static const struct change_caller unknown;
	const struct change_caller *client = t->caller.client ? t->caller.client : &unknown;

	ret->uid = t->caller.uid;
	ret->pid = t->caller.client ? 0 : t->caller.thread;
	strcpy(ret->program, client->program);
	strcpy(ret->address, client->address);
	strcpy(ret->user, client->user);
	if (t->caller.get_program)
		t->caller.get_program(t, ret->program, sizeof(ret->program));
}

static void on_post(struct mbox_msg *m)
{
	struct content_task *t = container_of(m, struct content_task, msg);
	struct content *c = t->content;

	pthread_mutex_lock(&c->lock);
	if (t->closes && t->changes)
		atomic_fetch_sub(&c->closing, 1);
	task_run(t);
	pthread_mutex_unlock(&c->lock);
}

static bool run_at_once(struct content_task *t)
{
	struct content *c = t->content;
	bool runs;

	if ((t->changes && !t->changes_at_once) || atomic_load(&c->closing) > 0 ||
	    pthread_mutex_trylock(&c->lock) != 0)
		return false;
	runs = c->log.is_loaded;
	if (runs)
		task_run(t);
	pthread_mutex_unlock(&c->lock);
	return runs;
}

void content_post(struct content *c, struct content_task *t)
{
	t->content = c;
	t->msg.fn = on_post;
	t->began_ms = clock_mono_ms();
	list_init(&t->link);
	if (run_at_once(t))
		return;
	if (t->closes && t->changes)
		atomic_fetch_add(&c->closing, 1);
	mbox_post(&c->mbox, &t->msg);
}

int task_again(struct content_task *t)
{
	list_del(&t->link); /* it may have asked for what it did not need */
	if (t->content->stopping)
		return task_may_wait(t);
	mbox_post(&t->content->mbox, &t->msg);
	return CONTENT_WAIT;
}

/* ---- the thread ---- */

static void on_timer(uv_timer_t *timer);

/* Sets the timer to this time, unless it ends earlier. */
static void set_timer(struct content *c, uint64_t ms)
{
	if (!uv_is_active((uv_handle_t *)&c->timer) || uv_timer_get_due_in(&c->timer) > ms)
		uv_timer_start(&c->timer, on_timer, ms, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct content *c = container_of(timer, struct content, timer);
	bool waits;

	pthread_mutex_lock(&c->lock);
	tasks_continue(c, &c->waiting);
	tasks_continue(c, &c->syncs);
	waits = !list_empty(&c->waiting) || !list_empty(&c->syncs);
	/* Unstored changes can mean that Kubo is down, and then the cache is all there is. */
	if (waits || clock_mono_ms() < c->used_ms + IDLE_MS ||
	    changes_safe_until(&c->overlay) != INT64_MAX)
		set_timer(c, waits ? TICK_MS : IDLE_MS);
	else
		blocks_shrink(c, 0);
	pthread_mutex_unlock(&c->lock);
}

static void on_wake(struct mbox_msg *m)
{
	struct content *c = container_of(m, struct content, wake);

	pthread_mutex_lock(&c->lock);
	c->woken = false;
	blocks_ask(c);
	set_timer(c, TICK_MS);
	if (c->arrived) {
		c->arrived = false;
		tasks_continue(c, &c->waiting);
	}
	pthread_mutex_unlock(&c->lock);
}

void content_wake(struct content *c)
{
	if (!c->woken)
		mbox_post(&c->mbox, &c->wake);
	c->woken = true;
}

static void content_run(void *arg)
{
	struct content *c = arg;

	pthread_setname_np(pthread_self(), "content");
	uv_run(&c->loop, UV_RUN_DEFAULT);
}

static void on_end(struct mbox_msg *m)
{
	struct content *c = container_of(m, struct content, end);

	pthread_mutex_lock(&c->lock);
	c->stopping = true;
	tasks_continue(c, &c->waiting);
	tasks_continue(c, &c->syncs);
	tasks_continue(c, &c->log.tasks);
	tree_close_all(c);
	pthread_mutex_unlock(&c->lock);
	if (c->kubo)
		kubo_close(c->kubo, NULL, NULL);
	uv_close((uv_handle_t *)&c->timer, NULL);
	mbox_close(&c->mbox);
}

/* A large log needs seconds, so the peer starts without it. Tasks follow this message. */
static void on_load(struct mbox_msg *m)
{
	struct content *c = container_of(m, struct content, load);

	content_lock(c, NULL);
	durable_load(c);
	c->log.is_loaded = true;
	pthread_mutex_unlock(&c->lock);
}

static int open_parts(struct content *c, const struct content_options *opt, struct err *e)
{
	const int r = opt->kubo ? kubo_new(&c->loop, opt->kubo, &c->kubo, e) : 0;

	c->used = c->folder && path_has(c->folder, "files");
	c->log.is_loaded = !c->used;
	if (r == 0 && c->used) {
		c->cluster.keep(c->cluster.arg, 0); /* the changes can need any version */
		mbox_post(&c->mbox, &c->load);
	}
	return r;
}

static int init_overlay(struct content *c)
{
	/* The variable is not for users: it lets journeys reach the limit with few files. */
	const char *test_limit = getenv("PINFS_TEST_FILES_MIB");
	const uint64_t test_mib = test_limit ? strtoul(test_limit, NULL, 10) : 0;
	struct overlay_limits limits = overlay_usual_limits;

	if (test_mib > 0)
		limits.memory = test_mib << 20;
	limits.quiet_ms = timer_ms("files_quiet", limits.quiet_ms);
	limits.busy_ms = timer_ms("files_busy", limits.busy_ms);
	durable_init(c);
	c->segments.floor = sync_disk_floor;
	return overlay_init(&c->overlay, &limits, &base_ops, c, &segments_disk, &c->segments,
			    segments_size(&c->segments));
}

static void free_parts(struct content *c)
{
	publish_end(c);
	lookahead_end_all(c);
	early_deinit(c);
	leases_deinit(&c->leases);
	overlay_deinit(&c->overlay);
	segments_close(&c->segments);
	writers_deinit(&c->writers);
	buf_deinit(&c->log.damaged);
	blocks_deinit(c);
	uv_loop_close(&c->loop);
	free(c);
}

bool content_is_used(struct content *c)
{
	return atomic_load(&c->used);
}

int content_new(const struct content_options *opt, struct content **ret, struct err *e)
{
	struct content *c = calloc(1, sizeof(*c));
	int r = c ? uv_loop_init(&c->loop) : -ENOMEM;

	if (r < 0) {
		free(c);
		return err_sys(e, r, "cannot show the content of pins");
	}
	c->store = opt->store;
	c->config = opt->kubo;
	c->folder = opt->data_folder;
	c->cluster = opt->cluster;
	writers_init(&c->writers, c->folder, c->cluster.host);
	c->load.fn = on_load;
	c->wake.fn = on_wake;
	c->end.fn = on_end;
	pthread_mutex_init(&c->lock, NULL);
	list_init(&c->waiting);
	list_init(&c->open);
	blocks_init(&c->blocks);
	list_init(&c->syncs);
	early_init(&c->early);
	leases_init(&c->leases, opt->expire_name);
	uv_cond_init(&c->changed);
	uv_timer_init(&c->loop, &c->timer);
	r = mbox_init(&c->mbox, &c->loop);
	c->mbox.closed = r < 0; /* there is nothing to close */
	if (init_overlay(c) < 0)
		r = -ENOMEM;
	if (r < 0)
		goto fail;
	r = open_parts(c, opt, e);
	if (r < 0)
		goto fail;
	r = uv_thread_create(&c->thread, content_run, c);
	if (r < 0)
		goto fail;
	*ret = c;
	return 0;
fail:
	on_end(&c->end);
	uv_run(&c->loop, UV_RUN_DEFAULT);
	threads_stop(c);
	free_parts(c);
	return err_sys(e, r, "cannot show the content of pins");
}

void content_stop(struct content *c)
{
	if (!c)
		return;
	atomic_store(&c->stopping, true);
	leases_stop(c);
}

void content_free(struct content *c)
{
	if (!c)
		return;
	mbox_post(&c->mbox, &c->end);
	uv_thread_join(&c->thread);
	mbox_drain(&c->mbox);
	if (!threads_stop(c))
		return;
	unstored_end(c);
	free_parts(c);
}
