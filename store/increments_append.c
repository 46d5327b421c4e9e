#include "store/increments_append.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "store/bulk.h"
#include "store/increments_file.h"
#include "store/verify.h"

#define WRITE_BYTES (1u << 20)
#define ROWS_PER_CHECK 4096 /* Rows between two checks whether the work must end. */

/* ---- all rows of a snapshot, in the order of an increment ---- */

struct walk {
	const struct store_txn *txn;
	MDB_cursor *cursor; /* It is NULL between two tables. */
	struct increment_row row;
	bool has_row; /* It is false at the end. */
};

static void close_table(struct walk *walk)
{
	if (walk->cursor)
		mdb_cursor_close(walk->cursor);
	walk->cursor = NULL;
}

/* Moves to the next table. Leaves walk->cursor NULL if the store lacks that table. */
static int open_next_table(struct walk *walk)
{
	const MDB_dbi table = increments_table(walk->txn, ++walk->row.table);
	unsigned flags;
	int r;

	if (table == 0)
		return 0;
	r = lmdb_errno(mdb_dbi_flags(walk->txn->txn, table, &flags));
	if (r < 0)
		return r;
	walk->row.has_integer_key = flags & MDB_INTEGERKEY;
	return lmdb_errno(mdb_cursor_open(walk->txn->txn, table, &walk->cursor));
}

static int walk_next(struct walk *walk)
{
	MDB_val key, value;
	int r;

	walk->has_row = false;
	for (;;) {
		r = walk->cursor ? lmdb_errno(mdb_cursor_get(walk->cursor, &key, &value, MDB_NEXT))
				 : -ENOENT;
		if (r != -ENOENT)
			break;
		close_table(walk);
		if (walk->row.table == INCREMENT_TABLES)
			return 0;
		r = open_next_table(walk);
		if (r < 0)
			return r;
	}
	if (r < 0)
		return r;
	if (walk->row.has_integer_key && key.mv_size != sizeof(uint64_t))
		return -EBADMSG;
	walk->row.key = key.mv_data;
	walk->row.key_len = key.mv_size;
	walk->row.value = value.mv_data;
	walk->row.value_len = value.mv_size;
	walk->has_row = true;
	return 0;
}

/* ---- the new increment ---- */

struct output {
	int fd;
	struct buf pending; /* The bytes that are not written yet. */
	uint64_t checksum;
	uint64_t room; /* The number of bytes that may still be written. */
	bool has_rows;
};

static int write_pending(struct output *output)
{
	int r;

	if (output->pending.len > output->room)
		return -EFBIG;
	output->room -= output->pending.len;
	r = path_write_all(output->fd, output->pending.data, output->pending.len);
	buf_reset(&output->pending);
	return r;
}

/* Adds a row to the increment if it differs between the copy (@saved) and the store (@present).
 * NULL stands for a row that does not exist. */
static int add_difference(struct output *output, const struct increment_row *saved,
			  const struct increment_row *present)
{
	struct increment_row row;
	int r;

	if (present) {
		if (saved && saved->value_len == present->value_len &&
		    memcmp(saved->value, present->value, saved->value_len) == 0)
			return 0;
		row = *present;
	} else {
		if (!saved)
			return 0;
		row = *saved;
		row.is_deleted = true;
		row.value_len = 0;
	}
	output->has_rows = true;
	r = increment_add_row(&output->pending, &output->checksum, &row);
	return r < 0 || output->pending.len < WRITE_BYTES ? r : write_pending(output);
}

/* ---- the comparison ---- */

struct comparison {
	struct walk store, copy;
	struct increments *increments;
	struct increment_row changed; /* The next row of @increments, if @has_changed. */
	bool has_changed;
};

/* Returns the one of two rows that comes first. NULL stands for the end of the rows. */
static const struct increment_row *first_of(const struct increment_row *a,
					    const struct increment_row *b)
{
	return !a || (b && increment_row_compare(b, a) < 0) ? b : a;
}

/* Returns @row if it has the key of @first, and otherwise NULL. */
static const struct increment_row *matching(const struct increment_row *row,
					    const struct increment_row *first)
{
	return row && (row == first || increment_row_compare(row, first) == 0) ? row : NULL;
}

/* Compares the rows with the lowest remaining key, and moves on. */
static int compare_next(struct comparison *comparison, struct output *output)
{
	const struct increment_row *present =
	    comparison->store.has_row ? &comparison->store.row : NULL;
	const struct increment_row *copied =
	    comparison->copy.has_row ? &comparison->copy.row : NULL;
	const struct increment_row *changed = comparison->has_changed ? &comparison->changed : NULL;
	const struct increment_row *first = first_of(first_of(present, copied), changed);
	int r;

	present = matching(present, first);
	copied = matching(copied, first);
	changed = matching(changed, first);
	if (changed)
		r = add_difference(output, changed->is_deleted ? NULL : changed, present);
	else
		r = add_difference(output, copied, present);
	if (r == 0 && present)
		r = walk_next(&comparison->store);
	if (r == 0 && copied)
		r = walk_next(&comparison->copy);
	if (changed)
		comparison->has_changed =
		    increments_next(comparison->increments, &comparison->changed);
	return r;
}

static int check_may_continue(const struct store_txn *txn)
{
	if (atomic_load(&txn->store->no_copies))
		return -ECANCELED;
	return store_need(txn) == STORE_NEED_NOW ? -ENOSPC : 0;
}

static int compare_all(const struct store_txn *present, const struct store_txn *copied,
		       struct increments *increments, struct output *output)
{
	struct comparison comparison = { .store = { .txn = present },
					 .copy = { .txn = copied },
					 .increments = increments };
	int r = walk_next(&comparison.store);

	if (r == 0)
		r = walk_next(&comparison.copy);
	comparison.has_changed = increments_next(increments, &comparison.changed);
	for (uint64_t i = 0; r == 0 && (comparison.store.has_row || comparison.copy.has_row ||
					comparison.has_changed);
	     i++) {
		r = i % ROWS_PER_CHECK == 0 ? check_may_continue(present) : 0;
		if (r == 0)
			r = compare_next(&comparison, output);
	}
	close_table(&comparison.store);
	close_table(&comparison.copy);
	return r;
}

/* ---- the file ---- */

/* Finds how long the next increment may be. It leaves half of the free space to the store. */
static int measure_room(struct store *store, const char *folder, const struct increments_file *file,
			uint64_t *ret)
{
	uint64_t left, size;
	struct statvfs disk;
	const int r = store_space(store, &left, &size);

	if (r < 0)
		return r;
	if (file->increments.n == INCREMENTS_MAX || file->increments.bytes >= size)
		return -EFBIG;
	*ret = size - file->increments.bytes;
	if (statvfs(folder, &disk) == 0 && (uint64_t)disk.f_bavail * disk.f_frsize / 2 < *ret)
		*ret = (uint64_t)disk.f_bavail * disk.f_frsize / 2;
	return 0;
}

/* Removes all that follows the intact increments. */
static int cut_end(const struct increments_file *file)
{
	const off_t end = (off_t)file->increments.bytes;

	return ftruncate(file->fd, end) < 0 ? -errno : 0;
}

static int write_increment(const struct store_txn *present, const struct store_txn *copied,
			   struct increments_file *file)
{
	struct output output = { .fd = file->fd,
				 .pending = BUF_INIT(0),
				 .checksum = file->increments.checksum };
	int r = measure_room(present->store, copied->store->folder, file, &output.room);

	if (r == 0 && file->size > file->increments.bytes)
		r = cut_end(file);
	if (r < 0)
		return r;
	r = compare_all(present, copied, &file->increments, &output);
	if (r == 0 && output.has_rows) {
		r = increment_end(&output.pending, &output.checksum, present->info.changed_ns);
		if (r == 0)
			r = write_pending(&output);
	}
	/* After a failed write, the page cache can show bytes that the disk lacks. */
	if (r < 0)
		cut_end(file);
	buf_deinit(&output.pending);
	return r;
}

/* Checks that the snapshot @present can be saved as an increment of the snapshot @copied. */
static int check_snapshot(const struct store_txn *present, const struct store_txn *copied)
{
	struct bulk_progress progress;

	if (bulk_progress_get(present, &progress) == 0)
		return -EINPROGRESS;
	if (present->info.generation != copied->info.generation ||
	    (present->store->unpin_keys == 0) != (copied->store->unpin_keys == 0))
		return -ESTALE;
	return store_verify_snapshot(present, &present->store->no_copies);
}

static int append_to(struct increments_file *file, struct store *store, struct store *copy)
{
	struct store_txn *present, *copied;
	int r = store_read(copy, &copied);

	if (r < 0)
		return r;
	r = store_read(store, &present);
	if (r == 0) {
		r = check_snapshot(present, copied);
		if (r == 0)
			r = write_increment(present, copied, file);
		store_read_end(present);
	}
	store_read_end(copied);
	return r;
}

int increments_append(struct store *store, const char *folder, uint64_t of_copy)
{
	const struct store_options options = {
		.folder = folder, .map_size = store->map_size, .max_readers = 1, .read_only = true
	};
	struct increments_file file;
	struct err e = { 0 };
	struct store *copy;
	/* With O_DSYNC, concurrent commits do not wait for a large flush. */
	int r = increments_open(folder, of_copy, O_RDWR | O_APPEND | O_DSYNC, &file);

	if (r < 0)
		return r;
	r = store_open(&options, NULL, &copy, &e);
	if (r == 0) {
		r = append_to(&file, store, copy);
		store_close(copy);
	}
	increments_close(&file);
	return r;
}
