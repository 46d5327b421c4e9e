#include "store/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "store/bulk.h"
#include "store/increments_append.h"
#include "store/increments_file.h"
#include "store/internal.h"
#include "store/verify.h"
#include "util/path.h"

/* Copies the store without its free pages if possible. A store of an earlier release can have pages
 * that are neither used nor free, which LMDB refuses to omit. */
static int copy_pages(struct store *store, int to)
{
	int r = lmdb_errno(mdb_env_copyfd2(store->env, to, MDB_CP_COMPACT));

	if (r != -EBADMSG)
		return r;
	return ftruncate(to, 0) < 0 || lseek(to, 0, SEEK_SET) < 0
		   ? -errno
		   : lmdb_errno(mdb_env_copyfd2(store->env, to, 0));
}

/* Publishes the file being written, so that store_stop_copy can interrupt the copy. */
static void set_file(struct store *store, int fd)
{
	pthread_mutex_lock(&store->lock);
	store->copy_fd = fd;
	pthread_mutex_unlock(&store->lock);
}

/* Writes the copy with O_DSYNC, so that concurrent commits do not wait for a large flush. */
static int copy_file(struct store *store, const char *file)
{
	int fd = path_open_new(file, O_WRONLY | O_DSYNC, 0600), r;
	struct store_info info;

	if (fd < 0)
		return fd;
	set_file(store, fd);
	r = atomic_load(&store->no_copies) ? -ECANCELED : store_info_read(store, &info);
	if (r == 0)
		r = copy_pages(store, fd);
	set_file(store, -1);
	if (r == 0)
		path_set_mtime(fd, info.changed_ns); /* not all file systems support this */
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

static int check_space(struct store *store, const char *folder)
{
	uint64_t left, size;
	struct statvfs fs;
	int r = store_space(store, &left, &size);

	if (r == 0 && statvfs(folder, &fs) == 0 && fs.f_bavail * fs.f_frsize < 2 * size)
		r = -ENOSPC;
	return r;
}

int store_info_read_settled(struct store *store, struct store_info *ret)
{
	struct bulk_progress progress;
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r < 0)
		return r;
	if (bulk_progress_get(txn, &progress) == 0)
		r = -EINPROGRESS;
	else
		*ret = txn->info;
	store_read_end(txn);
	return r;
}

/* Returns true if the store is writable and has an unfinished import or large batch. */
static bool is_changing(struct store *store)
{
	struct store_info info;

	return !store->read_only && store_info_read_settled(store, &info) == -EINPROGRESS;
}

/* Describes the result @r of a copy in @e, and returns the error for the caller. */
static int explain(struct store *store, const char *folder, int r, struct err *e)
{
	if (r < 0 && atomic_load(&store->no_copies))
		return err_set(e, -ECANCELED, "the copy of the store was cancelled");
	if (r == -EBADMSG)
		return store_explain(store, r, "copying", e);
	if (r == -EUCLEAN)
		return err_set(
		    e, pinset_check_note_damage(store),
		    "%s stays as it is until the damaged pins in %s/data.mdb are repaired", folder,
		    store->folder);
	if (r == -EINPROGRESS)
		return err_set(e, r,
			       "%s/data.mdb stays as it is until an import or a large batch is "
			       "complete",
			       folder);
	return r < 0 ? err_sys(e, r, "could not write %s/data.mdb", folder) : 0;
}

int store_copy(struct store *store, const char *folder, struct err *e)
{
	const struct path new = path_in(folder, "new"), file = path_in(new.s, "data.mdb");
	const struct store_options copy = { .folder = new.s,
					    .map_size = store->map_size,
					    .max_readers = 1 };
	int r = is_changing(store) ? -EINPROGRESS : path_mkdirs(new.s, 0700, e);

	if (r < 0)
		goto out_remove;
	r = check_space(store, new.s);
	if (r < 0)
		goto out_remove;
	r = copy_file(store, file.s);
	if (r < 0)
		goto out_remove;
	r = store_verify_here(&copy, &store->no_copies);
	if ((r == -EINPROGRESS || r == -EUCLEAN) && store->read_only)
		r = 0;
	if (r < 0)
		goto out_remove;
	if (rename(file.s, path_in(folder, "data.mdb").s) < 0) {
		r = -errno;
		goto out_remove;
	}
	r = path_fsync_dir(folder);

out_remove:
	unlink(file.s);
	rmdir(new.s);
	return explain(store, folder, r, e);
}

/* Replaces the copy in @folder, whose checksum is @of_previous. */
static int renew(struct store *store, const char *folder, uint64_t of_previous, struct err *e)
{
	uint64_t of_copy;
	int r = store_copy(store, folder, e);

	if (r < 0)
		return r;
	r = increments_sum_copy(folder, -1, &store->no_copies, &of_copy);
	if (r == 0)
		r = increments_begin(folder, of_copy, of_previous);
	return explain(store, folder, r, e);
}

static bool lacks_room(int r)
{
	return r == -ENOSPC || r == -EDQUOT;
}

/* Frees what the copy @of_copy does not need, and then writes a new copy or else an increment. */
static int update_on_full_disk(struct store *store, const char *folder, uint64_t of_copy,
			       struct err *e)
{
	int r = increments_remove_others(folder, of_copy);

	if (r < 0)
		return explain(store, folder, r, e);
	r = renew(store, folder, of_copy, e);
	/* Increments do not cover the tables of raft mode. */
	if (!lacks_room(r) || store->external_wal)
		return r;
	/* The renewal may have failed after it had replaced the copy. */
	if (increments_sum_copy(folder, -1, &store->no_copies, &of_copy) < 0)
		return r;
	return increments_append(store, folder, of_copy) == 0 ? 0 : r;
}

int store_copy_update(struct store *store, const char *folder, bool replaces, struct err *e)
{
	uint64_t of_copy = 0;
	bool has_copy;
	int r;

	if (is_changing(store))
		return explain(store, folder, -EINPROGRESS, e);
	if (store->check.failure < 0)
		return explain(store, folder, -EUCLEAN, e);
	has_copy = increments_sum_copy(folder, -1, &store->no_copies, &of_copy) == 0;
	if (has_copy && !replaces) {
		r = increments_append(store, folder, of_copy);
		if (r == 0 || r == -EINPROGRESS || r == -EUCLEAN)
			return explain(store, folder, r, e);
	}
	/* A new copy repairs whatever has prevented the increment, or fails with the reason. */
	r = renew(store, folder, of_copy, e);
	return has_copy && lacks_room(r) ? update_on_full_disk(store, folder, of_copy, e) : r;
}

/* LMDB cannot cancel a copy, so this makes its writes fail by substituting a read-only
 * descriptor. */
void store_stop_copy(struct store *store)
{
	int closed = open("/dev/null", O_RDONLY | O_CLOEXEC);

	atomic_store(&store->no_copies, true);
	pthread_mutex_lock(&store->lock);
	if (closed >= 0 && store->copy_fd >= 0)
		dup3(closed, store->copy_fd, O_CLOEXEC);
	pthread_mutex_unlock(&store->lock);
	if (closed >= 0)
		close(closed);
}
