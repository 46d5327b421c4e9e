/* Tests how linked blocks are fetched in runs from the store of another peer. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "consensus/crdt/dag.h"
#include "consensus/crdt/merge.h"
#include "consensus/crdt/run.h"
#include "net/connection/frame.h"
#include "tests/lib/store_check.h"
#include "tests/unit/crdt/engine_fixture.h"

#define BLOCKS_MAX 6000

struct pair {
	struct engine g;
	struct store_fix source; /* the store of the other peer */
	struct engine_block blocks[BLOCKS_MAX];
	size_t n_blocks, n_stored;
	size_t run_bytes; /* the size of all runs so far */
};

static int setup(void **state)
{
	struct pair *pair = calloc(1, sizeof(*pair));

	assert_non_null(pair);
	store_fix_setup(&pair->source);
	engine_init(&pair->g);
	pair->g.has_runs = true;
	engine_start(&pair->g);
	engine_attach(&pair->g);
	engine_settle(&pair->g);
	*state = pair;
	return 0;
}

static int teardown(void **state)
{
	struct pair *pair = *state;
	struct store_txn *txn = store_fix_read(&pair->g.f);

	store_check(txn);
	store_read_end(txn);
	engine_end(&pair->g);
	store_fix_teardown(&pair->source);
	for (size_t i = 0; i < pair->n_blocks; i++)
		engine_block_free(&pair->blocks[i]);
	free(pair);
	return 0;
}

/* ---- the other peer ---- */

static uint64_t height_of(const struct engine_block *block)
{
	return block ? block_height(block->bytes.data, block->bytes.len) : 0;
}

/* Adds a chain of @n blocks above @below, which may be NULL. Each block pins its index. Returns the
 * highest block. */
static const struct engine_block *add_chain(struct pair *pair, const struct engine_block *below,
					    unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		const unsigned index = (unsigned)pair->n_blocks++;

		assert_true(index < BLOCKS_MAX);
		engine_block_put(&pair->blocks[index], index, index + 1, "", height_of(below) + 1,
				 &below, below != NULL);
		below = &pair->blocks[index];
	}
	return below;
}

static int store_blocks(void *arg)
{
	struct pair *pair = arg;
	struct store_txn *txn;
	int r = store_write(pair->source.store, &txn);

	if (r < 0)
		return r;
	while (r >= 0 && pair->n_stored < pair->n_blocks) {
		const struct engine_block *block = &pair->blocks[pair->n_stored++];

		r = merge_block(txn, &block->cid, block->bytes.data, block->bytes.len, NULL, NULL);
	}
	return store_write_end(txn, r < 0 ? r : 0);
}

/* Returns the answer of the other peer to the open request. */
static struct buf make_run(struct pair *pair)
{
	const struct buf *request = &pair->g.run_request;
	struct buf run = BUF_INIT(RUN_BYTES_MAX);

	assert_int_equal(0, store_run(pair->source.store, store_blocks, pair));
	assert_int_equal(
	    0, run_answer(pair->source.store, request->data, request->len, INT64_MAX, &run));
	return run;
}

static void deliver(struct pair *pair, struct buf run, bool is_complete)
{
	assert_true(pair->g.is_run_asked);
	pair->g.is_run_asked = false;
	pair->run_bytes += run.len;
	crdt_receive_run(pair->g.c, &run, is_complete);
	buf_deinit(&run);
}

static void answer(struct pair *pair)
{
	deliver(pair, make_run(pair), true);
}

static void answer_nothing(struct pair *pair)
{
	deliver(pair, (struct buf)BUF_INIT(0), true);
}

/* Answers all requests for runs, until every block is merged. */
static void answer_all(struct pair *pair)
{
	struct engine *g = &pair->g;

	for (;;) {
		engine_until(g, g->is_run_asked || engine_sync(g).coming == 0);
		if (!g->is_run_asked)
			return;
		answer(pair);
	}
}

static void get_head(struct engine *g, const struct engine_block *head)
{
	engine_hear(g, head);
	engine_give(g, head);
}

/* Delivers the blocks from @block downwards by bitswap, until a run is requested. Returns their
 * number. */
static unsigned give_until_run(struct engine *g, const struct engine_block *block)
{
	unsigned n = 0;

	for (; !g->is_run_asked; n++, block--) {
		engine_until(g, engine_wants(g, &block->cid));
		engine_give(g, block);
	}
	return n;
}

static void ignore_change(void *arg, const struct cid *cid, uint64_t serial)
{
}

/* ---- joining and catching up ---- */

TEST_WITH(a_long_history_takes_a_few_requests, setup, teardown)
{
	struct pair *pair = *state;
	struct engine *g = &pair->g;

	g->events.pin_put = ignore_change;
	get_head(g, add_chain(pair, NULL, BLOCKS_MAX));
	answer_all(pair);
	assert_int_equal(BLOCKS_MAX, engine_pins(g));
	assert_int_equal(1, engine_heads(g, NULL));
	assert_int_equal(1, g->n_wants);
	assert_in_range(g->n_run_requests, 2, 10); /* 4, unless the machine is slow */
}

TEST_WITH(a_single_change_needs_no_run, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *first = add_chain(pair, NULL, 1);

	get_head(&pair->g, first);
	get_head(&pair->g, add_chain(pair, first, 1));
	engine_settle(&pair->g);
	assert_int_equal(2, engine_pins(&pair->g));
	assert_int_equal(0, pair->g.n_run_requests);
}

TEST_WITH(a_short_gap_costs_one_small_run, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *known = add_chain(pair, NULL, 500);

	get_head(&pair->g, known);
	answer_all(pair);
	pair->run_bytes = 0;
	get_head(&pair->g, add_chain(pair, known, 3));
	answer_all(pair);
	assert_int_equal(503, engine_pins(&pair->g));
	assert_in_range(pair->run_bytes, 1, DAG_RUN_BYTES_MIN);
}

TEST_WITH(runs_stay_small_on_a_slow_link, setup, teardown)
{
	struct pair *pair = *state;

	get_head(&pair->g, add_chain(pair, NULL, 1500));
	for (unsigned i = 0; i < 4; i++) {
		pair->run_bytes = 0;
		engine_forward(&pair->g, 2 * DAG_RUN_MS);
		answer(pair);
		assert_in_range(pair->run_bytes, DAG_RUN_BYTES_MIN / 2, 2 * DAG_RUN_BYTES_MIN);
	}
}

TEST_WITH(blocks_wait_in_their_run_while_the_writer_is_busy, setup, teardown)
{
	struct pair *pair = *state;
	struct engine *g = &pair->g;
	const struct engine_block *head = add_chain(pair, NULL, BLOCKS_MAX - 1);
	const struct engine_block *later = add_chain(pair, head, 1);

	g->events.pin_put = ignore_change;
	engine_hold_writer(g);
	get_head(g, head);
	while (g->is_run_asked)
		answer(pair);
	assert_in_range(engine_sync(g).wanted, DAG_HERE_MAX / 2, DAG_HERE_MAX);
	get_head(g, later); /* there is still room for new changes */
	engine_release_writer(g);
	answer_all(pair);
	assert_int_equal(BLOCKS_MAX, engine_pins(g));
}

TEST_WITH(a_restart_resumes_with_a_run, setup, teardown)
{
	struct pair *pair = *state;
	struct engine *g = &pair->g;

	get_head(g, add_chain(pair, NULL, 500));
	answer(pair);
	engine_settle(g);
	assert_in_range(engine_pins(g), 2, 499);
	engine_restart(g);
	answer_all(pair);
	assert_int_equal(500, engine_pins(g));
	assert_int_equal(1, g->n_wants);
}

/* ---- the order of blocks ---- */

/* Makes two branches above the first block: a short one, and a long one that unpins it. */
static void add_branches(struct pair *pair, const struct engine_block *tips[2])
{
	const struct engine_block *pinned = add_chain(pair, NULL, 1);
	struct engine_block *unpinned = &pair->blocks[pair->n_blocks++];

	engine_block_del(unpinned, 0, 1, pinned, 2);
	tips[0] = add_chain(pair, pinned, 1);
	tips[1] = add_chain(pair, unpinned, 500);
}

static void check_first_pin_never_appeared(struct pair *pair)
{
	struct engine *g = &pair->g;
	struct cid removed;

	store_fix_cid(0, &removed);
	assert_int_equal(pair->n_blocks - 2, engine_pins(g));
	assert_int_equal(pair->n_blocks - 2, g->n_told);
	for (size_t i = 0; i < g->n_told; i++)
		assert_false(cid_equal(&removed, &g->told[i].cid));
}

TEST_WITH(a_removed_pin_does_not_appear_during_a_join, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *tips[2];
	struct engine *g = &pair->g;

	add_branches(pair, tips);
	engine_hear(g, tips[1]);
	get_head(g, tips[0]); /* the low head arrives first */
	answer(pair);
	engine_settle(g);
	answer_all(pair);
	check_first_pin_never_appeared(pair);
	assert_int_equal(2, g->n_wants);
	assert_int_equal(0, g->open_wants);
}

TEST_WITH(the_links_of_an_old_head_wait_for_the_runs, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *tips[2];
	struct engine *g = &pair->g;

	add_branches(pair, tips);
	get_head(g, tips[1]);
	answer(pair);
	get_head(g, tips[0]);
	engine_settle(g);
	assert_int_equal(0, g->open_wants);
	answer_all(pair);
	check_first_pin_never_appeared(pair);
}

TEST_WITH(new_changes_come_by_bitswap_beside_the_runs, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *head = add_chain(pair, NULL, 500);
	const struct engine_block *missed = add_chain(pair, head, 1);
	struct engine *g = &pair->g;

	get_head(g, head);
	answer(pair);
	get_head(g, add_chain(pair, missed, 1));
	engine_give(g, missed);
	engine_until(g, engine_merged(g, missed));
	assert_true(g->is_run_asked);
	answer_all(pair);
	assert_int_equal(502, engine_pins(g));
}

/* ---- failures ---- */

TEST_WITH(a_block_that_was_neither_announced_nor_linked_is_ignored, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *head = add_chain(pair, NULL, 2);
	const struct engine_block *sent[] = { add_chain(pair, NULL, 1), head - 1 };
	struct buf run = BUF_INIT(0);

	get_head(&pair->g, head);
	for (size_t i = 0; i < 2; i++)
		assert_int_equal(0, frame_write(sent[i]->bytes.data, sent[i]->bytes.len, &run));
	deliver(pair, run, true);
	answer_all(pair);
	assert_int_equal(2, engine_pins(&pair->g));
	assert_false(engine_merged(&pair->g, sent[0]));
}

TEST_WITH(bitswap_fetches_more_blocks_after_each_useless_run, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *next = add_chain(pair, NULL, 300);
	struct engine *g = &pair->g;

	get_head(g, next--);
	for (unsigned pause = DAG_PAUSE_MIN; pause < 100; pause *= 4) {
		answer_nothing(pair);
		assert_int_equal(pause, give_until_run(g, next));
		next -= pause;
	}
	answer_all(pair);
	assert_int_equal(300, engine_pins(g));
}

TEST_WITH(the_whole_blocks_of_a_failed_transfer_are_kept, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *head = add_chain(pair, NULL, 10);
	struct engine *g = &pair->g;
	struct buf run;

	get_head(g, head);
	run = make_run(pair);
	run.len--;
	deliver(pair, run, false);
	engine_until(g, engine_wants(g, &pair->blocks[0].cid));
	engine_settle(g);
	assert_int_equal(9, engine_pins(g));
	assert_int_equal(1, g->n_run_requests);
}

TEST_WITH(bitswap_takes_over_if_a_request_cannot_be_sent, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *head = add_chain(pair, NULL, 500);
	struct engine *g = &pair->g;
	struct buf run;

	get_head(g, head);
	run = make_run(pair);
	g->refuse_runs = -ENOTCONN;
	deliver(pair, run, true);
	engine_until(g, g->open_wants == 1);
	assert_false(g->c->ops->caught_up(g->c));
}

/* ---- the progress ---- */

TEST_WITH(the_estimate_counts_the_blocks_down_to_the_known_history, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *known = add_chain(pair, NULL, 500);
	struct engine *g = &pair->g;

	get_head(g, known);
	answer(pair);
	engine_settle(g);
	assert_int_equal(500 - engine_sync(g).merged, engine_sync(g).coming);
	answer_all(pair);

	get_head(g, add_chain(pair, known, 1500));
	for (unsigned i = 0; i < 2; i++) {
		answer(pair);
		engine_pin(g, BLOCKS_MAX + i, "replaces the head of the known history");
		engine_until(g, engine_sync(g).wanted == 1);
		assert_int_equal(2000 - engine_sync(g).merged, engine_sync(g).coming);
	}
	answer_all(pair);
}

TEST_WITH(the_estimate_works_without_runs_after_a_few_blocks, setup, teardown)
{
	struct pair *pair = *state;
	const struct engine_block *next = add_chain(pair, NULL, 500);
	struct engine *g = &pair->g;

	g->has_runs = false;
	get_head(g, next--);
	for (unsigned i = 0; i < DAG_ESTIMATE_AFTER; i++) {
		engine_settle(g); /* A block that is being merged can count twice. */
		assert_in_range(engine_sync(g).coming, 1, i + 2);
		engine_give(g, next--);
	}
	engine_settle(g);
	assert_int_equal(500 - engine_sync(g).merged, engine_sync(g).coming);
}
