/* The store on a disk that copies on write: its lock table, and the margin of its commits. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "store/internal.h"
#include "tests/lib/store_fixture.h"
#include "util/disk_space.h"

#define MIB (1 << 20)

static atomic_bool copies_on_write, hides_quotas;
static _Atomic uint64_t shown_free; /* what statvfs shows */
static atomic_int write_error;      /* the errno of a test write, or 0 */

bool __wrap_disk_space_copies_on_write(const char *path);
bool __wrap_disk_space_copies_on_write(const char *path)
{
	return copies_on_write;
}

bool __wrap_disk_space_measure(const char *path, struct disk_space *ret);
bool __wrap_disk_space_measure(const char *path, struct disk_space *ret)
{
	*ret = (struct disk_space){ .size = UINT64_C(1000) * MIB, .free = shown_free };
	return true;
}

bool __wrap_disk_space_hides_quotas(const char *folder);
bool __wrap_disk_space_hides_quotas(const char *folder)
{
	return hides_quotas;
}

int __wrap_path_try_write_bytes(const char *dir, size_t size);
int __wrap_path_try_write_bytes(const char *dir, size_t size)
{
	return -write_error;
}

static int begin(void **state)
{
	copies_on_write = true;
	hides_quotas = false;
	shown_free = UINT64_C(100) * MIB;
	write_error = 0;
	return store_fix_begin(state);
}

#define DISK_TEST(name) TEST_WITH(name, begin, store_fix_end)

static void open_again(struct store_fix *f)
{
	store_close(f->store);
	store_fix_open(f);
}

static int change(struct store *store)
{
	struct store_txn *txn;
	const int r = store_write(store, &txn);

	if (r < 0)
		return r;
	store_touch(txn);
	return store_commit(txn);
}

static uint64_t revision(struct store *store)
{
	struct store_info info;

	assert_int_equal(0, store_info_read(store, &info));
	return info.revision;
}

/* ---- the lock table ---- */

static off_t lock_file_size(const struct store_fix *f)
{
	struct stat st;

	assert_int_equal(0, stat(path_in(f->folder, "lock.mdb").s, &st));
	return st.st_size;
}

/* Returns whether another process can open the store with LMDB alone, as mdb_copy does. */
static bool others_can_open(const struct store_fix *f)
{
	const pid_t child = fork();
	MDB_env *env;
	int status;

	if (child == 0)
		_exit(mdb_env_create(&env) != 0 || mdb_env_open(env, f->folder, 0, 0600) != 0);
	assert_int_equal(child, waitpid(child, &status, 0));
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status) == 0;
}

DISK_TEST(only_a_disk_that_copies_on_write_has_no_table_in_the_lock_file)
{
	struct store_fix *f = *state;

	copies_on_write = false;
	open_again(f);
	assert_int_equal(0, change(f->store));
	assert_true(lock_file_size(f) > 0);
	assert_true(others_can_open(f));

	copies_on_write = true;
	open_again(f);
	assert_int_equal(1, revision(f->store));
	assert_int_equal(0, change(f->store));
	assert_int_equal(0, lock_file_size(f));
	assert_false(others_can_open(f));
}

DISK_TEST(a_closed_store_leaves_neither_a_lock_nor_a_temporary_folder)
{
	struct store_fix *f = *state;

	assert_int_equal(-1, access(f->store->locks.folder.s, F_OK));
	store_close(f->store);
	f->store = NULL;
	assert_true(others_can_open(f));
}

/* ---- the margin ---- */

DISK_TEST(a_commit_is_refused_before_it_takes_the_last_mebibyte)
{
	struct store_fix *f = *state;

	shown_free = MIB - 1;
	write_error = ENOSPC;
	assert_int_equal(-ENOSPC, change(f->store));
	assert_int_equal(0, revision(f->store));
	assert_null(store_broken(f->store));

	write_error = 0; /* btrfs shows freed space late. */
	assert_int_equal(0, change(f->store));
}

DISK_TEST(after_a_write_without_space_the_margin_counts_even_if_statvfs_shows_enough)
{
	struct store_fix *f = *state;

	write_error = EDQUOT;
	assert_int_equal(0, change(f->store));
	disk_note_commit(f->store, -EDQUOT);
	assert_int_equal(-EDQUOT, change(f->store));
	write_error = 0;
	assert_int_equal(0, change(f->store));
}

DISK_TEST(on_a_disk_with_quotas_each_commit_proves_its_margin)
{
	struct store_fix *f = *state;

	hides_quotas = true;
	assert_int_equal(0, change(f->store));
	write_error = EDQUOT;
	assert_int_equal(-EDQUOT, change(f->store));
	assert_int_equal(1, revision(f->store));
}

DISK_TEST(a_test_write_that_lacks_a_descriptor_refuses_no_commit)
{
	struct store_fix *f = *state;

	hides_quotas = true;
	write_error = EMFILE;
	assert_int_equal(0, change(f->store));
}

DISK_TEST(a_store_without_its_margin_opens_and_can_be_read)
{
	struct store_fix *f = *state;

	assert_int_equal(0, change(f->store));
	shown_free = 0;
	write_error = ENOSPC;
	open_again(f);
	assert_int_equal(1, revision(f->store));
}

DISK_TEST(other_disks_need_no_margin)
{
	struct store_fix *f = *state;

	copies_on_write = false;
	open_again(f);
	shown_free = 0;
	write_error = ENOSPC;
	assert_int_equal(0, change(f->store));
}
