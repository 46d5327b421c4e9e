#include "tests/lib/unit.h"

#include <sodium.h>

#include "archive/disk/pack_format.h"
#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"
#include "types/car.h"

static size_t bytes_read; /* from the archive */
static size_t n_reads, readable_max = SIZE_MAX;

int __real_path_read_at(int fd, void *data, size_t n, uint64_t at);
int __wrap_path_read_at(int fd, void *data, size_t n, uint64_t at);

int __wrap_path_read_at(int fd, void *data, size_t n, uint64_t at)
{
	bytes_read += n;
	n_reads++;
	if (n > readable_max)
		return -EIO;
	return __real_path_read_at(fd, data, n, at);
}

/* Saves, and reads the dump and each block back. */
static void round_trip(struct fixture *f)
{
	const struct path snapshot = fixture_save(f);

	assert_true(fixture_dump_is(f, &f->dump));
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, 0);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
	assert_true(fixture_dump_is(f, &f->dump));
}

/* Reads a pack as another program would. Returns the number of its blocks, without the index. */
static size_t count_blocks(const char *path)
{
	uint8_t digest[crypto_hash_sha256_BYTES];
	char digits[2 * sizeof(digest) + 1];
	struct buf pack = BUF_INIT(0);
	struct car_block block;
	struct pb_reader car;
	size_t n = 0;
	int r;

	assert_int_equal(0, path_read(path, PACK_BYTES_MAX, &pack, NULL));
	crypto_hash_sha256(digest, pack.data, pack.len);
	assert_non_null(
	    strstr(path, sodium_bin2hex(digits, sizeof(digits), digest, sizeof(digest))));
	for (car = pb_reader_of(pack.data, pack.len); (r = car_next(&car, &block)) == 1;)
		n++;
	assert_int_equal(0, r);
	buf_deinit(&pack);
	return n - 1;
}

static void assert_no_snapshot(struct fixture *f)
{
	assert_int_equal(ARCHIVE_FAILED, archive_job_state(f->job, NULL));
	assert_int_equal(0, fixture_list(f->folder.s, ".car").n);
	assert_int_equal(0, fixture_list(f->packs.s, ".tmp").n);
}

ARCHIVE_TEST(a_save_stores_each_block_once_in_private_car_files_that_have_their_hashes_as_names)
{
	struct model_block *file = model_pin_file(f, "file", 3, 1000),
			   *leaf = model_child(f, file, 1);
	struct model_block *children[] = { file, leaf, file };
	struct model_block *list = model_pin(f, model_parent(f, CODEC_DAG_CBOR, children, 3), "");
	struct file_list packs;

	leaf->reach = ARCHIVE_FROM_PEERS;
	list->reach = ARCHIVE_FROM_KUBO;
	round_trip(f);
	assert_counter(f, ARCHIVE_PINS_DONE, 2);
	assert_int_equal(1, fixture_copies(f, file));
	assert_int_equal(1, fixture_copies(f, leaf));
	assert_int_equal(1, fixture_copies(f, list));
	assert_int_equal(3, count_blocks(fixture_pack_of(f, &leaf->data, NULL).s));
	packs = fixture_list(f->packs.s, "");
	/* the leaves, the blocks with links of two copies, and the parts of the snapshot */
	assert_int_equal(4, packs.n);
	assert_int_equal(0600, folder_mode(f->packs.s, packs.names[0]));
	assert_int_equal(0600, folder_mode(f->folder.s, "2027-01-03T02-00-00Z.car"));
}

ARCHIVE_TEST(a_second_save_fetches_and_writes_only_the_change_and_reads_no_leaves)
{
	struct model_block *children[] = { model_pin_file(f, "old", 20, 50000),
					   model_leaf(f, 3000) };
	uint64_t before;

	fixture_save(f);
	before = fixture_list(f->packs.s, "").bytes;
	children[0]->reach = FIXTURE_LOST;
	model_pin(f, model_parent(f, CODEC_DAG_PB, children, 2), "new");
	bytes_read = 0;
	fixture_save(f);
	assert_int_equal(2, f->n_fetched);
	assert_in_range(bytes_read, 1, 5000);
	assert_in_range(fixture_list(f->packs.s, "").bytes - before, 3000, 5000);
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(snapshots_share_the_unchanged_pages_of_their_dumps_but_none_needs_another)
{
	const struct model_block *removed = model_pin(f, model_leaf(f, 20), "first");
	struct path first;

	for (unsigned i = 0; i < 4000; i++)
		model_pin(f, model_leaf(f, 20), "");
	first = fixture_save(f);
	model_unpin(f, removed);
	fixture_save(f);
	assert_in_range(archive_job_counter(f->job, ARCHIVE_BYTES_DONE), 1, f->dump.len / 30);
	assert_int_equal(0, unlink(first.s));
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_true(fixture_dump_is(f, &f->dump));
}

ARCHIVE_TEST(a_pin_whose_line_is_larger_than_a_page_is_saved)
{
	struct buf name = BUF_INIT(0);

	buf_printf(&name, "%*s", (int)PIN_BYTES_MAX - 1000, "long");
	buf_terminate(&name);
	model_pin(f, model_leaf(f, 20), "before");
	model_pin(f, model_leaf(f, 20), (const char *)name.data);
	model_pin(f, model_leaf(f, 20), "after");
	buf_deinit(&name);
	round_trip(f);
}

ARCHIVE_TEST(a_pack_ends_at_16384_blocks_and_serves_the_next_save_after_an_interruption)
{
	const struct model_block *file = model_pin_file(f, "many", 16384 + 10, 16);

	f->cancel_at = 16384 + 5;
	assert_run(f, ARCHIVE_SAVE, -EINTR);
	assert_no_snapshot(f);
	assert_int_equal(16384,
			 count_blocks(fixture_pack_of(f, &model_child(f, file, 0)->data, NULL).s));
	fixture_save(f);
	assert_int_equal(1 + 10, f->n_fetched);
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(a_pack_with_the_longest_cids_ends_when_its_index_is_full)
{
	struct model_block *leaves[1100];
	char text[CID_BYTES_MAX];

	for (unsigned i = 0; i < 1100; i++) {
		const int n = snprintf(text, sizeof(text), "%*u", CID_BYTES_MAX - 5, i);

		leaves[i] = model_add(f, CODEC_RAW, MULTIHASH_IDENTITY, text, (size_t)n);
	}
	assert_int_equal(CID_BYTES_MAX, leaves[0]->cid.len);
	model_pin(f, model_parent(f, CODEC_DAG_CBOR, leaves, 1100), "");
	model_pin_with(f, &leaves[0]->cid, "", ",\"max_depth\":0");
	round_trip(f);
	assert_int_equal(4, fixture_list(f->packs.s, "").n);
}

ARCHIVE_TEST(no_block_is_written_that_is_too_large_to_be_read)
{
	model_pin(f, model_leaf(f, PACK_BLOCK_MAX + 1), "too large");
	assert_run(f, ARCHIVE_SAVE, -EFBIG);
	assert_no_snapshot(f);
	buf_reset(&f->dump);
	model_pin(f, model_leaf(f, PACK_BLOCK_MAX), "largest");
	round_trip(f);
}

ARCHIVE_TEST(a_direct_pin_has_only_its_own_block_and_does_not_vouch_for_a_recursive_one)
{
	struct model_block *leaf = model_leaf(f, 100),
			   *root = model_parent(f, CODEC_DAG_PB, &leaf, 1);

	model_pin_with(f, &root->cid, "", ",\"max_depth\":0");
	round_trip(f);
	assert_int_equal(1, fixture_copies(f, root));
	assert_int_equal(0, fixture_copies(f, leaf));
	model_unpin(f, root);
	model_pin(f, root, "");
	round_trip(f);
	assert_int_equal(1, fixture_copies(f, leaf));
}

ARCHIVE_TEST(both_versions_of_a_cid_share_their_blocks)
{
	const struct model_block *file = model_pin_file(f, "version 1", 2, 100);
	struct cid old;

	assert_int_equal(0, cid_from_bytes(file->cid.bytes + 2, 34, &old, NULL));
	model_pin_with(f, &old, "version 0", ",\"max_depth\":-1");
	round_trip(f);
	assert_int_equal(1, fixture_copies(f, file));
}

ARCHIVE_TEST(empty_and_inline_blocks_and_unknown_codecs_and_hashes_are_saved_and_survive_a_prune)
{
	struct model_block *leaf = model_leaf(f, 100),
			   *list = model_parent(f, CODEC_DAG_CBOR, &leaf, 1);
	struct model_block *children[] = {
		model_add(f, CODEC_DAG_CBOR, MULTIHASH_IDENTITY, list->data.data, list->data.len),
		model_add(f, CODEC_RAW, MULTIHASH_IDENTITY, "", 0),
		model_add(f, CODEC_RAW, MULTIHASH_SHA2_256, "", 0),
		model_add(f, CODEC_RAW, MULTIHASH_BLAKE3, "unhashed", 8),
		model_add(f, CODEC_DAG_PB, MULTIHASH_SHA2_256, "\xff is no protobuf", 16),
		model_parent(f, CODEC_DAG_JSON, NULL, 0),
	};

	buf_append(&children[0]->links, list->links.data, list->links.len);
	model_pin(f, model_parent(f, CODEC_DAG_JSON, children, 6), "odd");
	fixture_save(f);
	assert_int_equal(8, f->n_fetched);
	assert_counter(f, ARCHIVE_BLOCKS_UNHASHED, 1);
	model_pin_file(f, "other", 1, 100);
	round_trip(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_BLOCKS_UNHASHED, 1);
	assert_int_equal(1, fixture_copies(f, leaf));
}

ARCHIVE_TEST(a_tree_of_20000_levels_that_each_link_twice_is_saved_and_proven)
{
	struct model_block *leaf = model_leaf(f, 100), *top = leaf;

	for (unsigned i = 0; i < 20000; i++)
		top = model_parent(f, CODEC_DAG_CBOR, (struct model_block *[]){ top, top }, 2);
	model_pin(f, top, "deep");
	fixture_save(f);
	assert_int_equal(0, unlink(fixture_pack_of(f, &leaf->data, NULL).s));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_true(fixture_result_has(f, "missing", "deep"));
}

ARCHIVE_TEST(a_snapshot_that_lacks_a_block_says_so_and_has_all_the_rest)
{
	struct model_block *file = model_pin_file(f, "film", 3, 100),
			   *lost = model_child(f, file, 0);
	const struct path snapshot = path_in(f->folder.s, "2027-01-03T02-00-00Z.incomplete.car");

	model_pin(f, model_parent(f, CODEC_DAG_PB, &file, 1), "above");
	model_pin_file(f, "whole", 1, 100);
	lost->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_int_equal(ARCHIVE_INCOMPLETE, archive_job_state(f->job, NULL));
	assert_int_equal(1, f->n_dumps);
	assert_counter(f, ARCHIVE_PINS_MISSING, 2);
	assert_true(fixture_result_has(f, "missing", cid_text(&file->cid).s));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_true(fixture_result_has(f, "broken", "[]"));
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "whole").s, 0);
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "film").s, -EIO);
	assert_run(f, ARCHIVE_PRUNE, 0);

	lost->reach = ARCHIVE_FROM_PEERS;
	fixture_save(f);
	assert_int_equal(1, f->n_fetched);
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(a_retry_writes_nothing_until_the_missing_content_is_back)
{
	struct model_block *work = model_leaf(f, 10);
	struct file_list packs;

	model_pin(f, work, "work")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	packs = fixture_list(f->packs.s, ".car");
	model_pin_file(f, "photos", 4, 1000);
	f->daily.is_retry = true;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_true(fixture_result_has(f, "missing", "work"));
	assert_true(fixture_packs_are(f, &packs));
	assert_int_equal(1, fixture_list(f->folder.s, ".car").n);
	work->reach = 0;
	fixture_save(f);
	assert_int_equal(2, fixture_list(f->folder.s, ".car").n);
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(a_retry_that_stays_incomplete_adds_no_snapshot_but_the_next_one_uses_what_it_has_got)
{
	struct model_block *work = model_leaf(f, 10), *film = model_leaf(f, 10);

	model_pin(f, work, "work")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	work->reach = 0;
	model_pin(f, film, "film")->reach = FIXTURE_LOST;
	f->daily.is_retry = true;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_int_equal(1, fixture_list(f->folder.s, ".car").n);
	work->reach = FIXTURE_LOST;
	film->reach = 0;
	f->daily.is_retry = false;
	fixture_save(f);
}

ARCHIVE_TEST(an_older_snapshot_may_lack_more_pins_than_a_result_lists)
{
	for (unsigned i = 0; i < ARCHIVE_LISTED_MAX + 100; i++)
		model_pin(f, model_leaf(f, 20), "a \\\"name\\\"\\n]}\\u0000")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_counter(f, ARCHIVE_PINS_MISSING, ARCHIVE_LISTED_MAX + 100);
	buf_reset(&f->dump);
	model_pin_file(f, "whole", 1, 100);
	fixture_save(f);
	assert_run(f, ARCHIVE_CHECK, 0);
}

ARCHIVE_TEST(a_folder_with_unstored_changes_makes_the_snapshot_incomplete)
{
	struct path snapshot;

	model_pin_file(f, "notes", 1, 100);
	model_pin_file(f, "other", 1, 100);
	f->unstored = "notes";
	assert_run(f, ARCHIVE_SAVE, -EIO);
	snapshot = f->job->snapshot;
	assert_non_null(strstr(snapshot.s, ".incomplete.car"));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_true(fixture_result_has(f, "missing", "[{\"cid\":null,\"name\":\"notes\"}]"));
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "notes").s, -EIO);
	assert_run_at(f, ARCHIVE_CHECK, path_in(snapshot.s, "other").s, 0);

	f->unstored = "no UTF-8: \xff";
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_int_equal(ARCHIVE_INCOMPLETE, archive_job_state(f->job, NULL));
}

static struct model_block *racing;
static unsigned n_races;

/* Replaces a pin, and collects its content. */
static void race(struct fixture *f)
{
	if (f->n_dumps > n_races)
		return;
	racing->reach = FIXTURE_LOST;
	model_unpin(f, racing);
	racing = model_pin(f, model_leaf(f, 100), "racing");
}

ARCHIVE_TEST(a_save_takes_up_to_three_dumps_if_pins_are_removed_and_collected_meanwhile)
{
	model_pin_file(f, "steady", 5, 100);
	racing = model_pin(f, model_leaf(f, 100), "racing");
	f->after_dump = race;
	n_races = 3;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_int_equal(3, f->n_dumps);
	assert_int_equal(6, f->n_fetched);
	assert_counter(f, ARCHIVE_PINS_MISSING, 1);
	n_races = 2;
	round_trip(f);
}

ARCHIVE_TEST(a_snapshot_that_is_renamed_stays_the_newest_until_the_next_save)
{
	model_pin_file(f, "first", 1, 100);
	fixture_save(f);
	model_pin_file(f, "second", 1, 100);
	assert_int_equal(0, rename(fixture_save(f).s, path_in(f->folder.s, "kept.car").s));
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_true(fixture_dump_is(f, &f->dump));
	model_pin_file(f, "third", 1, 100);
	f->time = FIXTURE_START;
	fixture_save(f);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_true(fixture_dump_is(f, &f->dump));
}

ARCHIVE_TEST(a_new_snapshot_is_the_newest_also_if_the_clock_was_set_back)
{
	model_pin_file(f, "first", 1, 100);
	fixture_save(f);
	f->time = FIXTURE_START;
	assert_non_null(strstr(fixture_save(f).s, "/2027-01-03T02-00-01Z.car"));
	model_pin_file(f, "second", 1, 100);
	f->time = 1;
	assert_non_null(strstr(fixture_save(f).s, "/2027-01-03T02-00-02Z.car"));
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_true(fixture_dump_is(f, &f->dump));
}

ARCHIVE_TEST(adjacent_leaves_are_read_together_and_singly_if_that_fails)
{
	const size_t n_leaves = 200, leaf_bytes = 20000;
	struct path snapshot;

	model_pin_file(f, "file", n_leaves, leaf_bytes);
	snapshot = fixture_save(f);
	bytes_read = n_reads = 0;
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, 0);
	assert_in_range(n_reads, 1, n_leaves / 5);
	assert_in_range(bytes_read, n_leaves * leaf_bytes, n_leaves * leaf_bytes * 11 / 10);

	n_reads = 0;
	readable_max = leaf_bytes;
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, 0);
	readable_max = SIZE_MAX;
	assert_in_range(n_reads, n_leaves, n_leaves + n_leaves / 5);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
}
