/* Tests who owns the blocks of a repository, against a model that compares sets. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "ipfs/block_owners.h"
#include "ipfs/kubo_disk.h"
#include "tests/lib/folder.h"
#include "tests/lib/seed.h"
#include "tests/unit/ipfs/tree_fixture.h"
#include "types/unixfs_write.h"
#include "util/container.h"

#define OWNERS 6
#define CHUNK_BYTES (100u << 10)

enum {
	NONE = BLOCK_OWNER_NONE,
	SHARED = BLOCK_OWNER_SHARED,
	ANNA = BLOCK_OWNER_FIRST,
	BERT
};

static struct path repository;
static atomic_bool stop;
static struct block_owners owners;
static uint64_t bytes[OWNERS][2]; /* by owner, and by weakness */
static unsigned n_opened, stops_after;

int64_t __real_kubo_disk_peek(const struct path *in, const struct cid *cid, uint8_t *head,
			      size_t n);
int64_t __wrap_kubo_disk_peek(const struct path *in, const struct cid *cid, uint8_t *head,
			      size_t n);

int64_t __wrap_kubo_disk_peek(const struct path *in, const struct cid *cid, uint8_t *head, size_t n)
{
	stop = ++n_opened == stops_after;
	return __real_kubo_disk_peek(in, cid, head, n);
}

static void begin_count(void)
{
	block_owners_deinit(&owners);
	owners = (struct block_owners){ &repository, &stop, 1u << 30 };
	memset(bytes, 0, sizeof(bytes));
	n_opened = stops_after = 0;
	stop = false;
}

static int setup(void **state)
{
	if (seed_start(state) < 0 || folder_make(state) < 0)
		return -1;
	repository = path_in(*state, ".");
	begin_count();
	return path_mkdirs(path_in(repository.s, "blocks").s, 0700, NULL);
}

static int teardown(void **state)
{
	block_owners_deinit(&owners);
	tree_forget(state);
	return folder_remove(state);
}

static void write_block(const struct node *node, const void *data)
{
	FILE *file = fopen(tree_path(&repository, node).s, "we");

	assert_non_null(file);
	assert_int_equal(node->n, fwrite(data, 1, node->n, file));
	assert_int_equal(0, fclose(file));
}

/* Stores all nodes, except for the bad ones. */
static void store_nodes(void)
{
	for (struct node *node = tree_nodes; node; node = node->next)
		if (!node->is_bad)
			write_block(node, node->data);
}

/* Returns the size that the root states. */
static uint64_t mark(const struct node *root, unsigned number, bool is_weak, enum tree_kind kind)
{
	const struct block_owner owner = { number & BLOCK_OWNER_MAX, is_weak };
	uint64_t size = 0;

	assert_int_equal(
	    0, block_owners_mark(&owners, &root->cid, kind, owner, is_weak ? NULL : &size));
	return size;
}

static void add_bytes(void *arg, struct block_owner owner, uint64_t n)
{
	bytes[owner.number][owner.is_weak] += n;
}

static void sweep(void)
{
	assert_int_equal(0, block_owners_sweep(&owners, add_bytes, NULL));
}

/* ---- random repositories ---- */

static uint64_t claim_anything(uint64_t size)
{
	const uint64_t claims[] = { 0, 1, size / 2, size + 1, UINT64_C(1) << 62, UINT64_MAX };

	return claims[seed_word() % ARRAY_LEN(claims)];
}

static struct node *random_node(struct node **earlier, size_t n)
{
	struct node *children[4];
	const size_t n_children = n > 0 ? seed_word() % (ARRAY_LEN(children) + 1) : 0;
	const uint32_t id = seed_word();

	for (size_t i = 0; i < n_children; i++)
		children[i] = earlier[seed_word() % n];
	if (n_children == 0)
		return id % 2 ? tree_leaf(id) : tree_block(CODEC_RAW, &id, sizeof(id));
	return id % 3 ? tree_folder(children, n_children) : tree_cbor(children, n_children);
}

/* Sets the bit @reacher in the field n_reads of each node that the owner reaches. */
static void reach(struct node *node, unsigned reacher, bool is_direct)
{
	node->n_reads |= reacher;
	for (size_t i = 0; !is_direct && !node->is_bad && i < node->n_children; i++)
		reach(node->children[i], reacher, false);
}

static void assert_model(void)
{
	uint64_t expected[OWNERS][2] = { 0 };

	for (const struct node *node = tree_nodes; node; node = node->next) {
		const unsigned strong = node->n_reads % (1u << OWNERS);
		const unsigned reachers = strong ? strong : node->n_reads >> OWNERS;
		unsigned owner = SHARED;

		if (__builtin_popcount(reachers) < 2)
			owner = reachers ? (unsigned)__builtin_ctz(reachers) : NONE;
		expected[owner][reachers && !strong] += node->is_bad ? 0 : node->n;
	}
	assert_memory_equal(expected, bytes, sizeof(bytes));
}

TEST_WITH(a_block_belongs_to_its_only_owner_whatever_holes_and_sizes_its_trees_have, setup,
	  teardown)
{
	for (unsigned round = 0; round < unit_rounds(300); round++) {
		const enum tree_kind kind = round % 2 ? TREE_FOREIGN : TREE_OWN;
		struct node *nodes[30];

		tree_claim = kind == TREE_FOREIGN ? claim_anything : NULL;
		for (size_t i = 0; i < ARRAY_LEN(nodes); i++) {
			nodes[i] = random_node(nodes, i);
			nodes[i]->is_bad = seed_word() % 12 == 0;
		}
		store_nodes();
		for (unsigned i = 0; i < 10; i++) {
			struct node *root = nodes[seed_word() % ARRAY_LEN(nodes)];
			const unsigned owner = ANNA + seed_word() % (OWNERS - ANNA);
			const bool is_weak = i >= 4, is_direct = seed_word() % 5 == 0;

			reach(root, 1u << (owner + OWNERS * is_weak), is_direct);
			assert_true(mark(root, owner, is_weak, is_direct ? TREE_DIRECT : kind) <=
				    INT64_MAX);
		}
		sweep();
		assert_model();
		begin_count();
		tree_forget(state);
		folder_empty(path_in(repository.s, "blocks").s);
	}
}

/* ---- single cases ---- */

static struct node *chunk(uint8_t id)
{
	static uint8_t content[CHUNK_BYTES];
	struct buf block = BUF_INIT(0);
	struct node *node;

	content[0] = id;
	assert_int_equal(0, unixfs_write_leaf(content, sizeof(content), NULL, &block));
	node = tree_block(CODEC_DAG_PB, block.data, block.len);
	node->content = sizeof(content);
	buf_deinit(&block);
	return node;
}

TEST_WITH(the_chunks_of_a_file_are_not_opened, setup, teardown)
{
	struct node *file = TREE_OF(tree_file, chunk(1), chunk(2), chunk(3));

	store_nodes();
	assert_int_equal(file->size, mark(file, ANNA, false, TREE_FOREIGN));
	sweep();
	assert_int_equal(file->size, bytes[ANNA][0]);
	assert_int_equal(1, n_opened);
}

static uint64_t claimed_bytes;

static uint64_t claim_fixed_size(uint64_t size)
{
	return claimed_bytes;
}

TEST_WITH(small_files_are_opened_only_in_a_foreign_tree, setup, teardown)
{
	struct node *folder = FOLDER(tree_leaf(1), tree_leaf(2)), *liar;

	claimed_bytes = folder->n;
	tree_claim = claim_fixed_size;
	liar = FOLDER(folder);
	store_nodes();
	mark(folder, ANNA, false, TREE_OWN);
	assert_int_equal(1, n_opened);
	begin_count();
	mark(liar, ANNA, false, TREE_FOREIGN);
	sweep();
	assert_int_equal(liar->n + folder->size, bytes[ANNA][0]);
}

TEST_WITH(a_block_is_opened_at_most_twice_however_many_paths_lead_to_it, setup, teardown)
{
	struct node *root = tree_leaf(0);
	uint64_t total = root->n;

	for (unsigned depth = 0; depth < 5000; depth++) {
		root = FOLDER(root, root);
		total += root->n;
	}
	store_nodes();
	for (unsigned owner = ANNA; owner < OWNERS; owner++)
		mark(root, owner, true, TREE_FOREIGN);
	sweep();
	assert_int_equal(total, bytes[SHARED][1]);
	assert_int_equal(2 * 5001, n_opened);
}

TEST_WITH(blocks_whose_links_are_unknown_are_counted_and_reported, setup, teardown)
{
	struct node *hidden = tree_leaf(1), *damaged = FOLDER(hidden);
	struct node *json = TREE_OF(tree_json, hidden);
	uint8_t zeros[200] = { 0 };

	json->as_cbor->is_bad = true;
	store_nodes();
	write_block(damaged, zeros);
	mark(json, ANNA, false, TREE_FOREIGN);
	assert_true(owners.has_opaque && !owners.has_unreadable);
	mark(damaged, BERT, false, TREE_FOREIGN);
	assert_true(owners.has_unreadable);
	sweep();
	assert_int_equal(json->n, bytes[ANNA][0]);
	assert_int_equal(damaged->n, bytes[BERT][0]);
	assert_int_equal(hidden->n, bytes[NONE][0]);
}

TEST_WITH(the_links_of_a_block_within_its_cid_are_followed, setup, teardown)
{
	struct node *leaf = tree_leaf(1), *folder = FOLDER(leaf);
	struct node inlined = { .cid = {
				    (uint16_t)(4 + folder->n),
				    { 1, CODEC_DAG_PB, MULTIHASH_IDENTITY, (uint8_t)folder->n } } };

	memcpy(inlined.cid.bytes + 4, folder->data, folder->n);
	folder->is_bad = true;
	store_nodes();
	mark(&inlined, ANNA, false, TREE_FOREIGN);
	sweep();
	assert_int_equal(leaf->n, bytes[ANNA][0]);
}

static struct node *stored_folder_of(unsigned n)
{
	static struct node *leaves[2000];
	struct node *folder;

	for (unsigned i = 0; i < n; i++)
		leaves[i] = tree_leaf(i);
	folder = tree_folder(leaves, n);
	store_nodes();
	return folder;
}

TEST_WITH(a_count_stops_after_the_present_block, setup, teardown)
{
	const struct node *folder = stored_folder_of(100);

	stops_after = 10;
	assert_int_equal(-ECANCELED, block_owners_mark(&owners, &folder->cid, TREE_FOREIGN,
						       (struct block_owner){ ANNA }, NULL));
	assert_int_equal(10, n_opened);
	assert_int_equal(-ECANCELED, block_owners_sweep(&owners, add_bytes, NULL));
	assert_int_equal(1, owners.n_swept);
}

TEST_WITH(a_count_takes_no_more_memory_than_it_may, setup, teardown)
{
	const struct node *folder = stored_folder_of(2000);
	const struct block_owner owner = { ANNA };

	owners.memory_max = 100000;
	assert_int_equal(-EFBIG,
			 block_owners_mark(&owners, &folder->cid, TREE_FOREIGN, owner, NULL));
	begin_count();
	owners.memory_max = 500000;
	assert_int_equal(0, block_owners_mark(&owners, &folder->cid, TREE_FOREIGN, owner, NULL));
}

TEST_WITH(a_repository_that_cannot_be_listed_is_not_empty, setup, teardown)
{
	assert_int_equal(0, rmdir(path_in(repository.s, "blocks").s));
	assert_int_equal(-ENOENT, block_owners_sweep(&owners, add_bytes, NULL));
}
