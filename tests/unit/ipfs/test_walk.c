/* Which blocks a walk reads: its invariants on random trees, and its costs for usual changes. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "ipfs/walk/walk.h"
#include "tests/lib/seed.h"
#include "tests/unit/ipfs/tree_fixture.h"
#include "types/unixfs_write.h"

#define CASES 300
#define TAKEN_MAX 256
#define WIDTH_MAX 8
#define FILES 1000
#define KIB 1024
#define MIB (1024 * 1024)

static unsigned next_id;

static unsigned random_below(size_t n)
{
	return (unsigned)(seed_word() % n);
}

/* ---- running a walk ---- */

struct run {
	/* With 0, the walk has TAKEN_MAX blocks at a time, which end together, as after a round
	 * trip. Otherwise it has this many, which end in random order. */
	unsigned random_width;
	unsigned ends_max; /* The run stops after this many blocks, unless this is 0. */
	const struct node *base;
	const struct block_marks *marks;
	const struct walk_position *resume;
	bool gives_all_paths;

	unsigned n_tree, n_base, rounds;
	uint64_t bytes;
	bool has_position, lacks_paths;
	struct walk_position position;
	struct block_marks new_marks;
};

static void end_block(struct run *run, struct walk *walk, struct walk_block *block)
{
	struct dag_links links;
	struct node *node;
	struct cid cid;

	walk_block_cid(block, &cid);
	node = tree_find(&cid);
	assert_non_null(node);
	run->bytes += node->cost;
	run->n_base += block->is_of_base;
	run->n_tree += !block->is_of_base;
	node->n_reads += !block->is_of_base;
	if (node->is_bad && !block->is_of_base)
		walk_mark(walk, block, true);
	assert_int_equal(0, dag_links_begin(&links, cid_codec(&cid), node->data, node->n));
	assert_int_equal(0, walk_end_block(walk, block, node->is_bad ? NULL : &links, node->cost));
}

static void run_walk(struct run *run, const struct node *root)
{
	const size_t width = run->random_width ? run->random_width : TAKEN_MAX;
	struct walk_block *taken[TAKEN_MAX];
	struct walk walk;
	size_t n = 0;

	assert_int_equal(
	    0, walk_init(&walk, &(struct walk_options){ .root = &root->cid,
							.base = run->base ? &run->base->cid : NULL,
							.marks = run->marks,
							.resume = run->resume,
							.gives_all_paths = run->gives_all_paths }));
	for (; run->ends_max == 0 || run->n_tree < run->ends_max; run->rounds++) {
		while (n < width && (taken[n] = walk_next(&walk)))
			n++;
		if (n == 0) {
			assert_int_equal(0, walk.bytes_left);
			break;
		}
		if (run->random_width) {
			const size_t i = random_below(n);

			end_block(run, &walk, taken[i]);
			taken[i] = taken[--n];
			continue;
		}
		for (size_t i = 0; i < n; i++)
			end_block(run, &walk, taken[i]);
		n = 0;
	}
	run->lacks_paths = walk.lacks_paths;
	run->has_position = walk_position(&walk, &run->position);
	assert_int_equal(0, walk_export_marks(&walk, &run->new_marks));
	walk_deinit(&walk);
}

/* Sets is_seen for the blocks that a full walk reaches. */
static void visit(struct node *node)
{
	if (node->is_seen)
		return;
	node->is_seen = true;
	for (size_t i = 0; i < node->n_children && !node->is_bad; i++)
		visit(node->children[i]);
}

static void see(struct node *root)
{
	for (struct node *node = tree_nodes; node; node = node->next)
		node->is_seen = false;
	visit(root);
}

/* The blocks of @root that can be reached and read become the base, and nothing has been read. */
static void take_as_base(struct node *root)
{
	see(root);
	for (struct node *node = tree_nodes; node; node = node->next) {
		node->is_in_base = node->is_seen && !node->is_bad;
		node->n_reads = 0;
	}
}

/* Each block of @root must have been read once, or be an intact part of the base. */
static void wants_covered(struct node *root)
{
	see(root);
	assert_int_equal(1, root->n_reads);
	for (const struct node *node = tree_nodes; node; node = node->next) {
		assert_in_range(node->n_reads, 0, node->is_seen);
		if (node->is_seen && !node->is_in_base)
			assert_int_equal(1, node->n_reads);
	}
}

/* ---- random trees ---- */

static uint64_t claim_wrongly(uint64_t size)
{
	const uint64_t claims[] = { 0, 1, size / 2, 2 * size, seed_word(), UINT64_MAX, size, size };

	return claims[random_below(sizeof(claims) / sizeof(*claims))];
}

static struct node *any_node(void)
{
	struct node *node = tree_nodes;

	for (unsigned i = random_below(100); i > 0 && node->next; i--)
		node = node->next;
	return node;
}

static struct node *random_parent(struct node *const *children, size_t n)
{
	switch (random_below(6)) {
	case 0:
		return tree_cbor(children, n);
	case 1:
		return tree_file(children, n);
	default:
		return tree_folder(children, n);
	}
}

static struct node *random_tree(unsigned height)
{
	struct node *children[WIDTH_MAX];
	const size_t n = 1 + random_below(5);

	if (height < 3 && tree_nodes && random_below(5) == 0)
		return any_node();
	if (height == 0 && random_below(3) == 0) {
		next_id++;
		return tree_block(CODEC_RAW, &next_id, sizeof(next_id));
	}
	if (height == 0)
		return tree_large_leaf(++next_id, 4 + random_below((size_t)1 << random_below(21)));
	for (size_t i = 0; i < n; i++)
		children[i] = random_tree(random_below(4) ? height - 1 : 0);
	return random_parent(children, n);
}

/* Returns a tree in which parts of @old are edited, renamed, removed, moved or copied. */
static struct node *random_change(const struct node *old)
{
	struct node *children[WIDTH_MAX];
	size_t n = 0;

	for (size_t i = 0; i < old->n_children; i++) {
		struct node *child = old->children[i];
		const unsigned choice = random_below(10);

		if (choice == 0)
			continue;
		if (choice <= 3)
			child = random_change(child);
		else if (choice == 4 && child->n_children > 0)
			child = child->children[random_below(child->n_children)];
		else if (choice == 5)
			child = FOLDER(child);
		children[n++] = child;
	}
	if (n == 0 || (n < WIDTH_MAX && random_below(2)))
		children[n++] = random_below(2) ? any_node() : random_tree(random_below(3));
	if (random_below(3) == 0) {
		const size_t i = random_below(n);
		struct node *first = children[0];

		children[0] = children[i];
		children[i] = first;
	}
	return random_parent(children, n);
}

static struct node *begin_case(void)
{
	tree_forget(NULL);
	tree_claim = random_below(3) == 0 ? claim_wrongly : NULL;
	return random_tree(4);
}

static unsigned random_width(void)
{
	return 1 + random_below(random_below(2) ? 3 : 64);
}

TEST_WITH(each_block_is_read_once_or_is_part_of_the_base, seed_start, tree_forget)
{
	unsigned n_skipped = 0;

	for (unsigned i = 0; i < CASES; i++) {
		struct node *base = begin_case(), *root = random_change(base);
		struct run full = { .random_width = random_width() };
		struct run run = { .random_width = random_width(), .base = base };

		run_walk(&full, root);
		wants_covered(root);
		take_as_base(base);
		/* A block of the base that has become unreadable costs only time. */
		see(root);
		for (struct node *node = tree_nodes; node; node = node->next)
			node->is_bad = !node->is_seen && random_below(20) == 0;
		run_walk(&run, root);
		wants_covered(root);
		n_skipped += full.n_tree - run.n_tree;
		block_marks_deinit(&full.new_marks);
		block_marks_deinit(&run.new_marks);
	}
	assert_true(n_skipped > 10 * CASES);
}

/* A bad block is never part of the base, so wants_covered demands that the walk finds it. Blocks
 * that the base has not reached become bad or readable between the walks. */
TEST_WITH(with_marks_a_walk_finds_the_same_bad_blocks_as_a_full_walk, seed_start, tree_forget)
{
	for (unsigned i = 0; i < CASES; i++) {
		struct node *root = begin_case(), *base = NULL;
		struct block_marks marks = { 0 };

		for (unsigned version = 0; version < 5; version++) {
			struct run run = { .random_width = random_width(),
					   .base = base,
					   .marks = &marks };

			for (struct node *node = tree_nodes; node; node = node->next)
				if (!node->is_in_base)
					node->is_bad = random_below(node->is_bad ? 2 : 12) == 0;
			run_walk(&run, root);
			wants_covered(root);
			block_marks_deinit(&marks);
			marks = run.new_marks;
			take_as_base(base = root);
			root = random_below(3) == 0 ? root : random_change(root);
		}
		block_marks_deinit(&marks);
	}
}

TEST_WITH(a_walk_that_is_resumed_again_and_again_reads_each_block, seed_start, tree_forget)
{
	for (unsigned i = 0; i < CASES; i++) {
		struct node *root = begin_case();
		struct walk_position position = { 0 };
		bool has_position = true;

		/* Some trees are deeper than a position. */
		for (unsigned depth = random_below(4) ? 0 : WALK_POSITION_MAX - 2; depth > 0;
		     depth--)
			root = FOLDER(random_tree(0), root, random_tree(0));
		for (unsigned n = 1; has_position; n += 1 + random_below(4)) {
			struct run run = { .random_width = random_width(),
					   .ends_max = n,
					   .resume = &position };

			run_walk(&run, root);
			has_position = run.has_position;
			position = run.position;
			block_marks_deinit(&run.new_marks);
		}
		see(root);
		for (const struct node *node = tree_nodes; node; node = node->next)
			assert_int_equal(node->is_seen, node->n_reads > 0);
	}
}

/* ---- costs ---- */

static struct node *small_file(void)
{
	return tree_large_leaf(++next_id, 100 + random_below(10000));
}

static struct node *small_files(size_t n)
{
	static struct node *files[FILES];

	for (size_t i = 0; i < n; i++)
		files[i] = small_file();
	return tree_folder(files, n);
}

static struct node *large_file(size_t mib)
{
	static struct node *parts[UNIXFS_FILE_WIDTH];

	for (size_t i = 0; i < 4 * mib; i++)
		parts[i] = tree_large_leaf(++next_id, UNIXFS_LEAF_BYTES);
	return tree_file(parts, 4 * mib);
}

/* Returns a folder of about 15 MB. */
static struct node *album(void)
{
	return FOLDER(small_files(400), large_file(10), small_files(400));
}

/* Returns @folder with @child in place of its entry @index. */
static struct node *with_entry(const struct node *folder, size_t index, struct node *child)
{
	static struct node *entries[FILES];

	for (size_t i = 0; i < folder->n_children; i++)
		entries[i] = i == index ? child : folder->children[i];
	return tree_folder(entries, folder->n_children);
}

static struct node *edited(const struct node *old_album)
{
	return with_entry(old_album, 0, with_entry(old_album->children[0], 7, small_file()));
}

static struct run compare(struct node *base, struct node *root)
{
	struct run run = { .base = base };

	take_as_base(base);
	run_walk(&run, root);
	wants_covered(root);
	block_marks_deinit(&run.new_marks);
	return run;
}

TEST_WITH(a_new_file_and_an_edit_in_a_sibling_folder_cost_a_few_blocks, seed_start, tree_forget)
{
	struct node *a = album(), *b = album(), *c = album();
	const struct run run = compare(FOLDER(a, b, c), FOLDER(small_file(), a, edited(b), c));

	assert_int_equal(5, run.n_tree);
	assert_in_range(run.n_base, 3, 5);
}

TEST_WITH(a_large_move_reads_nothing_that_was_moved, seed_start, tree_forget)
{
	struct node *a = album(), *b = album(), *moved = FOLDER(large_file(20), small_files(50));
	const struct run run = compare(FOLDER(FOLDER(a, moved), FOLDER(b)),
				       FOLDER(FOLDER(a), FOLDER(FOLDER(moved), b)));

	assert_int_equal(4, run.n_tree);
	assert_in_range(run.n_base, 3, 8);
}

TEST_WITH(folders_that_exchange_their_names_are_recognised, seed_start, tree_forget)
{
	struct node *a = album(), *b = album(), *c = album();
	struct run run = compare(FOLDER(a, b, c), FOLDER(c, a, b));

	assert_int_equal(2, run.n_tree + run.n_base);
	run = compare(FOLDER(a, b, c), FOLDER(edited(c), edited(a), edited(b)));
	assert_int_equal(10, run.n_tree);
	assert_in_range(run.n_base, 7, 14);
}

TEST_WITH(removed_files_cost_about_one_mib_at_most, seed_start, tree_forget)
{
	struct node *a = album();
	const struct run run = compare(FOLDER(small_files(FILES), a), FOLDER(edited(a)));

	assert_int_equal(4, run.n_tree);
	assert_in_range(run.n_base, 3, 260);
	assert_in_range(run.bytes, 0, MIB + 256 * KIB);
}

/* The edited folder has grown, so its links are seen before those of its earlier version. */
TEST_WITH(unchanged_files_do_not_pay_for_reading_removed_ones, seed_start, tree_forget)
{
	static struct node *kept[FILES], *removed[FILES];
	struct node *old;
	struct run run;

	for (size_t i = 0; i < FILES; i++) {
		kept[i] = tree_large_leaf(++next_id, 50 * KIB);
		removed[i] = tree_large_leaf(++next_id, 200 * KIB);
	}
	old = tree_folder(kept, FILES);
	run = compare(FOLDER(old, tree_folder(removed, FILES)),
		      FOLDER(with_entry(old, 7, tree_large_leaf(++next_id, 100 * KIB))));
	assert_int_equal(3, run.n_tree);
	assert_in_range(run.bytes, 0, 2 * MIB);
}

TEST_WITH(a_changed_file_costs_its_new_leaves, seed_start, tree_forget)
{
	struct node *old = large_file(20), *parts[80];
	struct run run;

	for (size_t i = 0; i < 80; i++)
		parts[i] = i < 70 ? old->children[i + 10] : tree_large_leaf(++next_id, 256 * KIB);
	run = compare(old, tree_file(parts, 80));
	assert_int_equal(1 + 10, run.n_tree);
	assert_int_equal(1, run.n_base);
}

/* Each of its folders links twice to the one below. */
static struct node *doubling_folder(unsigned height)
{
	struct node *tree = small_file();

	while (height-- > 0)
		tree = FOLDER(tree, tree);
	return tree;
}

TEST_WITH(a_tree_with_very_many_paths_costs_only_its_blocks, seed_start, tree_forget)
{
	const struct run run = compare(doubling_folder(45), doubling_folder(45));

	assert_int_equal(46, run.n_tree);
	assert_in_range(run.n_base, 1, 46);
}

TEST_WITH(many_changed_small_files_need_few_round_trips, seed_start, tree_forget)
{
	const struct run run = compare(small_files(FILES), small_files(FILES));

	assert_int_equal(1 + FILES, run.n_tree);
	assert_in_range(run.rounds, 1, 20);
}

TEST_WITH(new_roots_of_many_large_files_need_few_round_trips, seed_start, tree_forget)
{
	struct node *old[100], *new[ARRAY_LEN(old)];

	for (size_t i = 0; i < ARRAY_LEN(old); i++) {
		struct node *parts[20];

		for (size_t part = 0; part < ARRAY_LEN(parts); part++)
			parts[part] = tree_large_leaf(++next_id, UNIXFS_LEAF_BYTES - 100 * i);
		old[i] = tree_file(parts, ARRAY_LEN(parts));
		new[i] = tree_file(parts, ARRAY_LEN(parts) - 1);
	}
	assert_in_range(
	    compare(tree_folder(old, ARRAY_LEN(old)), tree_folder(new, ARRAY_LEN(new))).rounds, 1,
	    10);
}

TEST_WITH(many_changed_folders_need_few_round_trips, seed_start, tree_forget)
{
	static struct node *old[FILES], *new[FILES];
	struct run run;

	for (size_t i = 0; i < FILES; i++) {
		old[i] = small_files(5);
		new[i] = with_entry(old[i], 2, small_file());
	}
	run = compare(tree_folder(old, FILES), tree_folder(new, FILES));
	assert_in_range(run.n_tree, 1 + 2 * FILES, 3 * FILES);
	assert_in_range(run.rounds, 1, 50);
}

TEST_WITH(with_marks_only_the_path_to_a_bad_block_is_read_again, seed_start, tree_forget)
{
	struct node *root = FOLDER(album(), album());
	struct run first = { 0 }, second = { .base = root, .marks = &first.new_marks };

	root->children[1]->children[1]->children[5]->is_bad = true;
	run_walk(&first, root);
	run_walk(&second, root);
	assert_int_equal(4, second.n_tree);
	assert_in_range(second.n_base, 3, 4);
	block_marks_deinit(&first.new_marks);
	block_marks_deinit(&second.new_marks);
}

/* ---- positions and paths ---- */

TEST_WITH(a_resumed_walk_reads_only_the_path_to_its_position_again, seed_start, tree_forget)
{
	struct node *root = FOLDER(small_files(10), small_files(10), small_files(10));
	struct run first = { .random_width = 1, .ends_max = 1 + 11 + 1 + 4 };
	struct run brief = { .random_width = 1, .ends_max = 1, .resume = &first.position };
	struct run second = { .resume = &brief.position };

	run_walk(&first, root);
	assert_true(first.has_position);
	assert_int_equal(2, first.position.n);
	assert_int_equal(1, first.position.indexes[0]);
	assert_int_equal(4, first.position.indexes[1]);
	run_walk(&brief, root); /* A walk that has not reached its position yet keeps it. */
	run_walk(&second, root);
	assert_int_equal(2 + 6 + 11, second.n_tree);
	assert_false(second.has_position);
}

TEST_WITH(a_walk_with_a_base_has_no_position_and_ignores_one, seed_start, tree_forget)
{
	struct node *root = small_files(10);
	struct run stopped = { .random_width = 1, .ends_max = 3, .base = small_file() };
	struct run resumed = { .base = small_file(),
			       .resume = &(struct walk_position){ 1, { 5 } } };

	run_walk(&stopped, root);
	assert_false(stopped.has_position);
	run_walk(&resumed, root);
	assert_int_equal(11, resumed.n_tree);
}

TEST_WITH(the_path_of_a_part_of_a_file_is_that_of_the_file, NULL, tree_forget)
{
	static const char *const paths[] = { "", "0", "0/0", "0/1", "0/1", "0/1" };
	struct node *root =
	    FOLDER(FOLDER(tree_leaf(1), TREE_OF(tree_file, tree_leaf(2), tree_leaf(3))));
	struct run run = { 0 };
	struct walk walk;

	assert_int_equal(0, walk_init(&walk, &(struct walk_options){ .root = &root->cid }));
	for (size_t i = 0; i < 6; i++) {
		struct walk_block *block = walk_next(&walk);
		struct buf text = BUF_INIT(0);

		assert_int_equal(0, buf_str(&text, "at "));
		assert_int_equal(0, walk_block_path(block, &text));
		assert_int_equal(0, buf_terminate(&text));
		assert_string_equal(paths[i], (char *)text.data + 3);
		buf_deinit(&text);
		end_block(&run, &walk, block);
	}
	assert_null(walk_next(&walk));
	walk_deinit(&walk);
}

/* Returns how often the second walk of a check reads the block @bad. */
static unsigned count_paths(const struct node *root, struct node *bad)
{
	struct run first = { .random_width = 3, .gives_all_paths = true };
	struct run second = {
		.random_width = 3, .gives_all_paths = true, .base = root, .marks = &first.new_marks
	};

	bad->is_bad = true;
	run_walk(&first, root);
	assert_true(first.lacks_paths);
	bad->n_reads = 0;
	run_walk(&second, root);
	assert_false(second.lacks_paths);
	assert_true(second.n_tree <= first.n_tree + WALK_REPEATS_MAX);
	block_marks_deinit(&first.new_marks);
	block_marks_deinit(&second.new_marks);
	return bad->n_reads;
}

TEST_WITH(a_bad_block_is_given_once_for_each_path_up_to_a_limit, seed_start, tree_forget)
{
	struct node *bad = tree_leaf(1), *file = TREE_OF(tree_file, bad, tree_leaf(2), bad);
	struct node *root = FOLDER(FOLDER(file, file), bad, FOLDER(file, file));

	assert_int_equal(5, count_paths(root, bad));
	for (int i = 0; i < 40; i++)
		root = FOLDER(root, root);
	assert_true(count_paths(root, bad) > 0);
}
