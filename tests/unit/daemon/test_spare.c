#include "tests/lib/unit.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "daemon/spare.h"
#include "daemon/wear.h"
#include "store/bulk.h"
#include "store/restore.h"
#include "tests/lib/store_fixture.h"
#include "util/clock.h"

static void tick(struct store_fix *f, struct spare *s)
{
	spare_tick(s, f->store, &f->loop);
	while (s->busy)
		uv_run(&f->loop, UV_RUN_ONCE);
}

STORE_TEST(the_copy_follows_as_soon_as_an_import_is_complete)
{
	struct store_fix *f = *state;
	struct path folder = path_in(f->folder, SPARE_FOLDER), copy = path_in(folder.s, "data.mdb");
	const struct bulk_progress half = { .offset = 1, .end = 2 };
	struct spare s = { .folder = folder.s, .data_folder = f->folder };
	struct store_txn *t = store_fix_write(f);

	assert_int_equal(0, bulk_progress_set(t, &half));
	assert_int_equal(0, store_commit(t));
	tick(f, &s);
	assert_int_equal(-1, access(copy.s, F_OK));
	t = store_fix_write(f);
	assert_int_equal(0, bulk_progress_clear(t));
	assert_int_equal(0, store_commit(t));
	tick(f, &s);
	assert_int_equal(0, access(copy.s, F_OK));
}

/* Changes the pinset, and updates the copy without the usual pause. Returns whether that has
 * written a new copy. */
static bool change_and_tick(struct store_fix *fix, struct spare *spare)
{
	const struct path copy = path_in(spare->folder, "data.mdb");
	struct store_txn *txn = store_fix_write(fix);
	struct stat before = { 0 }, after;

	store_touch(txn);
	assert_int_equal(0, store_commit(txn));
	(void)stat(copy.s, &before);
	spare->next_ms = 0;
	tick(fix, spare);
	assert_int_equal(0, spare->status);
	assert_int_equal(0, stat(copy.s, &after));
	return after.st_ino != before.st_ino;
}

/* Gives the copy a last change that is @age_s before the present time. */
static void set_age(const struct spare *spare, int64_t age_s)
{
	const int fd = open(path_in(spare->folder, "data.mdb").s, O_RDONLY | O_CLOEXEC);

	assert_int_equal(0, path_set_mtime(fd, clock_now_ns() - age_s * NS_PER_S));
	close(fd);
}

STORE_TEST(changes_are_appended_until_the_pause_of_the_copy_is_over_also_after_a_restart)
{
	struct store_fix *fix = *state;
	struct path folder = path_in(fix->folder, SPARE_FOLDER);
	struct spare spare = { .folder = folder.s, .data_folder = fix->folder };

	assert_true(change_and_tick(fix, &spare));
	assert_false(change_and_tick(fix, &spare));
	assert_int_equal(spare.copied_ns, store_increments_changed_ns(folder.s));
	spare = (struct spare){ .folder = folder.s, .data_folder = fix->folder };
	set_age(&spare, 0);
	assert_false(change_and_tick(fix, &spare));
	set_age(&spare, 3600);
	assert_true(change_and_tick(fix, &spare));
	set_age(&spare, -3600); /* The clock was ahead. */
	assert_true(change_and_tick(fix, &spare));
}

STORE_TEST(each_update_writes_a_new_copy_in_raft_mode)
{
	struct store_fix *fix = *state;
	struct path folder = path_in(fix->folder, SPARE_FOLDER);
	struct spare spare = { .folder = folder.s, .data_folder = fix->folder, .is_raft = true };

	assert_true(change_and_tick(fix, &spare));
	assert_true(change_and_tick(fix, &spare));
}

TEST(the_copies_of_a_store_of_400_mb_take_less_than_1_gb_a_day)
{
	const int64_t day_ms = INT64_C(24) * 3600 * 1000, bytes = 400000000;

	assert_in_range(bytes * day_ms / wear_pause_ms(60000, (uint64_t)bytes), 800000000,
			1000000000);
	assert_int_equal(day_ms, wear_pause_ms(60000, 100 * (uint64_t)bytes));
}
