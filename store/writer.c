/*
 * The writer's thread: runs queued batches in order, and commits all that are waiting in one
 * transaction with one sync (group commit).
 *
 * A batch that fails is rolled back alone, because batches that share a transaction run in nested
 * ones; a single batch needs none. When the commit fails, all batches of the transaction fail.
 */
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <uv.h>

#include "store/internal.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "store"
#include "util/log.h"

#define WRITER_GROUP_MAX 64 /* batches per transaction */
#define SWEEP_MS 100        /* under load, between two steps of dropping old tables */

int store_write(struct store *s, struct store_txn **ret)
{
	struct store_txn *t;
	int r;

	if (s->read_only)
		return -EROFS;
	r = disk_check_file(s);
	if (r < 0)
		return r;
	t = calloc(1, sizeof(*t));
	if (!t)
		return -ENOMEM;
	t->store = s;
	t->write = true;
	r = lmdb_errno(mdb_txn_begin(s->env, NULL, 0, &t->txn));
	if (r < 0)
		goto out_free;
	r = store_info_load(t);
	if (r < 0)
		goto out_abort;
	pthread_mutex_lock(&s->lock);
	t->gen = generation_find(s, t->info.generation);
	pthread_mutex_unlock(&s->lock);
	r = t->gen ? 0 : -EBADMSG;
	/* So that no change becomes durable without the mark. */
	if (r == 0 && !atomic_load(&s->marked))
		r = meta_put(t, MARK_RUNNING, "\1", 1);
	if (r < 0)
		goto out_abort;
	*ret = t;
	return 0;

out_abort:
	mdb_txn_abort(t->txn);
out_free:
	free(t);
	return r;
}

int store_commit(struct store_txn *t)
{
	int r = t->info_dirty ? meta_put(t, "info", &t->info, sizeof(t->info)) : 0;

	if (r < 0) {
		store_abort(t);
		return r;
	}
	r = txn_commit(t->store, t->txn);
	if (r == 0) {
		atomic_store(&t->store->marked, true);
		names_note(t->store, &t->info);
	}
	free(t);
	return r;
}

void store_abort(struct store_txn *t)
{
	mdb_txn_abort(t->txn);
	free(t);
}

int store_write_end(struct store_txn *t, int r)
{
	if (r == 0)
		return store_commit(t);
	store_abort(t);
	return r;
}

struct store_info *store_info_edit(struct store_txn *t)
{
	t->info_dirty = true;
	return &t->info;
}

void store_touch(struct store_txn *t)
{
	struct store_info *info = store_info_edit(t);
	int64_t now = clock_now_ns(), ahead = info->changed_ns - now;

	info->revision++;
	/* After a clock that was ahead, the next changes must not all be in the same second. */
	info->changed_ns = ahead < 0 || ahead > NS_PER_S ? now : info->changed_ns + 1000;
}

/* ---- the queue ---- */

static void batch_report(struct mbox_msg *m)
{
	struct store_batch *b = container_of(m, struct store_batch, msg);

	b->done(b, b->status);
}

static void batch_end(struct store *s, struct store_batch *b, int status)
{
	b->status = status;
	b->msg.fn = batch_report;
	mbox_post(s->loop, &b->msg);
}

/* Runs one batch in a nested transaction of @t, so that a failure rolls back only this batch. */
static int run_nested(struct store_txn *t, struct store_batch *b)
{
	struct store_txn child = *t;
	int r = lmdb_errno(mdb_txn_begin(t->store->env, t->txn, 0, &child.txn)), c;

	if (r < 0)
		return r;
	r = b->fn(&child, b);
	if (r < 0) {
		mdb_txn_abort(child.txn);
		return r;
	}
	c = lmdb_errno(mdb_txn_commit(child.txn));
	if (c < 0)
		return c;
	t->info = child.info;
	t->info_dirty = child.info_dirty;
	return r;
}

static void end_all(struct store *s, struct store_batch *group, int failure)
{
	struct store_batch *next;

	for (; group; group = next) {
		next = group->next;
		batch_end(s, group, failure < 0 && group->status >= 0 ? failure : group->status);
	}
}

static void run_group(struct store *s, struct store_batch *group)
{
	bool alone = group->next == NULL, any = false, full = false;
	struct store_txn *t;
	int r = store_write(s, &t);

	if (r < 0) {
		if (!store_broken(s) && r != -EROFS && !store_is_replaced(s))
			log_err("could not start a transaction: %s", strerror(-r));
		for (struct store_batch *b = group; b; b = b->next)
			b->status = r;
		end_all(s, group, 0);
		return;
	}
	for (struct store_batch *b = group; b; b = b->next) {
		b->status = alone ? b->fn(t, b) : run_nested(t, b);
		any |= b->status >= 0;
		full |= store_lacks_space(b->status);
	}
	if (any) {
		r = store_commit(t);
		if (r < 0 && !store_broken(s))
			log_err("could not commit a transaction: %s", strerror(-r));
	} else {
		store_abort(t);
	}
	if (full)
		reads_check_cost(s);
	end_all(s, group, r);
}

/* Takes either one job, or all batches before the next job. */
static struct store_batch *queue_take(struct store *s)
{
	struct store_batch *first = s->queue, *last = first;

	for (unsigned n = 1; !first->job && last->next && !last->next->job && n < WRITER_GROUP_MAX;
	     n++)
		last = last->next;
	s->queue = last->next;
	if (!s->queue)
		s->queue_tail = &s->queue;
	last->next = NULL;
	return first;
}

/* Background work for an idle writer. True: there is more to do. */
static bool idle_work(struct store *s, bool quiet)
{
	if (store_broken(s) || s->read_only)
		return false;
	if (s->unsettled)
		bulk_settle(s);
	if (generation_sweep(s) || staged_sweep(s))
		return true;
	disk_try(s); /* more important than the names */
	return quiet && names_step(s);
}

/* Waits for work. True: there is background work. *ret_quiet: the writer has been idle long enough
 * to index the remaining names. */
static bool wait_for_work(struct store *s, bool *ret_quiet)
{
	int64_t names = names_wait(s), ms = disk_wait(s);
	struct timespec until;

	if (s->read_only || store_broken(s)) {
		pthread_cond_wait(&s->queue_ready, &s->queue_lock);
		return false;
	}
	if (names >= 0 && names < ms)
		ms = names;
	*ret_quiet = ms == names;
	ms += clock_mono_ms();
	until = (struct timespec){ .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * NS_PER_MS };
	if (pthread_cond_timedwait(&s->queue_ready, &s->queue_lock, &until) == ETIMEDOUT)
		return true;
	*ret_quiet = false;
	return false;
}

static void writer_run(struct store *s, struct store_batch *group)
{
	if (!group->job)
		run_group(s, group);
	else if (group->done)
		batch_end(s, group, group->fn(NULL, group));
	else
		group->fn(NULL, group); /* store_run's caller may free @group at once */
	if (store_broken(s) || s->read_only)
		return;
	if (names_are_due(s))
		names_step(s);
	/* Under constant load the writer is never idle, and old tables would stay. */
	if (clock_mono_ms() - s->swept_ms > SWEEP_MS) {
		if (!generation_sweep(s))
			staged_sweep(s);
		s->swept_ms = clock_mono_ms();
	}
}

static void *writer_main(void *arg)
{
	struct store *s = arg;
	bool tidying = true, quiet = false;

	for (;;) {
		struct store_batch *group = NULL;
		bool stop;

		pthread_mutex_lock(&s->queue_lock);
		while (!s->queue && !s->stopping && !tidying)
			tidying = wait_for_work(s, &quiet);
		if (s->queue)
			group = queue_take(s);
		stop = !group && s->stopping;
		pthread_mutex_unlock(&s->queue_lock);
		if (stop)
			return NULL;
		if (!group) {
			tidying = idle_work(s, quiet);
			continue;
		}
		quiet = false;
		writer_run(s, group);
		tidying = true;
	}
}

static void writer_submit(struct store *s, struct store_batch *b, bool job)
{
	b->next = NULL;
	b->job = job;
	pthread_mutex_lock(&s->queue_lock);
	*s->queue_tail = b;
	s->queue_tail = &b->next;
	pthread_cond_signal(&s->queue_ready);
	pthread_mutex_unlock(&s->queue_lock);
}

void store_submit(struct store *s, struct store_batch *b)
{
	writer_submit(s, b, false);
}

void store_submit_job(struct store *s, struct store_batch *b)
{
	writer_submit(s, b, true);
}

/* ---- calls to the writer ---- */

struct writer_call {
	struct store_batch batch;
	int (*fn)(void *arg);
	void *arg;
	uv_sem_t ended;
	int status;
};

static int run_call(struct store_txn *none, struct store_batch *b)
{
	struct writer_call *w = container_of(b, struct writer_call, batch);

	w->status = w->fn(w->arg);
	uv_sem_post(&w->ended);
	return 0;
}

int store_run(struct store *s, int (*fn)(void *arg), void *arg)
{
	struct writer_call w = { .batch = { .fn = run_call }, .fn = fn, .arg = arg };

	uv_sem_init(&w.ended, 0);
	store_submit_job(s, &w.batch);
	uv_sem_wait(&w.ended);
	uv_sem_destroy(&w.ended);
	return w.status;
}

/* ---- start and end ---- */

int writer_start(struct store *s)
{
	int r = pthread_create(&s->thread, NULL, writer_main, s);

	if (r != 0)
		return -r;
	pthread_setname_np(s->thread, "writer");
	s->started = true;
	return 0;
}

void writer_stop(struct store *s)
{
	pthread_mutex_lock(&s->queue_lock);
	s->stopping = true;
	pthread_cond_signal(&s->queue_ready);
	pthread_mutex_unlock(&s->queue_lock);
	pthread_join(s->thread, NULL);
}
