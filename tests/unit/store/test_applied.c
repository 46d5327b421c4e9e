#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>

#include "store/applied.h"
#include "store/bulk.h"
#include "store/internal.h"
#include "tests/lib/store_fixture.h"

static int begin(void **state)
{
	static struct store_fix f;

	store_fix_setup_as(&f, true);
	*state = &f;
	return 0;
}

TEST_WITH(applied_state_is_read_as_written, begin, store_fix_end)
{
	struct store_applied a = { .index = 9,
				   .term = 2,
				   .epoch = { 3 },
				   .origins = { { 4, 5 }, { 6, 7 } },
				   .n_origins = 2,
				   .parts = 8,
				   .load = 10,
				   .done = 11 },
			     got;
	struct store_fix *f = *state;
	struct store_txn *t = store_fix_write(f);

	assert_int_equal(0, store_applied_get(t, &got));
	assert_int_equal(0, got.index);
	assert_int_equal(0, store_applied_set(t, &a));
	assert_int_equal(0, store_commit(t));
	t = store_fix_read(f);
	assert_int_equal(0, store_applied_get(t, &got));
	store_read_end(t);
	assert_memory_equal(&a, &got, sizeof(a));
}

/* The writer drops old parts at its start, and later only after other work. */
static void wait_for_the_writer(struct store_fix *f)
{
	for (int i = 0; i < 30000 && atomic_load(&f->store->unswept); i++)
		usleep(1000);
	assert_false(atomic_load(&f->store->unswept));
}

static void stage(struct store_fix *f, uint64_t load, uint32_t parts)
{
	static uint8_t part[1 << 20];

	for (uint32_t i = 0; i < parts; i++) {
		struct store_txn *t = store_fix_write(f);

		part[0] = (uint8_t)i;
		assert_int_equal(0, staged_put(t, load, i, part, sizeof(part)));
		assert_int_equal(0, store_commit(t));
	}
}

static void set_load(struct store_fix *f, uint64_t load)
{
	struct store_applied a = { .index = 1, .load = load };
	struct store_txn *t = store_fix_write(f);

	assert_int_equal(0, store_applied_set(t, &a));
	assert_int_equal(0, store_commit(t));
}

static uint32_t count_staged(struct store_fix *f, uint64_t load, uint32_t parts)
{
	struct store_txn *t = store_fix_read(f);
	uint32_t there = 0;

	for (uint32_t i = 0; i < parts; i++) {
		const uint8_t *p;
		const void *part;
		size_t n;

		if (staged_get(t, load, i, &part, &n) < 0)
			continue;
		p = part;
		assert_int_equal(i, p[0]);
		assert_int_equal(1 << 20, n);
		there++;
	}
	store_read_end(t);
	return there;
}

TEST_WITH(parts_of_other_loads_are_dropped_in_steps, begin, store_fix_end)
{
	struct store_fix *f = *state;
	unsigned steps = 0;

	wait_for_the_writer(f);
	stage(f, 5, 5);
	stage(f, 6, 3);
	stage(f, 7, 5);
	set_load(f, 6);
	while (staged_sweep(f->store))
		steps++;
	assert_in_range(steps, 4, 10);
	assert_int_equal(0, count_staged(f, 5, 5));
	assert_int_equal(3, count_staged(f, 6, 5));
	assert_int_equal(0, count_staged(f, 7, 5));
	set_load(f, 0);
	while (staged_sweep(f->store))
		;
	assert_int_equal(0, count_staged(f, 6, 5));
	assert_false(atomic_load(&f->store->unswept));
}

static void reopen(struct store_fix *f, bool external_wal)
{
	store_close(f->store);
	f->external_wal = external_wal;
	store_fix_open(f);
}

STORE_TEST(a_store_without_a_log_can_get_one)
{
	struct store_fix *f = *state;
	struct store_txn *t;
	struct pin p;

	t = store_fix_write(f);
	assert_int_equal(-EINVAL, staged_put(t, 1, 0, "", 0));
	pin_init(&p);
	store_fix_pin(&p, 1, "a");
	store_fix_set(t, &p, 0);
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
	reopen(f, true);
	wait_for_the_writer(f);
	stage(f, 1, 1);
	assert_int_equal(1, count_staged(f, 1, 1));
	t = store_fix_read(f);
	assert_int_equal(1, store_info(t)->pins);
	store_read_end(t);
}

static bool is_lazy(struct store_fix *f)
{
	unsigned flags;

	assert_int_equal(0, mdb_env_get_flags(f->store->env, &flags));
	return flags & MDB_NOMETASYNC;
}

static void load_nothing(struct store_fix *f)
{
	struct bulk_check check = { 0 };
	struct bulk_counts counts;
	struct bulk *b;

	assert_int_equal(0, bulk_new(f->folder, &b));
	assert_int_equal(0, bulk_seal(b));
	assert_int_equal(0, bulk_load(f->store, b, &check, &counts, NULL));
	bulk_free(b);
}

TEST_WITH(only_a_log_spares_the_last_sync, begin, store_fix_end)
{
	struct store_fix *f = *state;

	for (unsigned i = 0; i < 2; i++) {
		reopen(f, i);
		assert_int_equal(i, is_lazy(f));
		load_nothing(f);
		assert_int_equal(i, is_lazy(f));
		assert_int_equal(0, store_clean(f->store));
		assert_int_equal(i, is_lazy(f));
	}
}

static atomic_bool synced; /* the last commit was, completely */

/* LMDB writes a meta page through a file with O_DSYNC if it is to be synced. In our code, pwrite is
 * another symbol, pwrite64. */
ssize_t lmdb_pwrite(int fd, const void *p, size_t n, off_t at) __asm__("pwrite");

ssize_t lmdb_pwrite(int fd, const void *p, size_t n, off_t at)
{
	if (fcntl(fd, F_GETFL) & O_DSYNC)
		atomic_store(&synced, true);
	return syscall(SYS_pwrite64, fd, p, n, at);
}

TEST_WITH(a_power_cut_undoes_only_what_the_log_has, begin, store_fix_end)
{
	const struct store_applied a = { .index = 1 };
	struct store_fix *f = *state;

	wait_for_the_writer(f);
	atomic_store(&synced, false);
	set_load(f, 0);
	assert_false(atomic_load(&synced));
	assert_int_equal(0, store_applied_write(f->store, &a));
	assert_true(atomic_load(&synced));
	assert_true(is_lazy(f));
}
