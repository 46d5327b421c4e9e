#include "store/restore.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/increments_file.h"
#include "store/verify.h"
#include "util/container.h"

#define LOG_AREA "store"
#include "util/log.h"

#define META_TABLE 1    /* The number of the table "meta" in increments. */
#define PAGE_BYTES 4096 /* A changed row dirties about one page. */
/* The file gets room for a new copy of each page, and for this multiple of the increments. */
#define GROWTH_FACTOR 8
#define GROWTH_BYTES_MIN (64u << 20)
/* A program that does not preserve times gives the files of one backup times this far apart. */
#define COPYING_S 60

/* ---- applying increments ---- */

/* store_open would also change the file, and the increments would then no longer fit. */
static int open_env(struct store *store, const char *folder, size_t increments_bytes)
{
	struct stat st;
	int code;

	if (stat(path_in(folder, "data.mdb").s, &st) < 0)
		return -errno;
	code = mdb_env_create(&store->env);
	if (code == 0)
		code = mdb_env_set_maxdbs(store->env, INCREMENT_TABLES);
	if (code == 0)
		code = mdb_env_set_mapsize(store->env, 2 * (size_t)st.st_size + GROWTH_BYTES_MIN +
							   GROWTH_FACTOR * increments_bytes);
	if (code == 0)
		code = mdb_env_open(store->env, folder, MDB_NOLOCK | MDB_NOSYNC, 0600);
	return lmdb_errno(code);
}

static int open_tables(struct store_txn *txn)
{
	struct store *store = txn->store;
	int r = lmdb_errno(mdb_dbi_open(txn->txn, "meta", 0, &store->meta));

	if (r == 0)
		r = lmdb_errno(mdb_dbi_open(txn->txn, "unpins", 0, &store->unpins));
	if (r == 0)
		r = store_info_load(txn);
	if (r < 0)
		return r;
	if (mdb_dbi_open(txn->txn, "unpin_keys", 0, &store->unpin_keys) != 0)
		store->unpin_keys = 0;
	return generation_open(store, txn->txn, txn->info.generation, false, &txn->gen);
}

static int apply_row(const struct store_txn *txn, const struct increment_row *row)
{
	const MDB_dbi table = increments_table(txn, row->table);
	MDB_val key = val_of(row->key, row->key_len), value = val_of(row->value, row->value_len);
	uint64_t aligned;
	unsigned flags;
	int r;

	if (table == 0 || mdb_dbi_flags(txn->txn, table, &flags) != 0 ||
	    row->has_integer_key != ((flags & MDB_INTEGERKEY) != 0))
		return -EBADMSG;
	if (row->has_integer_key) {
		aligned = get_u64(&key);
		key = val_u64(&aligned);
	}
	if (!row->is_deleted)
		return lmdb_errno(mdb_put(txn->txn, table, &key, &value, 0));
	r = lmdb_errno(mdb_del(txn->txn, table, &key, NULL));
	return r == -ENOENT ? 0 : r; /* An earlier increment has added the row. */
}

/* Applies as many rows as fit into one transaction. Returns 1 if rows may remain, 0, or -errno. */
static int apply_some(struct store_txn *txn, struct increments *increments)
{
	struct increment_row row;
	size_t bytes = 0;
	int r = lmdb_errno(mdb_txn_begin(txn->store->env, NULL, 0, &txn->txn));

	if (r < 0)
		return r;
	if (!txn->gen)
		r = open_tables(txn);
	while (r == 0 && bytes < STORE_TXN_BYTES && increments_next(increments, &row)) {
		r = apply_row(txn, &row);
		bytes += PAGE_BYTES + row.value_len;
	}
	if (r < 0) {
		mdb_txn_abort(txn->txn);
		return r;
	}
	r = lmdb_errno(mdb_txn_commit(txn->txn));
	return r < 0 ? r : bytes >= STORE_TXN_BYTES;
}

/* Applies @increments to the data.mdb in @folder, which no other process may have open. */
static int apply_all(const char *folder, struct increments *increments)
{
	struct store store = { .lock = PTHREAD_MUTEX_INITIALIZER };
	struct store_txn txn = { .store = &store, .write = true };
	int r = open_env(&store, folder, increments->bytes);

	if (r == 0) {
		do
			r = apply_some(&txn, increments);
		while (r > 0);
	}
	if (store.env)
		mdb_env_close(store.env);
	return r;
}

/* ---- one file from the copy and its increments ---- */

/* The copy has no file for increments. Later increments under another name mean that the bytes of
 * the copy have changed, or that the backup has missed a file. */
static int warn_of_other_increments(const char *folder)
{
	struct stat copy;
	int r;

	if (stat(path_in(folder, "data.mdb").s, &copy) < 0)
		return -errno;
	r = increments_exist(folder, (int64_t)copy.st_mtime - COPYING_S);
	if (r > 0)
		log_warn("the increments in %s do not belong to the data.mdb there; continuing "
			 "without them, so up to a day of changes can be missing. Compare the pins "
			 "with the latest dump",
			 folder);
	return r < 0 ? r : 0;
}

static int apply_file(const char *from, uint64_t of_copy, const char *to)
{
	struct increments_file file;
	int r = increments_open(from, of_copy, O_RDONLY, &file);

	if (r < 0)
		return r == -ENOENT ? warn_of_other_increments(from) : r;
	r = apply_all(to, &file.increments);
	if (r == 0 && file.size > file.increments.bytes)
		log_warn(
		    "the last %zu of the %zu bytes of %s are incomplete or damaged; continuing "
		    "without them, so up to a day of changes can be missing. Compare the pins "
		    "with the latest dump",
		    file.size - file.increments.bytes, file.size, increments_path(from, of_copy).s);
	increments_close(&file);
	return r;
}

/* Writes and verifies opt->folder/data.mdb, and syncs it unless it is only to be read. After a
 * failure, the caller deletes that file. */
static int assemble(const struct store_options *opt, const char *from, bool with_increments)
{
	static const atomic_bool never = false;
	const int fd = path_open_new(path_in(opt->folder, "data.mdb").s, O_WRONLY, 0600);
	uint64_t of_copy;
	int r;

	if (fd < 0)
		return fd;
	r = increments_sum_copy(from, fd, NULL, &of_copy);
	if (r == 0 && with_increments)
		r = apply_file(from, of_copy, opt->folder);
	if (r == 0 && !opt->read_only && fsync(fd) < 0)
		r = -errno;
	close(fd);
	if (r < 0)
		return r;
	r = store_verify_here(&(struct store_options){ .folder = opt->folder,
						       .map_size = opt->map_size,
						       .max_readers = 1 },
			      &never);
	/* A copy that an earlier release has made can have an unfinished import, and single pins
	 * can be repaired. */
	return r == -EINPROGRESS || r == -EUCLEAN ? 0 : r;
}

static void warn_without_increments(const char *folder, int r, const char *advice)
{
	log_warn("could not apply the increments in %s (%s); continuing with the data.mdb there, "
		 "which can be a day older. %s",
		 folder, r == -EBADMSG ? "the result is damaged" : strerror(-r), advice);
}

int store_increments_advance(const char *folder, struct store_info *info)
{
	static const char key[] = "info";
	struct increments_file file;
	struct increment_row row;
	uint64_t of_copy;
	int r = increments_sum_copy(folder, -1, NULL, &of_copy);

	if (r < 0)
		return r;
	r = increments_open(folder, of_copy, O_RDONLY, &file);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	while (increments_next(&file.increments, &row) && row.table == META_TABLE)
		if (row.key_len == strlen(key) && memcmp(row.key, key, row.key_len) == 0 &&
		    row.value_len == sizeof(*info))
			memcpy(info, row.value, sizeof(*info));
	if (file.increments.n > 0)
		info->changed_ns = file.increments.changed_ns;
	increments_close(&file);
	return 0;
}

/* ---- replacing a damaged store ---- */

/* Renames data.mdb, if it exists, to the first unused name of the form data.mdb.damaged[.N]. */
static int put_aside(const char *folder)
{
	const struct path data = path_in(folder, "data.mdb");
	char name[sizeof(data) + 32];
	unsigned n = 1;

	snprintf(name, sizeof(name), "%s.damaged", data.s);
	while (access(name, F_OK) == 0)
		snprintf(name, sizeof(name), "%s.damaged.%u", data.s, ++n);
	if (errno != ENOENT)
		return -errno;
	return rename(data.s, name) < 0 && errno != ENOENT ? -errno : 0;
}

int store_replace(const struct store_options *opt, const char *from, struct err *e)
{
	const struct path new = path_in(opt->folder, "new"), file = path_in(new.s, "data.mdb");
	const struct store_options assembled = { .folder = new.s, .map_size = opt->map_size };
	int r = put_aside(opt->folder);

	if (r < 0)
		return err_sys(e, r, "could not rename %s/data.mdb", opt->folder);
	if (!from)
		return 0;
	r = path_mkdirs(new.s, 0700, e);
	if (r < 0)
		return r;
	r = assemble(&assembled, from, true);
	if (r == -EBADMSG) {
		warn_without_increments(from, r, "Compare the pins with the latest dump");
		r = assemble(&assembled, from, false);
	}
	if (r == 0 && rename(file.s, path_in(opt->folder, "data.mdb").s) < 0)
		r = -errno;
	unlink(file.s);
	rmdir(new.s);
	if (r == 0)
		r = path_fsync_dir(opt->folder);
	return r < 0 ? err_sys(e, r, "could not restore %s/data.mdb from %s", opt->folder, from)
		     : 0;
}

/* ---- reading a copy ---- */

/* Opens the copy in opt->folder with its increments, as an unnamed file in the folder @place. */
static int open_assembled(const struct store_options *opt, const char *place, struct mbox *loop,
			  struct store **ret)
{
	struct path folder = path_in(place, "pinfs-XXXXXX");
	struct store_options temporary = *opt;
	struct err e = { 0 };
	int r;

	if (!mkdtemp(folder.s))
		return -errno;
	temporary.folder = folder.s;
	r = assemble(&temporary, opt->folder, true);
	if (r == 0)
		r = store_open_as(&temporary, opt->folder, loop, ret, &e);
	unlink(path_in(folder.s, "data.mdb").s);
	rmdir(folder.s);
	return r;
}

int store_open_copy(const struct store_options *opt, struct mbox *loop, struct store **ret,
		    struct err *e)
{
	const char *const places[] = { PATH_TEMPORARY_FOLDERS };
	int r = increments_exist(opt->folder, INT64_MIN);

	assert(opt->read_only);
	if (r == 0 || (r < 0 && !path_error_is_failure(r)))
		return store_open(opt, loop, ret, e);
	for (size_t i = 0; r != 0 && r != -EBADMSG && i < ARRAY_LEN(places); i++)
		if (places[i] && places[i][0])
			r = open_assembled(opt, places[i], loop, ret);
	if (r == 0)
		return 0;
	warn_without_increments(
	    opt->folder, r, "Check the disk, and set TMPDIR to a folder with room for the copy");
	return store_open(opt, loop, ret, e);
}
