#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>

#include "store/internal.h"
#include "tests/lib/store_fixture.h"

/* The thread that writes checks the disk whenever it is idle, which changes the state that these
 * tests examine. So they run without it. */
int __wrap_writer_start(struct store *s);

int __wrap_writer_start(struct store *s)
{
	return 0;
}

static int change(struct store *s)
{
	struct store_txn *t;
	int r = store_write(s, &t);

	if (r < 0)
		return r;
	store_touch(t);
	return store_commit(t);
}

static void read_file(const struct store_fix *f, struct buf *ret)
{
	buf_reset(ret);
	assert_int_equal(0, path_read(path_in(f->folder, "data.mdb").s, 1 << 28, ret, NULL));
}

static void write_file(const struct store_fix *f, const char *name, int flags, const struct buf *b)
{
	int fd = open(path_in(f->folder, name).s, O_WRONLY | flags, 0600);

	assert_true(fd >= 0);
	assert_int_equal(0, path_write_all(fd, b->data, b->len));
	assert_int_equal(0, close(fd));
}

static void expect_refusal(struct store *s)
{
	struct err e = { 0 };

	assert_int_equal(-EIO, change(s));
	assert_true(store_is_replaced(s));
	assert_int_equal(-EIO, store_explain_refusal(s, &e));
	assert_non_null(strstr(e.msg, "tart pinfs again"));
}

STORE_TEST(changes_fail_while_another_file_has_the_name_of_the_open_one)
{
	struct store_fix *f = *state;
	const struct path data = path_in(f->folder, "data.mdb"), away = path_in(f->folder, "away");
	struct buf older = BUF_INIT(0);

	read_file(f, &older);
	assert_int_equal(0, change(f->store));
	assert_int_equal(0, rename(data.s, away.s));
	expect_refusal(f->store);
	write_file(f, "data.mdb", O_CREAT, &older);
	expect_refusal(f->store);
	assert_int_equal(0, rename(away.s, data.s));
	assert_int_equal(0, change(f->store));
	assert_false(store_is_replaced(f->store));
	assert_int_equal(0, store_writable(f->store));
	buf_deinit(&older);
}

STORE_TEST(changes_fail_after_an_older_copy_was_written_into_the_open_file)
{
	struct store_fix *f = *state;
	struct buf older = BUF_INIT(0), now = BUF_INIT(0);

	read_file(f, &older);
	assert_int_equal(0, change(f->store));
	read_file(f, &now);
	write_file(f, "data.mdb", 0, &older);
	expect_refusal(f->store);
	write_file(f, "data.mdb", 0, &now);
	assert_int_equal(0, change(f->store));
	buf_deinit(&older);
	buf_deinit(&now);
}

/* Commits a change directly after LMDB has answered this thread, as another thread can. */
static _Thread_local struct store *overtaking;

int __real_mdb_env_info(MDB_env *env, MDB_envinfo *ret);
int __wrap_mdb_env_info(MDB_env *env, MDB_envinfo *ret);

int __wrap_mdb_env_info(MDB_env *env, MDB_envinfo *ret)
{
	struct store *s = overtaking;
	int r = __real_mdb_env_info(env, ret);

	overtaking = NULL;
	if (s)
		assert_int_equal(0, change(s));
	return r;
}

STORE_TEST(a_commit_during_the_check_is_not_taken_for_an_older_copy)
{
	struct store_fix *f = *state;

	overtaking = f->store;
	assert_int_equal(0, change(f->store));
	assert_null(overtaking);
	assert_false(store_is_replaced(f->store));
}

STORE_TEST(a_temporary_store_has_no_files_and_accepts_changes)
{
	struct store_fix *f = *state;
	char folder[] = "store-XXXXXX";
	const struct store_options opt = {
		.folder = folder, .map_size = 1 << 24, .max_readers = 2, .temporary = true
	};
	struct store *s;

	assert_non_null(mkdtemp(folder));
	assert_int_equal(0, store_open(&opt, &f->mbox, &s, NULL));
	assert_true(path_is_empty(folder));
	assert_int_equal(0, change(s));
	store_close(s);
	assert_int_equal(0, rmdir(folder));
}

STORE_TEST(after_a_failed_change_the_disk_is_checked_at_once)
{
	struct store_fix *f = *state;

	disk_try(f->store);
	assert_in_range(disk_wait(f->store), 1, 10000);
	disk_note_commit(f->store, -ENOSPC);
	assert_int_equal(0, disk_wait(f->store));
}
