/* Checks periodically whether the disk accepts writes, so that a full or broken disk is noticed
 * before a change fails, and its recovery without a change. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "store/internal.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

#define TRY_MS 10000       /* between two checks */
#define TRY_FAILED_MS 2000 /* between two checks while writes fail */
#define ROOM_PAGES 128     /* more than a change needs */
#define SPARE_PAGES 8      /* for the tables of LMDB itself, and long values */

int64_t disk_wait(const struct store *s)
{
	int64_t left = atomic_load(&s->try_ms) - clock_mono_ms();

	return left > 0 ? left : 0;
}

/* ---- whether data.mdb is still the file that is open ---- */

static size_t last_commit(const struct store *s)
{
	MDB_envinfo info;

	return mdb_env_info(s->env, &info) == 0 ? info.me_last_txnid : 0;
}

void disk_note_commit(struct store *s, int r)
{
	atomic_store(&s->write_status, r);
	if (r < 0)
		atomic_store(&s->try_ms, 0); /* at once, and then more often */
	else
		atomic_store(&s->last_commit, last_commit(s));
}

/* Other errors than a missing file say nothing about the open one. */
static bool is_replaced(const struct store *s)
{
	struct stat open, named;
	int fd;

	if (mdb_env_get_fd(s->env, &fd) != 0 || fstat(fd, &open) < 0)
		return false;
	if (stat(path_in(s->folder, "data.mdb").s, &named) < 0)
		return errno == ENOENT;
	return named.st_ino != open.st_ino || named.st_dev != open.st_dev;
}

int disk_check_file(struct store *s)
{
	/* Read before the file, because other threads can commit in between. */
	const size_t noted = atomic_load(&s->last_commit);
	struct err e = { 0 };
	int now = STORE_OWN;

	if (s->temporary)
		return 0;
	if (is_replaced(s))
		now = STORE_REPLACED;
	else if (last_commit(s) < noted)
		now = STORE_OVERWRITTEN;
	if (atomic_exchange(&s->foreign, now) != now && now != STORE_OWN) {
		store_explain_refusal(s, &e);
		log_err("%s", e.msg);
	}
	return now == STORE_OWN ? 0 : -EIO;
}

bool store_is_replaced(const struct store *s)
{
	return atomic_load(&s->foreign) != STORE_OWN;
}

/* ---- whether it can be written ---- */

/* Commits a transaction that writes one page and changes no data. */
static int commit_nothing(struct store *s)
{
	struct store_txn *t;
	int r = store_write(s, &t);

	return r < 0 ? r : store_write_end(t, meta_put(t, MARK_RUNNING, "\1", 1));
}

/* The number of pages that the change of a pin writes: one per level of each table. */
static int pages_of_change(const struct store_txn *t)
{
	MDB_stat st;
	unsigned n = SPARE_PAGES;

	for (int i = 0; i < TABLE_NR; i++)
		if (mdb_stat(t->txn, t->gen->dbi[i], &st) == 0)
			n += st.ms_depth;
	return (int)n;
}

static bool is_at_limit(const struct store *s)
{
	MDB_envinfo info;

	return mdb_env_info(s->env, &info) == 0 &&
	       info.me_last_pgno + ROOM_PAGES >= info.me_mapsize / s->page_bytes;
}

/* When data.mdb cannot grow, whether it has free pages for a change: fills them in a transaction
 * that is aborted. */
static int check_room(struct store *s)
{
	static const char filler[1 << 14];
	const size_t half = s->page_bytes / 2;
	char name[32];
	struct store_txn *t;
	int r;

	if (!is_at_limit(s))
		return 0;
	r = store_write(s, &t);
	if (r < 0)
		return r;
	for (int i = pages_of_change(t); r == 0 && i > 0; i--) {
		snprintf(name, sizeof(name), "room %d", i);
		r = meta_put(t, name, filler, half < sizeof(filler) ? half : sizeof(filler));
	}
	store_abort(t);
	return r;
}

void disk_try(struct store *s)
{
	int r;

	if (disk_wait(s) > 0)
		return;
	r = disk_check_file(s);
	if (r == 0)
		r = path_try_write(s->folder);
	if (r == 0 && atomic_load(&s->write_status) < 0)
		r = commit_nothing(s);
	atomic_store(&s->write_status, r);
	if (r == 0) {
		r = check_room(s);
		atomic_store(&s->room_status, r == -ENOSPC ? r : 0);
		if (r == -ENOSPC)
			reads_note_commit(s, r);
	}
	atomic_store(&s->try_ms, clock_mono_ms() + (r < 0 ? TRY_FAILED_MS : TRY_MS));
}

int64_t store_progress_ms(const struct store *s)
{
	return atomic_load(&s->progress_ms);
}

void store_note_progress(struct store *s)
{
	atomic_store(&s->progress_ms, clock_mono_ms());
}

int store_writable(const struct store *s)
{
	int r = atomic_load(&s->write_status);

	if (s->read_only)
		return -EROFS;
	if (store_broken(s) || store_is_replaced(s))
		return -EIO;
	r = r < 0 ? r : atomic_load(&s->room_status);
	return r == -ENOSPC && is_at_limit(s) ? -EFBIG : r;
}

int store_explain_refusal(const struct store *s, struct err *e)
{
	int r = store_writable(s);
	const char *way = "see the kernel's log (dmesg) and the disk";

	if (r == -EIO && store_broken(s))
		return err_set(e, r, "%s", store_broken(s));
	if (r == -EIO && atomic_load(&s->foreign) == STORE_REPLACED)
		return err_set(
		    e, r,
		    "another program has replaced or deleted %s/data.mdb: the next "
		    "start would lose changes, so they are refused. Start pinfs again. "
		    "If pins are missing then, copy the latest file in backups/ to batch",
		    s->folder);
	if (r == -EIO && atomic_load(&s->foreign) == STORE_OVERWRITTEN)
		return err_set(e, r,
			       "another program has written an older copy into %s/data.mdb, and "
			       "later changes are lost: start pinfs again. Other peers have them, "
			       "or a later dump",
			       s->folder);
	switch (r) {
	case 0:
		return 0;
	case -EFBIG:
		return err_set(e, r,
			       "data.mdb has reached its maximum size of %zu MiB, and pins cannot "
			       "be changed: " STORE_GROW_HELP,
			       s->map_size >> 20);
	case -ENOSPC:
		way = "free disk space there";
		break;
	case -EDQUOT:
		way = "the disk quota of the peer's user is exhausted: free disk space, or raise "
		      "the quota";
		break;
	case -EROFS:
		way = "the file system is read-only, perhaps after a disk error: see the kernel's "
		      "log (dmesg)";
		break;
	case -EACCES:
	case -EPERM:
		way = "make the peer's user the owner of that folder";
		break;
	}
	return err_set(e, r, "cannot write to %s (%s): pins cannot be changed; %s", s->folder,
		       strerror(-r), way);
}
