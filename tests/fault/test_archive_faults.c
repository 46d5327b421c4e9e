/* Each allocation of a save, a check and a prune fails in turn. tests/sim/test_archive_sim.c has
 * the faults of the disk. */
#include "tests/lib/unit.h"

#include <jansson.h>

#include "tests/lib/folder.h"
#include "tests/lib/refusing_malloc.h"
#include "tests/unit/archive/archive_fixture.h"

void *__wrap_reallocarray(void *p, size_t n, size_t size);
int __wrap_fsync(int fd);

void *__wrap_reallocarray(void *p, size_t n, size_t size)
{
	return __wrap_realloc(p, n * size);
}

/* Thousands of syncs would take minutes on a slow disk. */
int __wrap_fsync(int fd)
{
	return 0;
}

/* Makes an archive with garbage, an incomplete and a complete snapshot, and adds a further pin.
 * Returns a block of the incomplete pin. */
static const struct model_block *prepare(struct fixture *f)
{
	struct model_block *partial, *leaf = model_leaf(f, 100);

	folder_empty(f->folder.s);
	buf_reset(&f->dump);
	model_pin_file(f, "garbage", 1, 100);
	assert_int_equal(0, unlink(fixture_save(f).s));
	buf_reset(&f->dump);
	partial = model_pin_file(f, "partial", 2, 100);
	model_child(f, partial, 0)->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	model_unpin(f, partial);
	model_pin(f, model_parent(f, CODEC_DAG_JSON, &leaf, 1), "with an \\u0065scape");
	fixture_save(f);
	model_pin(f, model_parent(f, CODEC_DAG_JSON, &leaf, 1), "new");
	model_pin_file(f, "new", 2, 100);
	return model_child(f, partial, 1);
}

static void fail_each_allocation(struct fixture *f, enum archive_command command)
{
	unsigned n = 0;

	for (bool has_hit = true; has_hit;) {
		const struct model_block *kept = prepare(f);
		int r;

		refuse_at = ++n;
		r = fixture_run(f, command, NULL);
		has_hit = refuse_at == 0;
		refuse_at = 0;
		if (r != 0 && (r != -ENOMEM || !has_hit))
			fail_msg("allocation %u: %s", n, f->error.msg);
		assert_int_equal(2 + (command == ARCHIVE_SAVE && r == 0),
				 fixture_list(f->folder.s, ".car").n);
		assert_int_equal(0, fixture_list(f->packs.s, ".tmp").n);
		assert_true(fixture_copies(f, kept) > 0);
		assert_run(f, ARCHIVE_CHECK, 0);
		assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
		assert_run(f, command, 0);
	}
	assert_true(n > 20);
}

ARCHIVE_TEST(a_save_without_memory_leaves_no_snapshot)
{
	fail_each_allocation(f, ARCHIVE_SAVE);
}

ARCHIVE_TEST(a_check_without_memory_reports_no_damage)
{
	fail_each_allocation(f, ARCHIVE_CHECK);
}

ARCHIVE_TEST(a_prune_without_memory_deletes_nothing_that_is_needed)
{
	fail_each_allocation(f, ARCHIVE_PRUNE);
}

static void *refuse(size_t n)
{
	errno = ENOMEM;
	return NULL;
}

ARCHIVE_TEST(a_snapshot_is_not_called_broken_because_the_json_parser_lacks_memory)
{
	int r;

	prepare(f);
	json_set_alloc_funcs(refuse, free);
	r = fixture_run(f, ARCHIVE_PRUNE, NULL);
	json_set_alloc_funcs(malloc, free);
	assert_int_equal(-ENOMEM, r);
}
