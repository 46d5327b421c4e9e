#include "tests/lib/unit.h"

#include <fcntl.h>

#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"

/* Follows the advice of a check that has found damage. */
static void repair(struct fixture *f, unsigned n_fetched)
{
	fixture_save(f);
	assert_int_equal(n_fetched, f->n_fetched);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
}

ARCHIVE_TEST(a_check_finds_a_rotten_leaf_and_the_next_save_fetches_only_that)
{
	const struct model_block *file = model_pin_file(f, "rotten", 3, 100);
	struct path snapshot;

	model_pin_file(f, "whole", 3, 100);
	snapshot = fixture_save(f);
	fixture_rot(f, &model_child(f, file, 1)->data);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_counter(f, ARCHIVE_PINS_MISSING, 1);
	assert_true(fixture_result_has(f, "missing", "rotten"));
	assert_int_equal(1, fixture_list(f->packs.s, ".damaged").n);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "whole").s, 0);
	repair(f, 1);
}

ARCHIVE_TEST(a_check_finds_a_changed_bit_in_each_byte_of_a_pack_or_a_snapshot)
{
	const struct model_block *leaf = model_pin(f, model_leaf(f, 20), "");
	const struct path snapshot = fixture_save(f), pack = fixture_pack_of(f, &leaf->data, NULL);
	struct stat st;

	assert_int_equal(0, stat(snapshot.s, &st));
	for (off_t offset = 0; offset < st.st_size; offset++) {
		fixture_flip(snapshot.s, offset);
		assert_run(f, ARCHIVE_CHECK, -EIO);
		fixture_flip(snapshot.s, offset);
	}
	assert_int_equal(0, stat(pack.s, &st));
	for (off_t offset = 0; offset < st.st_size; offset++) {
		fixture_flip(pack.s, offset);
		assert_run(f, ARCHIVE_CHECK, -EIO);
		assert_counter(f, ARCHIVE_PINS_MISSING, 1 - fixture_copies(f, leaf));
		assert_int_equal(
		    0, rename(path_in(f->packs.s, fixture_list(f->packs.s, ".damaged").names[0]).s,
			      pack.s));
		fixture_flip(pack.s, offset);
	}
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(a_truncated_pack_supplies_the_blocks_before_its_end)
{
	const struct model_block *file = model_pin_file(f, "file", 5, 100);
	struct path pack;
	off_t offset;

	fixture_save(f);
	pack = fixture_pack_of(f, &model_child(f, file, 3)->data, &offset);
	assert_int_equal(0, truncate(pack.s, offset + 99));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	repair(f, 2);
}

ARCHIVE_TEST(the_next_save_replaces_a_missing_or_empty_pack_without_a_check)
{
	const struct model_block *file = model_pin_file(f, "file", 3, 100);
	struct path pack;

	fixture_save(f);
	pack = fixture_pack_of(f, &model_child(f, file, 0)->data, NULL);
	assert_int_equal(0, unlink(pack.s));
	repair(f, 3);
	assert_int_equal(0, truncate(pack.s, 0));
	repair(f, 3);
}

ARCHIVE_TEST(a_save_that_finds_a_rotten_block_relies_on_nothing_in_its_pack)
{
	const struct model_block *file;
	struct path pack, snapshot;

	model_pin_file(f, "proven before the damage is found", 1, 100);
	file = model_pin_file(f, "rotten", 1, 100);
	fixture_save(f);
	pack = fixture_pack_of(f, &file->data, NULL);
	fixture_rot(f, &file->data);
	snapshot = fixture_save(f);
	assert_int_equal(1, f->n_fetched);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 1);
	assert_int_equal(0, unlink(pack.s));
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, 0);
}

ARCHIVE_TEST(two_damaged_copies_of_a_pack_both_stay_and_make_a_whole_one)
{
	const struct model_block *file = model_pin_file(f, "file", 2, 100);

	for (unsigned i = 0; i < 2; i++) {
		fixture_save(f);
		fixture_rot(f, &model_child(f, file, i)->data);
		assert_run(f, ARCHIVE_CHECK, -EIO);
	}
	assert_counter(f, ARCHIVE_PINS_MISSING, 0);
	assert_int_equal(2, fixture_list(f->packs.s, ".damaged").n);
	assert_run(f, ARCHIVE_PRUNE, 0);
	repair(f, 0);
}

ARCHIVE_TEST(the_name_of_its_pack_reveals_a_rotten_block_with_an_unknown_hash)
{
	struct model_block *block = model_add(f, CODEC_RAW, MULTIHASH_BLAKE3, "unhashed", 8);
	struct path snapshot;

	model_pin(f, block, "");
	snapshot = fixture_save(f);
	fixture_rot(f, &block->data);
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, -EIO);
	repair(f, 1);
	assert_int_equal(1, fixture_copies(f, block));
}

ARCHIVE_TEST(a_rotten_list_of_the_links_of_an_unknown_codec_is_damage)
{
	struct model_block *leaf = model_leaf(f, 100);
	const struct model_block *root =
	    model_pin(f, model_parent(f, CODEC_DAG_JSON, &leaf, 1), "");

	fixture_save(f);
	fixture_rot(f, &root->links);
	assert_run(f, ARCHIVE_PRUNE, -EIO);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	repair(f, 1);
}

ARCHIVE_TEST(a_rotten_page_of_the_dump_costs_only_its_own_pins)
{
	for (unsigned i = 0; i < 200; i++)
		model_pin(f, model_leaf(f, 20), "");
	fixture_save(f);
	fixture_rot(f, &(struct buf){ .data = f->dump.data, .len = 50 });
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_in_range(archive_job_counter(f->job, ARCHIVE_PINS_DONE), 150, 199);
	/* An import of a part of the dump would remove the other pins. */
	assert_null(archive_job_dump(f->job));
	repair(f, 0);
}

ARCHIVE_TEST(a_check_names_an_older_snapshot_that_lacks_more_than_it_admits)
{
	const struct model_block *removed = model_pin(f, model_leaf(f, 100), "removed");

	model_pin(f, model_leaf(f, 100), "admitted")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	buf_reset(&f->dump);
	model_pin_file(f, "present", 1, 100);
	fixture_save(f);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_int_equal(0, unlink(fixture_pack_of(f, &removed->data, NULL).s));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_true(fixture_result_has(f, "broken", "02-00-00Z.incomplete.car\"]"));
	assert_true(fixture_result_has(f, "missing", "removed"));
	assert_counter(f, ARCHIVE_PINS_MISSING, 1);
}

ARCHIVE_TEST(the_check_of_one_snapshot_lists_it_if_it_is_rotten_or_lacks_more_than_it_admits)
{
	const struct model_block *removed = model_pin(f, model_leaf(f, 100), "removed");
	struct path snapshot;

	model_pin(f, model_leaf(f, 100), "admitted")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	snapshot = f->job->snapshot;
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, -EIO);
	assert_int_equal(0, archive_job_broken(f->job));
	fixture_flip(snapshot.s, -1);
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, -EIO);
	assert_int_equal(1, archive_job_broken(f->job));
	fixture_flip(snapshot.s, -1);
	assert_int_equal(0, unlink(fixture_pack_of(f, &removed->data, NULL).s));
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "removed").s, -EIO);
	assert_true(fixture_result_has(f, "broken", "02-00-00Z.incomplete.car\"]"));
}

/* The check of a snapshot does not compare the packs with their names. */
static void expect_damage(struct fixture *f, const struct path *snapshot, const struct path *pack)
{
	assert_run_at(f, ARCHIVE_CHECK, snapshot->s, -EIO);
	assert_int_equal(
	    0,
	    rename(path_in(f->packs.s, fixture_list(f->packs.s, ".damaged").names[0]).s, pack->s));
}

ARCHIVE_TEST(a_rotten_leaf_is_found_at_any_place_among_those_that_are_hashed_together)
{
	const struct model_block *file = model_pin_file(f, "file", 30, 1000);
	const struct path snapshot = fixture_save(f);

	for (size_t i = 0; i < 30; i++) {
		off_t offset;
		const struct path pack =
		    fixture_pack_of(f, &model_child(f, file, i)->data, &offset);

		fixture_flip(pack.s, offset);
		expect_damage(f, &snapshot, &pack);
		fixture_flip(pack.s, offset);
	}
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(an_intact_leaf_with_its_cid_does_not_count_in_the_place_of_another_one)
{
	const struct model_block *file = model_pin_file(f, "file", 30, 1000);
	const struct model_block *other = model_child(f, file, 0);
	const struct path snapshot = fixture_save(f);
	off_t offset;
	const struct path pack = fixture_pack_of(f, &model_child(f, file, 20)->data, &offset);
	const int fd = open(pack.s, O_WRONLY | O_CLOEXEC);

	assert_int_equal(other->cid.len,
			 pwrite(fd, other->cid.bytes, other->cid.len, offset - other->cid.len));
	assert_int_equal(other->data.len, pwrite(fd, other->data.data, other->data.len, offset));
	close(fd);
	expect_damage(f, &snapshot, &pack);
}

/* ---- names that are given back ---- */

/* Renames @pack as a check would, and returns its new path. */
static struct path misname(const struct path *pack, const char *suffix)
{
	struct path path = *pack;

	strcpy(strrchr(path.s, '.'), suffix);
	assert_int_equal(0, rename(pack->s, path.s));
	return path;
}

ARCHIVE_TEST(a_check_gives_an_intact_pack_its_name_back)
{
	const struct model_block *file = model_pin_file(f, "file", 3, 100);
	struct file_list packs;

	model_pin(f, model_add(f, CODEC_RAW, MULTIHASH_BLAKE3, "unhashed", 8), "");
	fixture_save(f);
	packs = fixture_list(f->packs.s, "");
	for (unsigned i = 0; i < packs.n; i++) {
		const struct path pack = path_in(f->packs.s, packs.names[i]);

		misname(&pack, i == 0 ? ".1.damaged" : ".damaged");
	}
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
	assert_true(fixture_packs_are(f, &packs));
	fixture_save(f);
	assert_int_equal(1, fixture_copies(f, file));
}

ARCHIVE_TEST(an_intact_pack_takes_its_name_from_a_later_copy_of_which_only_a_rotten_one_stays)
{
	const struct model_block *leaf = model_pin(f, model_leaf(f, 100), "");
	struct path pack;
	off_t offset;

	fixture_save(f);
	pack = fixture_pack_of(f, &leaf->data, &offset);
	for (unsigned is_rotten = 0; is_rotten < 2; is_rotten++) {
		misname(&pack, ".damaged");
		fixture_save(f);
		if (is_rotten)
			fixture_flip(pack.s, offset);
		assert_run(f, ARCHIVE_CHECK, is_rotten ? -EIO : 0);
		assert_counter(f, ARCHIVE_PACKS_DAMAGED, is_rotten);
		assert_int_equal(is_rotten, fixture_list(f->packs.s, ".damaged").n);
		assert_string_equal(pack.s, fixture_pack_of(f, &leaf->data, NULL).s);
	}
}

ARCHIVE_TEST(a_pack_that_was_written_with_a_wrong_block_stays_damaged_despite_its_right_hash)
{
	struct model_block *leaf = model_pin(f, model_leaf(f, 100), "");

	leaf->data.data[99] ^= 1;
	fixture_save(f);
	leaf->data.data[99] ^= 1;
	assert_run(f, ARCHIVE_CHECK, -EIO);
	fixture_save(f);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 1);
	assert_int_equal(1, fixture_list(f->packs.s, ".damaged").n);
}
