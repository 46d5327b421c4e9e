#include "tests/lib/unit.h"

#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"

static void assert_changes_nothing(struct fixture *f, int status)
{
	const struct file_list before = fixture_list(f->packs.s, "");

	assert_run(f, ARCHIVE_PRUNE, status);
	assert_counter(f, ARCHIVE_BYTES_FREED, 0);
	assert_counter(f, ARCHIVE_BYTES_DONE, 0);
	assert_true(fixture_packs_are(f, &before));
}

/* Prunes, checks, and requires that a second prune has nothing to do. */
static void prune(struct fixture *f)
{
	const uint64_t before = fixture_list(f->packs.s, "").bytes;

	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_counter(f, ARCHIVE_BYTES_FREED, before - fixture_list(f->packs.s, "").bytes);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_changes_nothing(f, 0);
}

/* Leaves packs that no snapshot needs. */
static void make_garbage(struct fixture *f)
{
	const struct model_block *file = model_pin_file(f, "garbage", 2, 100);

	assert_int_equal(0, unlink(fixture_save(f).s));
	model_unpin(f, file);
}

ARCHIVE_TEST(content_stays_until_its_last_snapshot_is_removed_even_if_that_was_renamed)
{
	const struct model_block *old = model_pin(f, model_leaf(f, 1000), "old");
	const struct path renamed = path_in(f->folder.s, "before the move.CAR");

	model_pin_file(f, "kept", 2, 100);
	assert_int_equal(0, rename(fixture_save(f).s, renamed.s));
	model_unpin(f, old);
	fixture_save(f);
	prune(f);
	assert_int_equal(1, fixture_copies(f, old));
	assert_int_equal(0, unlink(renamed.s));
	prune(f);
	assert_int_equal(0, fixture_copies(f, old));
}

ARCHIVE_TEST(a_large_pack_is_rewritten_when_a_fifth_of_it_is_unused)
{
	struct model_block *leaves[9];
	struct path snapshot;

	for (unsigned i = 0; i < 9; i++)
		leaves[i] = model_pin(f, model_leaf(f, 150000), "");
	snapshot = fixture_save(f);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(0, unlink(snapshot.s));
		model_unpin(f, leaves[i]);
		snapshot = fixture_save(f);
		prune(f);
		assert_int_equal(i == 0, fixture_copies(f, leaves[0]));
	}
}

ARCHIVE_TEST(small_packs_are_joined)
{
	for (unsigned i = 0; i < 20; i++) {
		model_pin_file(f, "", 2, 100);
		fixture_save(f);
	}
	assert_int_equal(60, fixture_list(f->packs.s, "").n);
	prune(f);
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
}

ARCHIVE_TEST(a_prune_refuses_without_a_snapshot)
{
	make_garbage(f);
	assert_changes_nothing(f, -ENOENT);
}

ARCHIVE_TEST(a_prune_refuses_while_a_snapshot_is_unreadable)
{
	struct path snapshot;

	make_garbage(f);
	model_pin_file(f, "file", 2, 100);
	snapshot = fixture_save(f);
	fixture_save(f);
	fixture_flip(snapshot.s, -1);
	assert_changes_nothing(f, -EIO);
	assert_true(fixture_result_has(f, "broken", "02-01-00Z.car\"]"));
	assert_int_equal(0, truncate(snapshot.s, 0));
	assert_changes_nothing(f, -EIO);
	assert_int_equal(0, unlink(snapshot.s));
	assert_int_equal(0, symlink("unmounted", snapshot.s));
	assert_changes_nothing(f, -ENOENT);
	assert_int_equal(0, unlink(snapshot.s));
	prune(f);
}

ARCHIVE_TEST(a_prune_refuses_while_a_needed_pack_is_missing)
{
	const struct path aside = path_in(f->root.s, "aside");
	const struct model_block *blocks[2];

	make_garbage(f);
	blocks[0] = model_pin_file(f, "file", 2, 100);
	blocks[1] = model_child(f, blocks[0], 0);
	fixture_save(f);
	for (unsigned i = 0; i < 2; i++) {
		const struct path pack = fixture_pack_of(f, &blocks[i]->data, NULL);

		assert_int_equal(0, rename(pack.s, aside.s));
		assert_changes_nothing(f, -EIO);
		assert_int_equal(0, rename(aside.s, pack.s));
	}
	prune(f);
}

ARCHIVE_TEST(a_prune_stops_at_a_rotten_block_that_it_would_move)
{
	const struct model_block *file = model_pin_file(f, "file", 2, 100);

	make_garbage(f);
	fixture_save(f);
	fixture_rot(f, &model_child(f, file, 0)->data);
	assert_run(f, ARCHIVE_PRUNE, -EIO);
	assert_true(fixture_result_has(f, "error", "archive/check"));
	assert_int_equal(1, fixture_copies(f, model_child(f, file, 1)));
}

/* Saves a leaf in two packs, as when two archives are copied into one folder. Returns the pack that
 * has nothing else, and that a prune therefore prefers. */
static struct path duplicate(struct fixture *f, struct model_block *leaf)
{
	const struct path aside = path_in(f->root.s, "aside");
	struct path pack;

	model_pin(f, leaf, "twice");
	fixture_save(f);
	pack = fixture_pack_of(f, &leaf->data, NULL);
	assert_int_equal(0, rename(pack.s, aside.s));
	make_garbage(f);
	assert_int_equal(0, rename(aside.s, pack.s));
	assert_int_equal(2, fixture_copies(f, leaf));
	return pack;
}

ARCHIVE_TEST(a_prune_keeps_one_of_two_copies)
{
	struct model_block *leaf = model_leaf(f, 1000);

	duplicate(f, leaf);
	prune(f);
	assert_int_equal(1, fixture_copies(f, leaf));
}

ARCHIVE_TEST(a_prune_never_deletes_an_intact_copy_in_favour_of_a_rotten_one)
{
	struct model_block *leaf = model_leaf(f, 1000);

	fixture_flip(duplicate(f, leaf).s, 500);
	assert_changes_nothing(f, -EIO);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	prune(f);
	assert_int_equal(1, fixture_copies(f, leaf));
}

ARCHIVE_TEST(a_prune_rewrites_a_pack_whose_index_was_damaged)
{
	const struct model_block *file = model_pin_file(f, "file", 2, 100);

	fixture_save(f);
	prune(f);
	fixture_flip(fixture_pack_of(f, &file->data, NULL).s, -10);
	assert_changes_nothing(f, -EIO);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	prune(f);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
}
