#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "store/bulk.h"
#include "store/copy.h"
#include "store/increments_file.h"
#include "store/restore.h"
#include "tests/lib/seed.h"
#include "tests/lib/store_fixture.h"
#include "types/hash.h"

#define PINS 300
#define PLENTY_BYTES (UINT64_C(1) << 40)

/* The disk has @free_bytes. It has plenty as soon as the file @hog, if one is named, is gone. */
static uint64_t free_bytes = PLENTY_BYTES;
static struct path hog;

int __wrap_statvfs(const char *path, struct statvfs *ret);

int __wrap_statvfs(const char *path, struct statvfs *ret)
{
	const bool is_freed = hog.s[0] && access(hog.s, F_OK) < 0;

	*ret = (struct statvfs){ .f_bavail = (is_freed ? PLENTY_BYTES : free_bytes) / 4096,
				 .f_frsize = 4096 };
	return 0;
}

/* The same function under the name that is used with 64-bit file offsets. */
int __wrap_statvfs64(const char *path, struct statvfs *ret);

int __wrap_statvfs64(const char *path, struct statvfs *ret)
{
	return __wrap_statvfs(path, ret);
}

static uint32_t seed_below(uint32_t limit)
{
	return seed_word() % limit;
}

static struct path copy_folder(const struct store_fix *fix)
{
	return path_in(fix->folder, "copy");
}

static struct path copy_file(const struct store_fix *fix)
{
	return path_in(copy_folder(fix).s, "data.mdb");
}

static struct path increments_of(const struct store_fix *fix)
{
	uint64_t of_copy;

	assert_int_equal(0, increments_sum_copy(copy_folder(fix).s, -1, NULL, &of_copy));
	return increments_path(copy_folder(fix).s, of_copy);
}

static struct stat status_of(const char *file)
{
	struct stat st;

	assert_int_equal(0, stat(file, &st));
	return st;
}

static struct buf read_file(const char *file)
{
	struct buf content = BUF_INIT(0);

	assert_int_equal(0, path_read(file, SIZE_MAX / 2, &content, NULL));
	return content;
}

static void write_file(const char *file, const uint8_t *data, size_t n)
{
	const int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	assert_int_equal(0, path_write_all(fd, data, n));
	close(fd);
}

/* Updates the backup. Returns whether that has written a new copy. */
static bool update(struct store_fix *fix, bool replaces)
{
	struct stat before = { 0 };
	struct err e = { 0 };

	(void)stat(copy_file(fix).s, &before);
	if (store_copy_update(fix->store, copy_folder(fix).s, replaces, &e) < 0)
		fail_msg("%s", e.msg);
	return status_of(copy_file(fix).s).st_ino != before.st_ino;
}

/* Returns the time of the last change in the intact increments, or 0 if there are none. */
static int64_t last_increment_ns(const struct store_fix *fix)
{
	struct store_info info = { 0 };

	assert_int_equal(0, store_increments_advance(copy_folder(fix).s, &info));
	return info.changed_ns;
}

static void set_pins(struct store_fix *fix, unsigned first, unsigned n, const char *name)
{
	struct store_txn *txn = store_fix_write(fix);
	struct pin pin;

	pin_init(&pin);
	for (unsigned i = first; i < first + n; i++) {
		store_fix_pin(&pin, i, name);
		store_fix_set(txn, &pin, 1);
	}
	pin_deinit(&pin);
	assert_int_equal(0, store_commit(txn));
}

static uint64_t hash_table_rows(MDB_txn *txn, MDB_dbi table, uint64_t hash)
{
	MDB_val key, value;
	MDB_cursor *cursor;

	assert_int_equal(0, mdb_cursor_open(txn, table, &cursor));
	while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0)
		hash = hash_keyed(hash_keyed(hash, key.mv_data, key.mv_size), value.mv_data,
				  value.mv_size);
	mdb_cursor_close(cursor);
	return hash;
}

/* Returns a hash of all rows of @store. It takes the tables from LMDB's own list, so it also sees a
 * table that increments do not cover. */
static uint64_t hash_rows(struct store *store)
{
	struct store_txn *txn;
	MDB_val name, value;
	MDB_cursor *cursor;
	MDB_dbi list, table;
	uint64_t hash = 0;
	unsigned n = 0;

	assert_int_equal(0, store_read(store, &txn));
	assert_int_equal(0, mdb_dbi_open(txn->txn, NULL, 0, &list));
	assert_int_equal(0, mdb_cursor_open(txn->txn, list, &cursor));
	while (mdb_cursor_get(cursor, &name, &value, MDB_NEXT) == 0) {
		char text[64], *dot;

		snprintf(text, sizeof(text), "%.*s", (int)name.mv_size, (const char *)name.mv_data);
		dot = strchr(text, '.');
		if (dot && strtoull(dot + 1, NULL, 10) != txn->info.generation)
			continue;
		assert_int_equal(0, mdb_dbi_open(txn->txn, text, 0, &table));
		hash = hash_table_rows(txn->txn, table, hash + 1);
		n++;
	}
	mdb_cursor_close(cursor);
	store_read_end(txn);
	assert_int_equal(INCREMENT_TABLES, n);
	return hash;
}

static uint64_t hash_folder(const char *folder)
{
	const struct store_options options = {
		.folder = folder, .map_size = 1u << 28, .max_readers = 1, .read_only = true
	};
	struct err e = { 0 };
	struct store *store;
	uint64_t hash;

	if (store_open_copy(&options, NULL, &store, &e) < 0)
		fail_msg("%s", e.msg);
	assert_string_equal(folder, store_folder(store));
	hash = hash_rows(store);
	store_close(store);
	return hash;
}

static uint64_t hash_backup(const struct store_fix *fix)
{
	return hash_folder(copy_folder(fix).s);
}

static uint64_t hash_restored(const struct store_fix *fix)
{
	const struct path folder = path_in(fix->folder, "restored");
	const struct store_options options = { .folder = folder.s, .map_size = 1u << 28 };
	struct err e = { 0 };

	if (store_replace(&options, copy_folder(fix).s, &e) < 0)
		fail_msg("%s", e.msg);
	return hash_folder(folder.s);
}

/* Adds, changes or deletes a row with a number that the store does not use, in a table that a
 * verification does not interpret. */
static void change_any_row(struct store_txn *txn)
{
	static const uint8_t filler[6000] = { 1 };
	const MDB_dbi table = increments_table(txn, 1 + seed_below(INCREMENT_TABLES));
	const uint64_t number = (UINT64_C(1) << 40) + 255 * (uint64_t)seed_below(8);
	MDB_val key = val_u64(&number),
		value = val_of(filler, seed_below(4) > 0 ? seed_below(3) : sizeof(filler));

	if (table == txn->gen->dbi[TABLE_KEYS] || table == txn->gen->dbi[TABLE_PINS] ||
	    table == txn->gen->dbi[TABLE_GONE])
		return;
	if (seed_below(3) == 0)
		mdb_del(txn->txn, table, &key, NULL);
	else
		assert_int_equal(0, mdb_put(txn->txn, table, &key, &value, 0));
}

static void change_at_random(struct store_fix *fix)
{
	const unsigned first = seed_below(2 * PINS), n = seed_below(5);
	struct store_txn *txn;
	struct cid cid;

	set_pins(fix, first, n + 1, seed_below(2) ? "one" : "other");
	txn = store_fix_write(fix);
	store_fix_cid(first, &cid);
	if (seed_below(2))
		store_fix_unset(txn, &cid);
	for (unsigned i = seed_below(20); i > 0; i--)
		change_any_row(txn);
	assert_int_equal(0, store_commit(txn));
}

STORE_TEST(a_copy_with_its_increments_has_every_row_of_the_store)
{
	struct store_fix *fix = *state;

	atomic_store(&seed_state, seed_number());
	set_pins(fix, 0, 10 * PINS, "first");
	change_at_random(fix);
	assert_true(update(fix, false));
	for (unsigned i = 0; i < 25; i++) {
		change_at_random(fix);
		assert_false(update(fix, false));
		assert_int_equal(hash_rows(fix->store), hash_backup(fix));
	}
	assert_int_equal(hash_rows(fix->store), hash_restored(fix));
}

STORE_TEST(many_changed_rows_are_restored_in_several_transactions)
{
	struct store_fix *fix = *state;

	update(fix, false);
	set_pins(fix, 0, 10 * PINS, "first");
	assert_false(update(fix, false));
	assert_int_equal(hash_rows(fix->store), hash_restored(fix));
}

STORE_TEST(an_increment_has_only_what_has_changed_since_the_previous_one)
{
	struct store_fix *fix = *state;
	off_t size;

	update(fix, false);
	set_pins(fix, 0, PINS, "first");
	assert_false(update(fix, false));
	size = status_of(increments_of(fix).s).st_size;
	assert_false(update(fix, false));
	assert_int_equal(size, status_of(increments_of(fix).s).st_size);
	store_close(fix->store);
	store_fix_open(fix);
	set_pins(fix, PINS, 1, "later");
	assert_false(update(fix, false));
	assert_in_range(status_of(increments_of(fix).s).st_size - size, 100, 1500);
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
}

STORE_TEST(a_torn_or_damaged_increment_gives_the_state_before_it_until_the_next_update)
{
	struct store_fix *fix = *state;
	uint64_t hashes[3];
	struct path file;
	struct buf whole;
	size_t second;

	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	file = increments_of(fix);
	hashes[0] = hash_rows(fix->store);
	set_pins(fix, 0, 1, "second");
	update(fix, false);
	hashes[1] = hash_rows(fix->store);
	second = (size_t)status_of(file.s).st_size;
	set_pins(fix, 0, 2, "third");
	update(fix, false);
	hashes[2] = hash_rows(fix->store);
	whole = read_file(file.s);

	for (unsigned i = 0; i < 20; i++) {
		const size_t at = i == 0 ? whole.len - 1 : seed_below((uint32_t)whole.len);

		whole.data[at] ^= 1;
		write_file(file.s, whole.data, i % 2 ? at : whole.len);
		whole.data[at] ^= 1;
		assert_int_equal(hashes[at >= second], hash_backup(fix));
		assert_false(update(fix, false));
		assert_int_equal(hashes[2], hash_backup(fix));
	}
	buf_deinit(&whole);
}

STORE_TEST(a_backup_that_reads_the_copy_just_before_it_is_replaced_still_finds_its_increments)
{
	struct store_fix *fix = *state;
	struct path first;
	struct buf copy;
	uint64_t hash;

	update(fix, false);
	first = increments_of(fix);
	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	hash = hash_rows(fix->store);
	copy = read_file(copy_file(fix).s);

	set_pins(fix, 0, 1, "second");
	assert_true(update(fix, true));
	set_pins(fix, 0, 2, "third");
	assert_false(update(fix, false));
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
	write_file(copy_file(fix).s, copy.data, copy.len);
	assert_int_equal(hash, hash_restored(fix));

	/* Only the increments of two copies stay. */
	assert_true(update(fix, true));
	set_pins(fix, 0, 3, "fourth");
	assert_true(update(fix, true));
	assert_int_equal(-1, access(first.s, F_OK));
	buf_deinit(&copy);
}

STORE_TEST(the_increments_of_another_copy_are_ignored_whatever_their_name)
{
	struct store_fix *fix = *state;
	struct path first;

	update(fix, false);
	first = increments_of(fix);
	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	set_pins(fix, 0, 1, "second");
	assert_true(update(fix, true));
	assert_int_equal(0, rename(first.s, increments_of(fix).s));
	assert_int_equal(hash_rows(fix->store), hash_restored(fix));
	assert_int_equal(0, last_increment_ns(fix));
}

STORE_TEST(increments_that_give_a_damaged_store_are_not_used)
{
	struct store_fix *fix = *state;
	const struct increment_row no_counters = { .table = 1,
						   .key = (const uint8_t *)"info",
						   .key_len = 4,
						   .value = (const uint8_t *)"" };
	struct buf file = BUF_INIT(0);
	uint64_t checksum;

	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	assert_int_equal(0, increments_sum_copy(copy_folder(fix).s, -1, NULL, &checksum));
	assert_int_equal(0, increment_add_row(&file, &checksum, &no_counters));
	assert_int_equal(0, increment_end(&file, &checksum, 7));
	write_file(increments_of(fix).s, file.data, file.len);
	assert_int_equal(7, last_increment_ns(fix));
	assert_int_equal(hash_rows(fix->store), hash_restored(fix));
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
	buf_deinit(&file);
}

STORE_TEST(a_damaged_store_does_not_spoil_its_backup)
{
	struct store_fix *fix = *state;
	struct store_txn *txn;
	struct err e = { 0 };
	uint64_t hash;

	update(fix, false);
	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	hash = hash_rows(fix->store);
	txn = store_fix_write(fix);
	store_info_edit(txn)->export_bytes++;
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(-EBADMSG, store_copy_update(fix->store, copy_folder(fix).s, false, &e));
	assert_int_equal(hash, hash_backup(fix));
}

STORE_TEST(a_damaged_copy_is_replaced_by_the_next_update)
{
	struct store_fix *fix = *state;

	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	assert_int_equal(0, truncate(copy_file(fix).s, 12288));
	assert_true(update(fix, false));
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
}

static int clean(void *store)
{
	return store_clean(store);
}

STORE_TEST(a_pinset_that_was_replaced_gets_a_new_copy)
{
	struct store_fix *fix = *state;

	update(fix, false);
	set_pins(fix, 0, PINS, "first");
	assert_false(update(fix, false));
	assert_int_equal(0, store_run(fix->store, clean, fix->store));
	assert_true(update(fix, false));
	set_pins(fix, 0, 1, "second");
	assert_false(update(fix, false));
	assert_int_not_equal(0, last_increment_ns(fix));
}

STORE_TEST(an_increment_never_has_a_part_of_an_import)
{
	struct store_fix *fix = *state;
	const struct bulk_progress half = { .offset = 1, .end = 2 };
	struct store_txn *txn;
	struct err e = { 0 };

	update(fix, false);
	txn = store_fix_write(fix);
	assert_int_equal(0, bulk_progress_set(txn, &half));
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(-EINPROGRESS,
			 store_copy_update(fix->store, copy_folder(fix).s, false, &e));
	assert_int_equal(0, status_of(increments_of(fix).s).st_size);
}

STORE_TEST(increments_that_outgrow_the_store_give_way_to_a_new_copy)
{
	struct store_fix *fix = *state;
	const struct path data = path_in(fix->folder, "data.mdb");
	unsigned round = 0;

	update(fix, false);
	do {
		assert_true(status_of(increments_of(fix).s).st_size <=
			    status_of(data.s).st_size * 2);
		assert_true(round < INCREMENTS_MAX / 2);
		set_pins(fix, 0, PINS, round++ % 2 ? "one" : "other");
	} while (!update(fix, false));
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
}

STORE_TEST(a_copy_with_the_most_increments_is_replaced)
{
	struct store_fix *fix = *state;
	struct buf file = BUF_INIT(0);
	uint64_t checksum;

	update(fix, false);
	assert_int_equal(0, increments_sum_copy(copy_folder(fix).s, -1, NULL, &checksum));
	for (unsigned i = 1; i < INCREMENTS_MAX; i++)
		assert_int_equal(0, increment_end(&file, &checksum, 1));
	write_file(increments_of(fix).s, file.data, file.len);
	set_pins(fix, 0, 1, "first");
	assert_false(update(fix, false));
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
	set_pins(fix, 0, 1, "second");
	assert_true(update(fix, false));
	buf_deinit(&file);
}

/* ---- warnings ---- */

/* Returns whether a restore writes @text to the log. */
static bool restore_logs(const struct store_fix *fix, const char *text)
{
	const struct path log = path_in(fix->folder, "log"), to = path_in(fix->folder, "restored");
	const struct store_options options = { .folder = to.s, .map_size = 1u << 28 };
	const int saved = dup(STDERR_FILENO), fd = path_open_new(log.s, O_WRONLY, 0600);
	struct err e = { 0 };
	struct buf lines;
	bool is_found;
	int r;

	assert_true(saved >= 0 && fd >= 0);
	dup2(fd, STDERR_FILENO);
	r = store_replace(&options, copy_folder(fix).s, &e);
	dup2(saved, STDERR_FILENO);
	close(saved);
	close(fd);
	assert_int_equal(0, r);
	lines = read_file(log.s);
	is_found = lines.len > 0 && memmem(lines.data, lines.len, text, strlen(text));
	buf_deinit(&lines);
	return is_found;
}

STORE_TEST(a_restore_warns_of_a_damaged_increment)
{
	struct store_fix *fix = *state;
	struct buf whole;

	update(fix, false);
	set_pins(fix, 0, 1, "first");
	assert_false(update(fix, false));
	assert_false(restore_logs(fix, "can be missing"));
	whole = read_file(increments_of(fix).s);
	whole.data[whole.len / 2] ^= 1;
	write_file(increments_of(fix).s, whole.data, whole.len);
	buf_deinit(&whole);
	assert_true(restore_logs(fix, "are incomplete or damaged"));
}

STORE_TEST(a_restore_warns_of_later_increments_that_do_not_fit_the_copy)
{
	const struct timespec long_ago[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
	struct store_fix *fix = *state;
	struct path increments;
	struct buf copy;

	update(fix, false);
	set_pins(fix, 0, 1, "first");
	assert_false(update(fix, false));
	increments = increments_of(fix);
	copy = read_file(copy_file(fix).s);
	copy.data[2048] ^= 1; /* LMDB uses only the start of its first page. */
	write_file(copy_file(fix).s, copy.data, copy.len);
	buf_deinit(&copy);
	assert_true(restore_logs(fix, "do not belong to the data.mdb"));

	/* An earlier release renews the copy, and leaves the increments. */
	assert_int_equal(0, utimensat(AT_FDCWD, increments.s, long_ago, 0));
	assert_false(restore_logs(fix, "can be missing"));
}

/* ---- a full disk ---- */

/* Updates the backup with a renewal that is due, on a disk that has @room bytes. */
static int renew_with_room(struct store_fix *fix, uint64_t room)
{
	struct err e = { 0 };
	int r;

	free_bytes = room;
	r = store_copy_update(fix->store, copy_folder(fix).s, true, &e);
	free_bytes = PLENTY_BYTES;
	hog.s[0] = '\0';
	return r;
}

STORE_TEST(a_disk_without_room_for_a_new_copy_still_gets_increments)
{
	struct store_fix *fix = *state;
	ino_t copy;

	set_pins(fix, 0, PINS, "first");
	update(fix, false);
	copy = status_of(copy_file(fix).s).st_ino;
	set_pins(fix, 0, 1, "second");
	assert_int_equal(-ENOSPC, renew_with_room(fix, 0));
	assert_int_equal(0, renew_with_room(fix, 16384));
	assert_int_equal(copy, status_of(copy_file(fix).s).st_ino);
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
}

STORE_TEST(the_increments_of_the_previous_copy_make_room_for_a_new_one)
{
	struct store_fix *fix = *state;
	struct path previous;

	update(fix, false);
	previous = increments_of(fix);
	set_pins(fix, 0, PINS, "first");
	assert_false(update(fix, false));
	assert_true(update(fix, true));
	set_pins(fix, 0, 1, "second");
	hog = previous;
	assert_int_equal(0, renew_with_room(fix, 0));
	assert_int_equal(0, status_of(increments_of(fix).s).st_size);
	assert_int_equal(hash_rows(fix->store), hash_backup(fix));
}
