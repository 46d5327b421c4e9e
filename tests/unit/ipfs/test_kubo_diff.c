/* kubo_fetch_diff, with blocks in memory. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>

#include "tests/fakes/requests_fake.h"
#include "types/byte_map.h"
#include "types/unixfs_write.h"
#include "util/bump.h"

#define NO_LIMIT UINT_MAX
#define FILES 1000
#define LEAVES 100

static struct byte_map blocks; /* It has a struct buf for each CID. */
static struct bump memory = { .left = SIZE_MAX };

static void *copy_of(const void *p, size_t n)
{
	void *copy = bump_alloc(&memory, n);

	assert_non_null(copy);
	return memcpy(copy, p, n);
}

static int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	const struct buf block = { .data = copy_of(p, n), .len = n };

	return byte_map_put(&blocks, copy_of(cid->bytes, cid->len), cid->len,
			    copy_of(&block, sizeof(block)));
}

static const uint8_t *find(const struct cid *cid, size_t *ret_n)
{
	const struct buf *block = byte_map_get(&blocks, cid->bytes, cid->len);

	*ret_n = block ? block->len : 0;
	return block ? block->data : NULL;
}

static int forget_blocks(void **state)
{
	byte_map_deinit(&blocks);
	blocks = (struct byte_map){ 0 };
	bump_free_all(memory.chunks);
	memory = (struct bump){ .left = SIZE_MAX };
	return 0;
}

struct tree {
	struct cid cid;
	uint64_t bytes, blocks;
};

static struct tree add_block(struct buf *block, uint64_t bytes, uint64_t below)
{
	struct tree tree = { .bytes = bytes, .blocks = below + block->len };

	cid_of_block(CODEC_DAG_PB, block->data, block->len, &tree.cid);
	assert_int_equal(0, put_block(NULL, &tree.cid, block->data, block->len));
	buf_deinit(block);
	return tree;
}

static struct tree add_leaf(unsigned content)
{
	struct buf block = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_leaf(&content, sizeof(content), NULL, &block));
	return add_block(&block, sizeof(content), 0);
}

static struct tree add_parent(const struct tree *parts, size_t n)
{
	struct buf block = BUF_INIT(0);
	uint64_t sizes[LEAVES], bytes = 0, below = 0;

	for (size_t i = 0; i < n; i++) {
		assert_int_equal(0, unixfs_write_child(&parts[i].cid, parts[i].blocks, &block));
		sizes[i] = parts[i].bytes;
		bytes += parts[i].bytes;
		below += parts[i].blocks;
	}
	assert_int_equal(0, unixfs_write_parent(sizes, n, NULL, &block));
	return add_block(&block, bytes, below);
}

/* Its leaves have the numbers from @first on. */
static struct tree add_file(unsigned first)
{
	static struct tree leaves[LEAVES];

	for (unsigned i = 0; i < LEAVES; i++)
		leaves[i] = add_leaf(first + i);
	return add_parent(leaves, LEAVES);
}

static struct tree add_folder(const struct tree *trees, size_t n)
{
	static struct unixfs_entry entries[FILES];
	struct tree folder = { .bytes = 0 };
	char name[24];

	for (size_t i = 0; i < n; i++) {
		const size_t name_len = (size_t)snprintf(name, sizeof(name), "%04zu", i);

		entries[i] =
		    (struct unixfs_entry){ trees[i].cid.bytes, trees[i].cid.len,
					   copy_of(name, name_len), name_len, trees[i].blocks };
	}
	assert_int_equal(
	    0, unixfs_write_folder(entries, n, NULL, put_block, NULL, &folder.cid, &folder.blocks));
	return folder;
}

/* It has FILES small files, of which the first @changed differ from the usual ones. */
static struct tree add_site(unsigned changed)
{
	static struct tree files[FILES];

	for (unsigned i = 0; i < FILES; i++)
		files[i] = add_leaf(i < changed ? FILES + i : i);
	return add_folder(files, FILES);
}

static struct diff_result diff(struct tree from, struct tree to, unsigned rounds_max)
{
	return requests_fake_diff(&from.cid, &to.cid, find, rounds_max);
}

TEST_WITH(only_the_changed_files_are_fetched_and_all_at_once, NULL, forget_blocks)
{
	const struct tree old[] = { add_site(0), add_file(5000) };
	const struct tree new[] = { add_site(100), old[1] };
	const struct diff_result result = diff(add_folder(old, 2), add_folder(new, 2), NO_LIMIT);

	assert_int_equal(0, result.status);
	assert_int_equal(2 + 100, result.fetched);
	assert_int_equal(100, result.most_at_once);
}

TEST_WITH(the_leaves_of_a_replaced_file_stay_in_kubo, NULL, forget_blocks)
{
	const struct diff_result result = diff(add_file(0), add_file(LEAVES / 2), NO_LIMIT);

	assert_int_equal(0, result.status);
	assert_int_equal(1 + LEAVES / 2, result.fetched);
	assert_int_equal(1, result.transferred);
}

TEST_WITH(a_diff_has_a_limited_number_of_requests, NULL, forget_blocks)
{
	const struct diff_result result = diff(add_site(0), add_site(FILES), NO_LIMIT);

	assert_int_equal(1 + FILES, result.fetched);
	assert_int_equal(128, result.most_at_once);
}

TEST_WITH(a_part_that_repeats_is_fetched_once, NULL, forget_blocks)
{
	static struct tree parts[LEAVES];
	struct tree hole = add_leaf(0);

	for (int height = 1; height <= 6; height++) {
		for (size_t i = 0; i < LEAVES; i++)
			parts[i] = hole;
		hole = add_parent(parts, LEAVES);
	}
	assert_int_equal(7, diff(add_leaf(1), hole, NO_LIMIT).fetched);
}

/* Each of its folders links twice to the one below. */
static struct tree add_doubling_folder(unsigned content, unsigned height)
{
	struct tree tree = add_leaf(content);

	while (height-- > 0)
		tree = add_folder((struct tree[]){ tree, tree }, 2);
	return tree;
}

TEST_WITH(trees_that_differ_along_very_many_paths_are_left_to_pin_add, NULL, forget_blocks)
{
	const struct diff_result result =
	    diff(add_doubling_folder(0, 40), add_doubling_folder(1, 40), NO_LIMIT);

	assert_int_equal(-EFBIG, result.status);
	assert_in_range(result.fetched, 1, 41);
	assert_int_equal(
	    0, diff(add_doubling_folder(0, 3), add_doubling_folder(1, 3), NO_LIMIT).status);
}

TEST_WITH(small_files_that_got_the_same_content_are_no_repeated_paths, NULL, forget_blocks)
{
	static struct tree files[FILES];

	for (unsigned i = 0; i < FILES; i++)
		files[i] = add_leaf(FILES);
	assert_int_equal(0, diff(add_site(0), add_folder(files, FILES), NO_LIMIT).status);
}

TEST_WITH(without_the_old_tree_all_blocks_are_fetched, NULL, forget_blocks)
{
	struct tree absent;

	cid_of_block(CODEC_DAG_PB, "absent", 6, &absent.cid);
	assert_int_equal(1 + LEAVES, diff(absent, add_file(0), NO_LIMIT).fetched);
}

TEST_WITH(a_block_that_nobody_has_ends_the_diff, NULL, forget_blocks)
{
	struct tree new[] = { { .blocks = 1 }, add_site(FILES) };
	struct diff_result result;

	cid_of_block(CODEC_DAG_PB, "absent", 6, &new[0].cid);
	result = diff(add_leaf(0), add_folder(new, 2), NO_LIMIT);
	assert_int_equal(-ETIMEDOUT, result.status);
	assert_int_equal(3, result.fetched);
}

TEST_WITH(a_diff_can_be_cancelled_at_any_step, NULL, forget_blocks)
{
	const struct tree old = add_site(0), new = add_site(FILES);
	const unsigned rounds = diff(old, new, NO_LIMIT).rounds;

	for (unsigned round = 0; round < rounds; round++) {
		const struct diff_result result = diff(old, new, round);

		assert_int_equal(-ECANCELED, result.status);
		assert_int_equal(round + 1, result.rounds);
	}
}
