#include "tests/lib/unit.h"

#include "tests/unit/ipfs/kubo_walk_fixture.h"

/* The sink has the nodes with is_seen, and all below those with is_in_base. */
static unsigned n_received;
static int receive_error;

static int has(struct kubo_walk_sink *sink, const struct cid *cid, struct dag_links *ret,
	       struct err *e)
{
	const struct node *node = tree_find(cid);

	if (!node->is_seen && !node->is_in_base)
		return 0;
	assert_int_equal(0, dag_links_begin(ret, node->is_in_base ? CODEC_RAW : cid_codec(cid),
					    node->data, node->n));
	return 1;
}

static int receive(struct kubo_walk_sink *sink, const struct cid *cid, const void *data, size_t n,
		   const struct dag_links *links, struct err *e)
{
	struct node *node = tree_find(cid);
	struct dag_links rest = *links;
	struct dag_link link;

	assert_false(node->is_seen);
	assert_int_equal(node->n, n);
	assert_memory_equal(node->data, data, n);
	for (size_t i = 0; i < node->n_children; i++) {
		assert_int_equal(1, dag_links_next(&rest, &link));
		assert_memory_equal(node->children[i]->cid.bytes, link.cid, link.cid_len);
	}
	assert_int_equal(0, dag_links_next(&rest, &link));
	node->is_seen = true;
	n_received++;
	return receive_error;
}

static struct kubo_walk_options copy_of(const struct node *root)
{
	static struct kubo_walk_sink sink;
	struct kubo_walk_options opt = options(KUBO_WALK_COPY, root, NULL);

	sink = (struct kubo_walk_sink){ .has = has, .receive = receive };
	n_received = 0;
	receive_error = 0;
	opt.sink = &sink;
	opt.tree.gives_repeats = true;
	return opt;
}

TEST_WITH(blocks_that_a_copy_fetches_are_no_damage, setup_own, teardown)
{
	const struct got got = walk_with(copy_of(sample()));

	assert_int_equal(0, got.status);
	assert_int_equal(13, n_received);
	assert_int_equal(0, got.result.n_bad + got.result.n_healed);
	assert_int_equal(0, kubo_damage_counts().missing + kubo_damage_counts().healed);
}

TEST_WITH(a_copy_asks_only_for_what_the_sink_lacks, setup_rpc, teardown)
{
	struct node *root = sample();

	root->is_seen = true;
	root->children[0]->is_in_base = true;
	assert_int_equal(0, walk_with(copy_of(root)).status);
	assert_int_equal(6, n_received);
	assert_int_equal(6, requests_fake.n_started);
}

TEST_WITH(a_copy_from_files_asks_kubo_nothing, setup_own, teardown)
{
	struct node *root = stored(FOLDER(sample(), TREE_OF(tree_json, tree_leaf(99))));
	struct kubo_walk_options opt = copy_of(root);

	lose(root->children[0]->children[0]->children[0]);
	opt.reads_only_files = true;
	assert_int_equal(2, walk_with(opt).result.n_bad);
	assert_int_equal(13, n_received);
	assert_int_equal(0, requests_fake.n_started);
}

static void copy_dag_json(void)
{
	assert_int_equal(
	    0, walk_with(copy_of(stored(TREE_OF(tree_json, sample(), tree_leaf(99))))).status);
	assert_int_equal(15, n_received);
}

TEST_WITH(kubo_lists_the_links_of_a_file_with_another_codec, setup_own, teardown)
{
	copy_dag_json();
}

TEST_WITH(kubo_lists_the_links_of_an_answer_with_another_codec, setup_rpc, teardown)
{
	copy_dag_json();
}

TEST_WITH(a_copy_gets_the_blocks_behind_many_lost_ones_without_waiting_for_each, setup_rpc,
	  teardown)
{
	static struct node *parts[FILES];
	struct got got;

	for (unsigned i = 0; i < FILES; i++) {
		parts[i] = tree_large_leaf(i, 256 << 10);
		parts[i]->is_bad = i < FILES - 10;
	}
	got = walk_with(copy_of(tree_file(parts, FILES)));
	assert_int_equal(0, got.status);
	assert_int_equal(FILES - 10, got.result.n_bad);
	assert_int_equal(1 + 10, n_received);
	assert_in_range(got.took_ms, PATIENCE_MS, 3 * PATIENCE_MS);
	assert_int_equal(0, kubo_damage_counts().missing);
}

TEST_WITH(a_copy_has_no_more_bytes_under_way_than_its_sink_allows, setup_rpc, teardown)
{
	static struct node *parts[FILES];
	struct kubo_walk_options opt;

	for (unsigned i = 0; i < FILES; i++)
		parts[i] = tree_large_leaf(i, 256 << 10);
	opt = copy_of(tree_file(parts, FILES));
	opt.sink->requested_max = 1 << 20;
	assert_int_equal(0, walk_with(opt).status);
	assert_int_equal(1 + FILES, n_received);
	assert_int_equal(4, requests_fake.most_running);
	assert_int_equal(0, opt.sink->requested);
}

TEST_WITH(a_copy_passes_no_damaged_block_on, setup_foreign, teardown)
{
	struct node *root = stored(sample());

	damage(root->children[0]->children[0], "wrong");
	assert_int_equal(1, walk_with(copy_of(root)).result.n_bad);
	assert_int_equal(12, n_received);
}

TEST_WITH(an_error_of_the_sink_ends_a_copy, setup_rpc, teardown)
{
	const struct kubo_walk_options opt = copy_of(sample());

	receive_error = -ENOSPC;
	assert_int_equal(-ENOSPC, walk_with(opt).status);
	assert_int_equal(1, n_received);
}
