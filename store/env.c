/* Opens and closes the LMDB environment, and checks the version of its data. */
#include "store/store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "store/internal.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

int store_info_load(struct store_txn *t)
{
	MDB_val val;
	int r = meta_get(t, "info", &val);

	if (r < 0)
		return r;
	if (val.mv_size != sizeof(t->info))
		return -EBADMSG;
	memcpy(&t->info, val.mv_data, sizeof(t->info));
	return 0;
}

/* ---- opening ---- */

static int create_schema(struct store_txn *t)
{
	uint64_t schema = STORE_SCHEMA;
	int r;

	t->info = (struct store_info){
		.next_serial = 1, .next_block = 1, .generation = 1, .changed_ns = clock_now_ns()
	};
	r = meta_put(t, "schema", &schema, sizeof(schema));
	if (r == 0)
		r = meta_put(t, "info", &t->info, sizeof(t->info));
	return r;
}

static int check_schema(struct store_txn *t, struct err *e)
{
	MDB_val val;
	int r = meta_get(t, "schema", &val);

	if (r == -ENOENT && t->write) {
		r = create_schema(t);
		return r < 0 ? store_explain(t->store, r, "creating", e) : 0;
	}
	if (r < 0)
		return store_explain(t->store, r, "reading", e);
	if (get_u64(&val) != STORE_SCHEMA)
		return err_set(
		    e, -ENOTSUP,
		    "the data has schema version %llu, but this program supports only version %d",
		    (unsigned long long)get_u64(&val), STORE_SCHEMA);
	r = store_info_load(t);
	return r < 0 ? store_explain(t->store, r, "reading", e) : 0;
}

/* Opens the table of staged parts. Only a raft peer creates it, so that other peers can start on a
 * full disk. */
static int open_staged(struct store *s, MDB_txn *txn)
{
	int r =
	    lmdb_errno(mdb_dbi_open(txn, "staged", s->log_in_front ? MDB_CREATE : 0, &s->staged));

	if (r == -ENOENT)
		s->staged = 0;
	atomic_store(&s->unswept, s->staged != 0);
	return r == -ENOENT ? 0 : r;
}

/* A read-only store creates and drops nothing. */
static int open_tables(struct store *store, struct err *e)
{
	const bool write = !store->read_only;
	const unsigned create = write ? MDB_CREATE : 0;
	struct store_txn t = { .store = store, .write = write };
	MDB_dbi main_dbi;
	MDB_val val;
	int r = lmdb_errno(mdb_txn_begin(store->env, NULL, write ? 0 : MDB_RDONLY, &t.txn));

	if (r < 0)
		return store_explain(store, r, "opening", e);
	r = lmdb_errno(mdb_dbi_open(t.txn, "meta", create, &store->meta));
	if (r == 0)
		r = lmdb_errno(
		    mdb_dbi_open(t.txn, "unpins", create | MDB_INTEGERKEY, &store->unpins));
	if (r == -ENOENT) {
		err_set(e, r, "%s/data.mdb contains no pinset", store->folder);
		goto out_abort;
	}
	if (r < 0)
		goto out_explain;
	if (write) {
		r = open_staged(store, t.txn);
		if (r < 0)
			goto out_explain;
	}
	if (mdb_dbi_open(t.txn, "unpin_keys", 0, &store->unpin_keys) != 0)
		store->unpin_keys = 0; /* created by unpins_index */
	r = check_schema(&t, e);
	if (r < 0)
		goto out_abort;
	r = generation_open(store, t.txn, t.info.generation, write, &t.gen);
	if (r < 0)
		goto out_explain;
	if (write) {
		store->killed = meta_get(&t, MARK_RUNNING, &val) == 0;
		atomic_store(&store->marked, store->killed);
		r = lmdb_errno(mdb_dbi_open(t.txn, NULL, 0, &main_dbi));
		if (r < 0)
			goto out_explain;
		r = generation_adopt(store, t.txn, main_dbi, t.info.generation);
		if (r < 0)
			goto out_explain;
	}
	names_note(store, &t.info);
	/* Even a read transaction is committed, to keep the handles of the tables open. */
	r = write ? txn_commit(store, t.txn) : lmdb_errno(mdb_txn_commit(t.txn));
	return r < 0 ? store_explain(store, r, "opening", e) : 0;

out_explain:
	store_explain(store, r, "opening", e);
out_abort:
	mdb_txn_abort(t.txn);
	return r;
}

void sync_at_once(struct store *s, bool yes)
{
	mdb_env_set_flags(s->env, MDB_NOMETASYNC, !yes && s->log_in_front);
}

static int mark_running(struct store *s)
{
	struct store_txn *t;
	int r;

	if (atomic_load(&s->marked))
		return 0;
	r = store_write(s, &t);
	return r < 0 ? r : store_commit(t);
}

int store_id(struct store *s, uint8_t ret[STORE_ID_BYTES])
{
	struct store_txn *t;
	MDB_val val;
	int r = store_read(s, &t);

	if (r < 0)
		return r;
	r = meta_get(t, "id", &val);
	if (r == 0 && val.mv_size != STORE_ID_BYTES)
		r = -EBADMSG;
	if (r == 0)
		memcpy(ret, val.mv_data, STORE_ID_BYTES);
	store_read_end(t);
	return r;
}

static int make_id(struct store *s)
{
	uint8_t id[STORE_ID_BYTES];
	struct store_txn *t;
	int r = store_id(s, id);

	if (r != -ENOENT)
		return r;
	if (getrandom(id, sizeof(id), 0) != sizeof(id))
		return -EIO;
	r = store_write(s, &t);
	return r < 0 ? r : store_write_end(t, meta_put(t, "id", id, sizeof(id)));
}

/* Writes the mark of a running process. When the disk is full, this is postponed so that the data
 * can still be read: the first change writes the mark in its own transaction. */
static int write_at_start(struct store *s, struct err *e)
{
	int r = make_id(s);

	if (r == 0)
		r = mark_running(s);
	if (r == 0)
		unpins_index(s);
	if (r == 0)
		r = bulk_settle(s);
	if (store_broken(s))
		return err_set(e, -EIO, "%s", store_broken(s));
	if (r < 0 && !store_lacks_space(r))
		return store_explain(s, r, "writing", e);
	if (r < 0)
		log_warn("no disk space for changes to %s/data.mdb; changes will fail until there "
			 "is some",
			 s->folder);
	return 0;
}

static void delete_files(const struct store *s)
{
	unlink(path_in(s->folder, "data.mdb").s);
	unlink(path_in(s->folder, "lock.mdb").s);
}

/* Opens data.mdb and its tables, and prepares them for changes unless the store is read-only. */
static int open_data(struct store *store, const struct store_options *opt, struct err *e)
{
	struct store_info info;
	int r = store->read_only ? 0 : path_mkdirs(opt->folder, 0700, e);

	if (r == 0)
		r = env_open(store, opt, e);
	if (store->temporary)
		delete_files(store);
	if (r < 0)
		return r;
	r = open_tables(store, e);
	if (r < 0)
		return r;
	if (!store->read_only) {
		r = write_at_start(store, e);
		if (r < 0)
			return r;
	}
	if (store_info_read(store, &info) == 0)
		store->changed.forgotten = info.next_serial - 1;
	return 0;
}

int store_open(const struct store_options *opt, struct mbox *loop, struct store **ret,
	       struct err *e)
{
	struct store *s = calloc(1, sizeof(*s));
	pthread_condattr_t attr;
	int r;

	if (!s)
		return err_sys(e, -ENOMEM, "opening the data file");
	s->loop = loop;
	s->log_in_front = opt->log_in_front;
	s->read_only = opt->read_only;
	s->temporary = opt->temporary;
	s->queue_tail = &s->queue;
	atomic_store(&s->unsettled, true);
	pthread_mutex_init(&s->lock, NULL);
	pthread_mutex_init(&s->queue_lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&s->queue_ready, &attr);
	pthread_condattr_destroy(&attr);
	list_init(&s->reading);
	list_init(&s->keepers);
	s->free_bytes = UINT64_MAX;
	s->copy_fd = -1;
	s->folder = strdup(opt->folder);
	changed_init(&s->changed, s->folder);
	r = s->folder ? open_data(s, opt, e) : err_sys(e, -ENOMEM, "opening the data file");
	s->broken_msg = opt->broken;
	s->costly_msg = opt->costly;
	if (r == 0 && (r = writer_start(s)) < 0)
		err_sys(e, r, "starting the thread that writes");
	if (r < 0) {
		store_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

static int forget_running(struct store *s)
{
	struct store_txn t = { .store = s, .write = true };
	MDB_val key = val_of(MARK_RUNNING, strlen(MARK_RUNNING));
	int r = lmdb_errno(mdb_txn_begin(s->env, NULL, 0, &t.txn));

	if (r < 0)
		return r;
	sync_at_once(s, true);
	mdb_del(t.txn, s->meta, &key, NULL);
	return txn_commit(s, t.txn);
}

void store_close(struct store *s)
{
	if (!s)
		return;
	if (s->started)
		writer_stop(s);
	if (s->started || (s->marked && !s->killed)) { /* this process has set the mark */
		if (!s->read_only && disk_check_file(s) == 0 && forget_running(s) < 0)
			log_warn("could not record the clean shutdown; the next start will report "
				 "an unclean one");
	}
	if (s->env)
		mdb_env_close(s->env);
	names_forget(&s->names);
	changed_deinit(&s->changed);
	pthread_cond_destroy(&s->queue_ready);
	pthread_mutex_destroy(&s->queue_lock);
	pthread_mutex_destroy(&s->lock);
	free(s->folder);
	free(s);
}

bool store_was_killed(const struct store *s)
{
	return s->killed;
}

const char *store_folder(const struct store *s)
{
	return s->folder;
}

uint64_t store_limit(const struct store *s)
{
	return s->map_size;
}

int store_space(struct store *s, uint64_t *ret_free, uint64_t *ret_used)
{
	struct statvfs fs;
	struct stat st;
	int fd;

	if (statvfs(s->folder, &fs) < 0 || mdb_env_get_fd(s->env, &fd) != 0 || fstat(fd, &st) < 0)
		return -errno;
	*ret_free = (uint64_t)fs.f_bavail * fs.f_frsize;
	*ret_used = (uint64_t)st.st_blocks * 512;
	return 0;
}
