#include "tests/lib/unit.h"

#include <errno.h>

#include "store/bulk.h"
#include "store/copy.h"
#include "tests/lib/store_fixture.h"

static void put(struct store_fix *f, unsigned i)
{
	struct store_txn *t = store_fix_write(f);
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, i, "x");
	store_fix_set(t, &p, 1);
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

static uint64_t pins_of_copy(const char *folder)
{
	const struct store_options so = {
		.folder = folder, .map_size = 1u << 28, .max_readers = 1, .read_only = true
	};
	struct store_info info;
	struct err e = { 0 };
	struct store *s;

	if (store_open(&so, NULL, &s, &e) < 0)
		fail_msg("%s", e.msg);
	assert_int_equal(0, store_info_read(s, &info));
	store_close(s);
	return info.pins;
}

STORE_TEST(a_copy_never_has_a_part_of_an_import)
{
	struct store_fix *f = *state;
	const struct bulk_progress half = { .offset = 1, .end = 2 };
	const struct path folder = path_in(f->folder, "copy"), other = path_in(f->folder, "other");
	struct err e = { 0 };
	struct store_txn *t;

	put(f, 1);
	assert_int_equal(0, store_copy(f->store, folder.s, &e));
	t = store_fix_write(f);
	assert_int_equal(0, bulk_progress_set(t, &half));
	assert_int_equal(0, store_commit(t));
	put(f, 2);
	assert_int_equal(-EINPROGRESS, store_copy(f->store, folder.s, &e));
	assert_int_equal(1, pins_of_copy(folder.s));
	assert_int_equal(-EINPROGRESS, store_copy(f->store, other.s, &e));
	assert_int_equal(-1, access(other.s, F_OK)); /* refused before anything is written */
	t = store_fix_write(f);
	assert_int_equal(0, bulk_progress_clear(t));
	assert_int_equal(0, store_commit(t));
	assert_int_equal(0, store_copy(f->store, folder.s, &e));
	assert_int_equal(2, pins_of_copy(folder.s));
}
