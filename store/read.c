/*
 * Read transactions and their cost. LMDB cannot reuse the pages that a commit frees while an
 * earlier reader exists, so the file grows with every change. This module therefore counts the
 * freed pages while there are readers, and compares them with the free disk space.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#include "store/internal.h"

#define COST_MAX (64ull << 20)  /* space that one snapshot may retain, on any disk */
#define COST_SHARE 16           /* it may retain at most this fraction of the free space */
#define URGENT_SHARE 2          /* above this fraction, the disk is considered nearly full */
#define LOOK_BYTES (256u << 10) /* freed bytes between two checks of the disk space */

int store_read(struct store *s, struct store_txn **ret)
{
	struct store_txn *t = calloc(1, sizeof(*t));
	int r;

	if (!t)
		return -ENOMEM;
	t->store = s;
	/* One lock for beginning and counting: a generation is dropped under the same lock, when it
	 * has no readers and, not being current, can get none. */
	pthread_mutex_lock(&s->lock);
	r = lmdb_errno(mdb_txn_begin(s->env, NULL, MDB_RDONLY, &t->txn));
	if (r < 0)
		goto out_abort;
	r = store_info_load(t);
	if (r < 0)
		goto out_abort;
	t->gen = generation_find(s, t->info.generation);
	if (!t->gen) {
		r = -EBADMSG;
		goto out_abort;
	}
	t->gen->readers++;
	t->freed_before = s->freed;
	list_add_tail(&s->reading, &t->reading);
	pthread_mutex_unlock(&s->lock);
	*ret = t;
	return 0;

out_abort:
	pthread_mutex_unlock(&s->lock);
	store_abort(t);
	return r;
}

void store_read_end(struct store_txn *t)
{
	struct store *s = t->store;

	pthread_mutex_lock(&s->lock);
	list_del(&t->reading);
	assert(t->gen->readers > 0);
	t->gen->readers--;
	pthread_mutex_unlock(&s->lock);
	store_abort(t);
}

uint64_t store_commits_since(const struct store_txn *t)
{
	MDB_envinfo info;

	if (mdb_env_info(t->store->env, &info) != 0)
		return 0;
	return info.me_last_txnid - mdb_txn_id(t->txn);
}

const struct store_info *store_info(const struct store_txn *t)
{
	return &t->info;
}

int store_info_read(struct store *s, struct store_info *ret)
{
	struct store_txn *t;
	int r = store_read(s, &t);

	*ret = (struct store_info){ 0 };
	if (r < 0)
		return r;
	*ret = t->info;
	store_read_end(t);
	return 0;
}

static enum store_need need_of(const struct store_txn *t)
{
	const struct store *s = t->store;
	uint64_t cost = s->freed - t->freed_before + (t->gen->retired ? t->gen->bytes : 0);
	uint64_t share = s->free_bytes / COST_SHARE;

	if (cost == 0)
		return STORE_NEED_NONE;
	if (s->full || cost > s->free_bytes / URGENT_SHARE)
		return STORE_NEED_NOW;
	return cost > (share < COST_MAX ? share : COST_MAX) ? STORE_NEED_SOON : STORE_NEED_NONE;
}

enum store_need store_need(const struct store_txn *t)
{
	struct store *s = t->store;
	enum store_need need;

	if (t->write)
		return STORE_NEED_NONE;
	pthread_mutex_lock(&s->lock);
	need = need_of(t);
	pthread_mutex_unlock(&s->lock);
	return need;
}

/* Returns the size of the pages that the last commit freed. LMDB lists them in an internal table,
 * one row per commit, which only read transactions can access. */
static uint64_t freed_last(struct store *s)
{
	MDB_cursor *cur;
	MDB_val key, val;
	MDB_stat st;
	MDB_txn *txn;
	size_t pages = 0, id = 0;

	if (mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn) != 0)
		return 0;
	if (mdb_cursor_open(txn, 0, &cur) == 0) {
		if (mdb_cursor_get(cur, &key, &val, MDB_LAST) == 0 && key.mv_size == sizeof(id) &&
		    val.mv_size >= sizeof(pages)) {
			__builtin_memcpy(&id, key.mv_data, sizeof(id));
			__builtin_memcpy(&pages, val.mv_data, sizeof(pages));
		}
		mdb_cursor_close(cur);
	}
	if (id != mdb_txn_id(txn))
		pages = 0;
	mdb_txn_abort(txn);
	return mdb_env_stat(s->env, &st) == 0 ? (uint64_t)pages * st.ms_psize : 0;
}

/* Measures the free disk space, which counts as unlimited if it cannot be determined. The caller
 * holds store.lock. */
static void free_space(struct store *s)
{
	struct statvfs fs;

	s->looked_at = s->freed;
	s->free_bytes =
	    statvfs(s->folder, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : UINT64_MAX;
}

void reads_check_cost(struct store *s)
{
	bool costly = false;

	pthread_mutex_lock(&s->lock);
	if (!list_empty(&s->reading)) {
		free_space(s);
		costly = need_of(container_of(s->reading.next, struct store_txn, reading)) !=
			 STORE_NEED_NONE;
	}
	pthread_mutex_unlock(&s->lock);
	if (costly && s->costly_msg && !atomic_exchange(&s->told_costly, true))
		mbox_post(s->loop, s->costly_msg);
}

void reads_note_commit(struct store *s, int status)
{
	bool any, full = store_lacks_space(status), look;
	uint64_t freed;

	pthread_mutex_lock(&s->lock);
	any = !list_empty(&s->reading);
	s->full = full;
	pthread_mutex_unlock(&s->lock);
	if (!any)
		return;
	freed = status == 0 ? freed_last(s) : 0;
	pthread_mutex_lock(&s->lock);
	s->freed += freed;
	look = full || s->free_bytes == UINT64_MAX || s->freed - s->looked_at >= LOOK_BYTES;
	pthread_mutex_unlock(&s->lock);
	if (look)
		reads_check_cost(s);
}

void store_keeper_add(struct store *s, struct store_keeper *k)
{
	list_add_tail(&s->keepers, &k->link);
}

void store_keeper_del(struct store_keeper *k)
{
	if (k->link.next)
		list_del(&k->link);
}

void store_release_views(struct store *s)
{
	atomic_store(&s->told_costly, false);
	list_each_entry_safe (struct store_keeper, k, &s->keepers, link)
		k->release(k);
}
