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

int store_write(struct store *store, struct store_txn **ret)
{
	struct store_txn *txn;
	int r;

	if (store->read_only)
		return -EROFS;
	r = disk_check_file(store);
	if (r < 0)
		return r;
	txn = calloc(1, sizeof(*txn));
	if (!txn)
		return -ENOMEM;
	txn->store = store;
	txn->write = true;
	r = lmdb_errno(mdb_txn_begin(store->env, NULL, 0, &txn->txn));
	if (r < 0)
		goto out_free;
	store->sums_memo.gen = NULL;
	r = store_info_load(txn);
	if (r < 0)
		goto out_abort;
	pthread_mutex_lock(&store->lock);
	txn->gen = generation_find(store, txn->info.generation);
	pthread_mutex_unlock(&store->lock);
	r = txn->gen ? 0 : -EBADMSG;
	/* So that no change becomes durable without the mark. */
	if (r == 0 && !atomic_load(&store->marked))
		r = meta_put(txn, META_RUNNING, "\1", 1);
	if (r == 0)
		r = checks_save_limits(txn);
	if (r < 0)
		goto out_abort;
	*ret = txn;
	return 0;

out_abort:
	mdb_txn_abort(txn->txn);
out_free:
	free(txn);
	return r;
}

int store_commit(struct store_txn *txn)
{
	int r = txn->info_dirty ? meta_put(txn, "info", &txn->info, sizeof(txn->info)) : 0;

	if (r < 0) {
		store_abort(txn);
		return r;
	}
	r = txn_commit(txn->store, txn->txn);
	if (r == 0) {
		atomic_store(&txn->store->marked, true);
		names_note(txn->store, &txn->info);
	}
	free(txn);
	return r;
}

void store_abort(struct store_txn *txn)
{
	mdb_txn_abort(txn->txn);
	free(txn);
}

int store_write_end(struct store_txn *txn, int r)
{
	if (r == 0)
		return store_commit(txn);
	store_abort(txn);
	return r;
}

struct store_info *store_info_edit(struct store_txn *txn)
{
	txn->info_dirty = true;
	return &txn->info;
}

void store_touch(struct store_txn *txn)
{
	struct store_info *info = store_info_edit(txn);
	int64_t now = clock_now_ns(), ahead = info->changed_ns - now;

	info->revision++;
	/* After a clock that was ahead, the next changes must not all be in the same second. */
	info->changed_ns = ahead < 0 || ahead > NS_PER_S ? now : info->changed_ns + 1000;
}

/* ---- the queue ---- */

static void batch_report(struct mbox_msg *msg)
{
	struct store_batch *batch = container_of(msg, struct store_batch, msg);

	batch->done(batch, batch->status);
}

static void batch_end(struct store *store, struct store_batch *batch, int status)
{
	batch->status = status;
	batch->msg.fn = batch_report;
	mbox_post(store->loop, &batch->msg);
}

/* Runs one batch in a nested transaction of @txn, so that a failure rolls back only this batch. */
static int run_nested(struct store_txn *txn, struct store_batch *batch)
{
	struct store_txn child = *txn;
	int r = lmdb_errno(mdb_txn_begin(txn->store->env, txn->txn, 0, &child.txn)), commit_result;

	if (r < 0)
		return r;
	txn->store->sums_memo.gen = NULL;
	r = batch->fn(&child, batch);
	if (r < 0) {
		mdb_txn_abort(child.txn);
		return r;
	}
	commit_result = lmdb_errno(mdb_txn_commit(child.txn));
	if (commit_result < 0)
		return commit_result;
	txn->info = child.info;
	txn->info_dirty = child.info_dirty;
	return r;
}

static void end_all(struct store *store, struct store_batch *group, int failure)
{
	struct store_batch *next;

	for (; group; group = next) {
		next = group->next;
		batch_end(store, group,
			  failure < 0 && group->status >= 0 ? failure : group->status);
	}
}

static void run_group(struct store *store, struct store_batch *group)
{
	bool alone = group->next == NULL, any = false, full = false;
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0) {
		if (!store_broken(store) && r != -EROFS && !store_is_replaced(store))
			log_err("could not start a transaction: %s", strerror(-r));
		for (struct store_batch *batch = group; batch; batch = batch->next)
			batch->status = r;
		end_all(store, group, 0);
		return;
	}
	for (struct store_batch *batch = group; batch; batch = batch->next) {
		batch->status = alone ? batch->fn(txn, batch) : run_nested(txn, batch);
		any |= batch->status >= 0;
		full |= store_lacks_space(batch->status);
	}
	if (any) {
		r = store_commit(txn);
		if (r < 0 && !store_broken(store))
			log_err("could not commit a transaction: %s", strerror(-r));
	} else {
		store_abort(txn);
	}
	if (full)
		reads_check_cost(store);
	end_all(store, group, r);
}

/* Takes either one job, or all batches before the next job. */
static struct store_batch *queue_take(struct store *store)
{
	struct store_batch *first = store->queue, *last = first;

	for (unsigned n = 1; !first->job && last->next && !last->next->job && n < WRITER_GROUP_MAX;
	     n++)
		last = last->next;
	store->queue = last->next;
	if (!store->queue)
		store->queue_tail = &store->queue;
	last->next = NULL;
	return first;
}

/* Background work for an idle writer. True: there is more to do. */
static bool idle_work(struct store *store, bool quiet)
{
	if (store_broken(store) || store->read_only)
		return false;
	if (store->unsettled)
		bulk_settle(store);
	if (generation_sweep(store) || staged_sweep(store))
		return true;
	disk_try(store); /* more important than the names */
	running_time_step(store);
	pinset_check_step(store);
	return quiet && names_step(store);
}

/* Waits for work. True: there is background work. *ret_quiet: the writer has been idle long enough
 * to index the remaining names. */
static bool wait_for_work(struct store *store, bool *ret_quiet)
{
	int64_t names = names_wait(store), ms = disk_wait(store);
	const int64_t check_ms = pinset_check_wait(store);
	struct timespec until;

	if (store->read_only || store_broken(store)) {
		pthread_cond_wait(&store->queue_ready, &store->queue_lock);
		return false;
	}
	if (names >= 0 && names < ms)
		ms = names;
	if (check_ms >= 0 && check_ms < ms)
		ms = check_ms;
	*ret_quiet = ms == names;
	ms += clock_mono_ms();
	until = (struct timespec){ .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * NS_PER_MS };
	if (pthread_cond_timedwait(&store->queue_ready, &store->queue_lock, &until) == ETIMEDOUT)
		return true;
	*ret_quiet = false;
	return false;
}

static void writer_run(struct store *store, struct store_batch *group)
{
	if (!group->job)
		run_group(store, group);
	else if (group->done)
		batch_end(store, group, group->fn(NULL, group));
	else
		group->fn(NULL, group); /* store_run's caller may free @group at once */
	if (store_broken(store) || store->read_only)
		return;
	if (names_are_due(store))
		names_step(store);
	/* Under constant load the writer is never idle, and old tables would stay. */
	if (clock_mono_ms() - store->swept_ms > SWEEP_MS) {
		if (!generation_sweep(store))
			staged_sweep(store);
		pinset_check_step(store);
		store->swept_ms = clock_mono_ms();
	}
}

static void *writer_main(void *arg)
{
	struct store *store = arg;
	bool tidying = true, quiet = false;

	for (;;) {
		struct store_batch *group = NULL;
		bool stop;

		pthread_mutex_lock(&store->queue_lock);
		while (!store->queue && !store->stopping && !tidying)
			tidying = wait_for_work(store, &quiet);
		if (store->queue)
			group = queue_take(store);
		stop = !group && store->stopping;
		pthread_mutex_unlock(&store->queue_lock);
		if (stop) {
			/* Damage that has made a start fail must not do so again. */
			if (store->check.is_damaged && store->check.failure == 0)
				pinset_check_step(store);
			return NULL;
		}
		if (!group) {
			tidying = idle_work(store, quiet);
			continue;
		}
		quiet = false;
		writer_run(store, group);
		tidying = true;
	}
}

static void writer_submit(struct store *store, struct store_batch *batch, bool job)
{
	batch->next = NULL;
	batch->job = job;
	pthread_mutex_lock(&store->queue_lock);
	*store->queue_tail = batch;
	store->queue_tail = &batch->next;
	pthread_cond_signal(&store->queue_ready);
	pthread_mutex_unlock(&store->queue_lock);
}

void writer_wake(struct store *store)
{
	pthread_mutex_lock(&store->queue_lock);
	pthread_cond_signal(&store->queue_ready);
	pthread_mutex_unlock(&store->queue_lock);
}

void store_submit(struct store *store, struct store_batch *batch)
{
	writer_submit(store, batch, false);
}

void store_submit_job(struct store *store, struct store_batch *batch)
{
	writer_submit(store, batch, true);
}

/* ---- calls to the writer ---- */

struct writer_call {
	struct store_batch batch;
	int (*fn)(void *arg);
	void *arg;
	uv_sem_t ended;
	int status;
};

static int run_call(struct store_txn *none, struct store_batch *batch)
{
	struct writer_call *w = container_of(batch, struct writer_call, batch);

	w->status = w->fn(w->arg);
	uv_sem_post(&w->ended);
	return 0;
}

int store_run(struct store *store, int (*fn)(void *arg), void *arg)
{
	struct writer_call w = { .batch = { .fn = run_call }, .fn = fn, .arg = arg };

	uv_sem_init(&w.ended, 0);
	store_submit_job(store, &w.batch);
	uv_sem_wait(&w.ended);
	uv_sem_destroy(&w.ended);
	return w.status;
}

/* ---- start and end ---- */

int writer_start(struct store *store)
{
	int r = pthread_create(&store->thread, NULL, writer_main, store);

	if (r != 0)
		return -r;
	pthread_setname_np(store->thread, "writer");
	store->started = true;
	return 0;
}

void writer_stop(struct store *store)
{
	pthread_mutex_lock(&store->queue_lock);
	store->stopping = true;
	pthread_cond_signal(&store->queue_ready);
	pthread_mutex_unlock(&store->queue_lock);
	pthread_join(store->thread, NULL);
}
