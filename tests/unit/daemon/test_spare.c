#include "tests/lib/unit.h"

#include "daemon/spare.h"
#include "store/bulk.h"
#include "tests/lib/store_fixture.h"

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
