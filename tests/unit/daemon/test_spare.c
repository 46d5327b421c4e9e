#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "daemon/spare.h"
#include "daemon/wear.h"
#include "store/bulk.h"
#include "store/restore.h"
#include "tests/lib/store_fixture.h"
#include "util/clock.h"
#include "util/container.h"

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
static void set_age(struct spare *spare, int64_t age_s)
{
	const int fd = open(path_in(spare->folder, "data.mdb").s, O_RDONLY | O_CLOEXEC);

	assert_int_equal(0, path_set_mtime(fd, clock_now_ns() - age_s * NS_PER_S));
	assert_int_equal(0, fstat(fd, &spare->known_file));
	close(fd);
}

STORE_TEST(changes_are_appended_until_the_pause_of_the_copy_is_over_also_after_a_restart)
{
	struct store_fix *fix = *state;
	struct path folder = path_in(fix->folder, SPARE_FOLDER);
	struct spare spare = { .folder = folder.s, .data_folder = fix->folder };
	struct store_info info = { 0 };

	assert_true(change_and_tick(fix, &spare));
	assert_false(change_and_tick(fix, &spare));
	assert_int_equal(0, store_increments_advance(folder.s, &info));
	assert_int_equal(spare.copied_ns, info.changed_ns);
	assert_int_equal(2, info.revision);
	spare = (struct spare){ .folder = folder.s, .origin = SPARE_OWN, .opened_revision = 2 };
	set_age(&spare, 0);
	assert_false(change_and_tick(fix, &spare));
	set_age(&spare, 3600);
	assert_true(change_and_tick(fix, &spare));
	set_age(&spare, -3600); /* The clock was ahead. */
	assert_true(change_and_tick(fix, &spare));
}

STORE_TEST(only_an_earlier_state_of_the_open_store_is_overwritten)
{
	static const struct {
		enum spare_origin origin;
		uint64_t of_copy, of_store;
		bool is_kept;
	} starts[] = {
		{ SPARE_OWN, 5, 5, false },    { SPARE_OWN, 5, 4, true },
		{ SPARE_FOREIGN, 1, 5, true }, { SPARE_FOREIGN, 0, 5, false },
		{ SPARE_UNKNOWN, 0, 5, true },
	};
	struct store_fix *fix = *state;
	struct path folder = path_in(fix->folder, SPARE_FOLDER);
	struct spare spare = { .folder = folder.s, .is_raft = true };
	unsigned n_kept = 0;
	char kept[64];

	change_and_tick(fix, &spare);
	for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
		spare.may_update = false;
		spare.origin = starts[i].origin;
		spare.found.revision = starts[i].of_copy;
		spare.opened_revision = starts[i].of_store;
		change_and_tick(fix, &spare);
		change_and_tick(fix, &spare);
		snprintf(kept, sizeof(kept), SPARE_FOLDER ".old.%u/data.mdb", n_kept);
		assert_int_equal(starts[i].is_kept, path_find(fix->folder, kept));
		n_kept += starts[i].is_kept;
	}
}

STORE_TEST(a_copy_that_appears_while_the_peer_runs_is_kept)
{
	struct store_fix *fix = *state;
	struct path folder = path_in(fix->folder, SPARE_FOLDER);
	struct spare spare = { .folder = folder.s };

	change_and_tick(fix, &spare);
	assert_int_equal(0, path_write_atomic(path_in(folder.s, "data.mdb").s, "x", 1, 0600, NULL));
	change_and_tick(fix, &spare);
	assert_true(path_has(fix->folder, SPARE_FOLDER ".old.0/data.mdb"));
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
