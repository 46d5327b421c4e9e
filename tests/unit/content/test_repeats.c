/* Stamps, merges and changes trees whose few blocks have trillions of paths. A walk along the paths
 * would not end. */
#include "tests/lib/unit.h"

#include <stdio.h>

#include "content/overlay/stamping.h"
#include "tests/unit/content/overlay_peer.h"
#include "types/unixfs_internal.h"

#define WIDTH_MAX 256
#define MEMORY_MAX ((size_t)100 << 20)

static struct err error;
static struct build build;
static struct version_vector heads[2];
static struct buf results; /* struct merged */
static unsigned blocks_put;

static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	const struct buf *bytes = osim_block(cid->bytes, cid->len);

	buf_reset(ret);
	return buf_append(ret, bytes->data, bytes->len);
}

static int put_block(void *arg, const struct cid *cid, const void *data, size_t n)
{
	blocks_put++;
	osim_add_block(cid, data, n);
	return 0;
}

static void begin_build(void)
{
	static const struct version_io io = { .error = &error,
					      .get_block = get_block,
					      .put_block = put_block };

	build_deinit(&build);
	build = (struct build){ .limits = &overlay_usual_limits,
				.io = &io,
				.stamps = true,
				.memory.left = MEMORY_MAX };
	error = (struct err){ 0 };
	blocks_put = 0;
}

static int begin(void **state)
{
	peer_start(1);
	return 0;
}

static int end(void **state)
{
	merged_free_all(&results);
	version_vector_deinit(&heads[0]);
	version_vector_deinit(&heads[1]);
	build_deinit(&build);
	build = (struct build){ 0 };
	peer_stop();
	return 0;
}

#define REPEATS_TEST(name) TEST_WITH(name, begin, end)

/* ---- trees ---- */

static struct stored add_block(struct buf *block)
{
	struct stored stored;

	peer_add_block(CODEC_DAG_PB, 1, block, 0, &stored);
	buf_deinit(block);
	return stored;
}

static struct stored add_file(const char *text, uint32_t mode)
{
	struct buf block = BUF_INIT(0);

	assert_int_equal(
	    0, unixfs_write_leaf(text, strlen(text), &(struct unixfs){ .mode = mode }, &block));
	return add_block(&block);
}

/* Adds a folder, or a shard with @fanout slots. The names are hexadecimal numbers with @suffix. */
static struct stored add_folder(const struct stored *children, unsigned n, const char *suffix,
				unsigned fanout, uint32_t mode)
{
	struct buf block = BUF_INIT(0);
	struct pb_writer w;
	char name[16];

	for (unsigned i = 0; i < n; i++) {
		snprintf(name, sizeof(name), "%0*X%s", fanout == 16 ? 1 : 2, i, suffix);
		w = pb_writer_of(&block);
		pb_put_bytes(&w, LINK_HASH, children[i].cid.bytes, children[i].cid.len);
		pb_put_bytes(&w, LINK_NAME, name, strlen(name));
		pb_embed(&w, NODE_LINKS, w.before);
		assert_int_equal(0, pb_end(&w));
	}
	w = pb_writer_of(&block);
	pb_put_uint(&w, DATA_TYPE, fanout ? TYPE_SHARD : TYPE_FOLDER);
	pb_put_uint(&w, DATA_HASH, fanout ? MURMUR3 : 0);
	pb_put_uint(&w, DATA_FANOUT, fanout);
	pb_put_uint(&w, DATA_MODE, mode);
	pb_embed(&w, NODE_DATA, w.before);
	assert_int_equal(0, pb_end(&w));
	return add_block(&block);
}

/* Puts @height folders or shards above @tree. Each has @width links to the one below. */
static struct stored add_levels(struct stored tree, unsigned height, unsigned width,
				unsigned fanout)
{
	static struct stored children[WIDTH_MAX];

	while (height-- > 0) {
		for (unsigned i = 0; i < width; i++)
			children[i] = tree;
		tree = add_folder(children, width, "", fanout, 0);
	}
	return tree;
}

/* Adds a folder whose shards all lead to one shard with the file "name". */
static struct stored add_shards(const char *text, unsigned fanout, unsigned height)
{
	const struct stored file = add_file(text, 0);

	return add_levels(add_folder(&file, 1, "name", fanout, 0), height, fanout, fanout);
}

/* Adds levels of 48 distinct folders that each link to all folders below, rotated by @turn for each
 * folder. A comparison of two such trees meets each folder of one with each folder of the other. */
static struct stored add_lattice(const char *text, unsigned turn)
{
	enum {
		WIDTH = 48
	};
	static struct stored below[WIDTH], level[WIDTH], children[WIDTH];

	for (unsigned i = 0; i < WIDTH; i++)
		below[i] = add_levels(add_file(text, 0), 1, 1, 0);
	for (unsigned height = 0; height < 6; height++) {
		for (unsigned i = 0; i < WIDTH; i++) {
			for (unsigned k = 0; k < WIDTH; k++)
				children[k] = below[(k + i * turn) % WIDTH];
			level[i] = add_folder(children, WIDTH, "", 0, 0700 + i);
		}
		memcpy(below, level, sizeof(below));
	}
	return below[0];
}

/* ---- versions ---- */

/* Stamps @tree as an edit of heads[@side], which it replaces. Each side has one actor. */
static void edit(unsigned side, const char *name, struct stored tree)
{
	const struct stamping stamping = { &build,
					   { version_vector_stamp(&heads[side]).number + 1,
					     actor_of(ACTOR_EDIT, (uint64_t)4 << side) },
					   "host" };
	struct edit change = { .base = &heads[side], .name = name };
	struct version_vector next = { .n_seen = 0 };
	struct link root;

	begin_build();
	assert_int_equal(0, build_link(&build, &tree.cid, 0, &change.root));
	assert_int_equal(0, stamp_edit(&stamping, &change, &root, &next));
	assert_int_equal(0, build_send(&build, &root));
	assert_int_equal(0, error.code);
	version_vector_deinit(&heads[side]);
	heads[side] = next;
}

static const struct version_vector *merged(void)
{
	return &((const struct merged *)(void *)results.data)->vector;
}

static int merge_heads(void)
{
	const struct own_actors own = osim_actors(&osim.here);
	struct stamping stamping = { &build, .host = own.host };
	int r;

	begin_build();
	assert_int_equal(0, merge_next_stamp(heads, 2, 0, &own, &stamping.stamp));
	r = merge_versions(&stamping, heads, 2, &own, &results);
	if (r < 0)
		return r;
	assert_null(merge_check_invariants(&stamping, heads, 2, &results));
	return build_send(&build, &((const struct merged *)(void *)results.data)->root);
}

static int merge_new_folders(const char *name, struct stored left, struct stored right)
{
	edit(0, name, left);
	edit(1, name, right);
	return merge_heads();
}

static unsigned count_conflicts(const struct version_vector *vector)
{
	unsigned n = 0;

	version_vector_each_conflict (path, vector)
		n++;
	return n;
}

/* ---- tests ---- */

REPEATS_TEST(each_pair_of_folders_is_merged_once)
{
	assert_int_equal(0, merge_new_folders("site", add_levels(add_file("a", 0), 12, 10, 0),
					      add_levels(add_file("b", 0), 12, 10, 0)));
	assert_int_equal(12, blocks_put);
	assert_int_equal(VERSION_VECTOR_CONFLICTS_MAX, count_conflicts(merged()));
	assert_true(merged()->has_more_conflicts);
}

REPEATS_TEST(a_conflict_in_a_repeated_folder_is_listed_at_each_path)
{
	const struct stored left = add_levels(add_file("a", 0), 1, 1, 0);
	const struct stored right = add_levels(add_file("b", 0), 1, 1, 0);
	unsigned i = 0;
	char start[32];

	assert_int_equal(
	    0, merge_new_folders("site", add_levels(left, 2, 3, 0), add_levels(right, 2, 3, 0)));
	version_vector_each_conflict (path, merged()) {
		snprintf(start, sizeof(start), "%02u/%02u/00.conflict-", i / 3, i % 3);
		assert_memory_equal(start, path, strlen(start));
		i++;
	}
	assert_int_equal(9, i);
	assert_false(merged()->has_more_conflicts);
}

REPEATS_TEST(each_pair_of_folders_is_stamped_once_and_the_result_is_merged_with_a_deletion)
{
	struct stamp born;

	edit(0, "site", add_levels(add_file("a", 0), 200, 2, 0));
	born = heads[0].root.born;
	assert_int_equal(0, version_vector_copy(&heads[1], &heads[0]));
	edit(0, "site", add_levels(add_file("b", 0), 200, 2, 0));
	assert_int_equal(200, blocks_put);
	assert_true(stamp_equal(born, heads[0].root.born));
	edit(1, "site", add_folder(NULL, 0, "", 0, 0));
	assert_int_equal(0, merge_heads());
	assert_int_equal(200, blocks_put);
	assert_int_equal(0, count_conflicts(merged()));
}

REPEATS_TEST(each_pair_of_folders_in_two_repositories_is_compared_once)
{
	assert_int_equal(0,
			 merge_new_folders("site.git", add_levels(add_file("a", 0600), 12, 10, 0),
					   add_levels(add_file("a", 0644), 12, 10, 0)));
	assert_int_equal(sizeof(struct merged), results.len); /* there is no conflict copy */
}

static void assert_refused(struct stored left, struct stored right)
{
	assert_int_equal(-E2BIG, merge_new_folders("site", left, right));
	assert_non_null(strstr(error.msg, "over 262144 entries"));
}

REPEATS_TEST(a_merge_of_repeated_shards_is_refused)
{
	assert_refused(add_shards("a", 256, 6), add_shards("b", 256, 6));
}

REPEATS_TEST(a_merge_of_too_many_pairs_of_the_same_folders_is_refused)
{
	assert_refused(add_lattice("a", 0), add_lattice("b", 1));
}

REPEATS_TEST(the_limit_does_not_apply_to_distinct_blocks)
{
	const size_t size = (size_t)1 << 20;
	struct cid cid;

	begin_build();
	for (unsigned i = 0; i < 1000; i++) {
		cid_of_block(CODEC_DAG_PB, &i, sizeof(i), &cid);
		for (unsigned k = 0; k < BUILD_READS_PER_BLOCK; k++)
			assert_int_equal(0, build_count_work(&build, &cid, size, size));
	}
	assert_int_equal(0, build_count_work(&build, &cid, size, BUILD_REPEATED_BYTES));
	assert_int_equal(-E2BIG, build_count_work(&build, &cid, size, 1));
}

REPEATS_TEST(an_edit_beyond_the_limit_is_stored_as_if_it_had_written_every_file)
{
	const struct stored small = add_levels(add_file("new", 0), 1, 1, 0);
	const struct stored old[] = { add_levels(add_file("old", 0), 1, 1, 0),
				      add_shards("a", 256, 6) };
	const struct stored new[] = { small, add_shards("b", 256, 6) };
	const struct link link = { small.cid.bytes, small.cid.len };
	const struct known_block *known;
	struct stamp first;

	edit(0, "site", add_folder(old, 2, "", 0, 0));
	first = version_vector_stamp(&heads[0]);
	assert_int_equal(0, version_vector_copy(&heads[1], &heads[0]));
	edit(0, "site", add_folder(new, 2, "", 0, 0));
	assert_true(heads[0].root.born.number > first.number);
	assert_true(version_vector_supersedes(&heads[0], &heads[1]));
	/* No inode may get the stamped block of the first attempt, which was not uploaded. */
	known = build_find(&build, &link);
	assert_true(!known || !known->replacement.cid);
}

REPEATS_TEST(a_change_reads_each_shard_of_a_foreign_folder_once)
{
	const struct stored file = add_file("new", 0);
	struct folder_edit change = { "new", 3, { file.cid.bytes, file.cid.len } };
	const struct base base = { .cid = add_shards("a", 16, 12).cid };
	struct unixfs folder;
	struct link root;
	bool differs;

	begin_build();
	assert_int_equal(0, build_folder(&build, &base, &change, 1, NULL, &root, &differs));
	assert_int_equal(0, build_send(&build, &root));
	osim_decode(root.cid, root.cid_len, &folder);
	assert_int_equal(2, folder.n_links);
}

REPEATS_TEST(a_change_deep_in_a_file_of_repeated_blocks_is_refused)
{
	struct base base = { .cid = add_file("x", 0).cid, .size = 1 };
	struct link root;

	for (unsigned height = 0; height < 60; height++) {
		const uint64_t sizes[] = { base.size, base.size };
		struct buf block = BUF_INIT(0);

		for (size_t i = 0; i < 2; i++)
			assert_int_equal(0, unixfs_write_child(&base.cid, 0, &block));
		assert_int_equal(0, unixfs_write_parent(sizes, 2, NULL, &block));
		base.cid = add_block(&block).cid;
		base.size *= 2;
	}
	begin_build();
	assert_int_equal(-EFBIG, build_file(&build, 1, 0, &base, base.size - 1,
					    &(struct unixfs){ .mode = 0644 }, &root));
	assert_non_null(strstr(error.msg, "repeats its blocks too often"));
}
