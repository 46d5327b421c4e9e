/* Tests how received blocks are merged, and how changes are reported. Merging fails where a test
 * says so. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "consensus/crdt/dag.h"
#include "consensus/crdt/merge.h"
#include "tests/lib/store_check.h"
#include "tests/unit/crdt/engine_fixture.h"
#include "util/clock.h"
#include "util/container.h"

#define LARGE 10000 /* entries that need several transactions */
#define MANY 12     /* more large blocks than are merged together */

/* ---- failures of merge_step ---- */

static atomic_int failures; /* failures still to come */
static struct cid poison;   /* the block that always fails */
static atomic_uint steps;
static atomic_uint together; /* most blocks in one call */

int __real_merge_step(struct merge **set, size_t n, struct store_txn *t, size_t *budget,
		      struct merge **ret_culprit);
int __wrap_merge_step(struct merge **set, size_t n, struct store_txn *t, size_t *budget,
		      struct merge **ret_culprit);

int __wrap_merge_step(struct merge **set, size_t n, struct store_txn *t, size_t *budget,
		      struct merge **ret_culprit)
{
	int r = __real_merge_step(set, n, t, budget, ret_culprit);
	size_t bytes = 0;

	atomic_fetch_add(&steps, 1);
	for (size_t i = 0; i < n; i++)
		bytes += merge_bytes(set[i]);
	assert_true(bytes <= DAG_SET_BYTES_MAX || n == 1);
	if (n > atomic_load(&together))
		atomic_store(&together, (unsigned)n);
	for (size_t i = 0; i < n; i++) {
		if (cid_equal(set[i]->cid, &poison)) {
			*ret_culprit = set[i];
			return -EIO;
		}
	}
	if (atomic_load(&failures) > 0) {
		atomic_fetch_sub(&failures, 1);
		*ret_culprit = set[0];
		return -ENOSPC;
	}
	return r;
}

static int setup(void **state)
{
	struct engine *g = malloc(sizeof(*g));

	assert_non_null(g);
	poison.len = 0;
	atomic_store(&failures, 0);
	atomic_store(&together, 0);
	engine_init(g);
	engine_start(g);
	engine_attach(g);
	engine_settle(g);
	*state = g;
	return 0;
}

static int teardown(void **state)
{
	engine_end(*state);
	free(*state);
	return 0;
}

static void get(struct engine *g, const struct engine_block *b)
{
	engine_hear(g, b);
	engine_give(g, b);
}

static void check_store(struct engine *g)
{
	struct store_txn *t = store_fix_read(&g->f);

	store_check(t);
	store_read_end(t);
}

/* ---- several transactions ---- */

/* Each removal reveals a value in another large block, which has to be searched for it. */
TEST_WITH(removals_that_read_much_take_more_parts, setup, teardown)
{
	enum {
		N = 2000
	};
	struct engine *g = *state;
	struct engine_block low, high, gone;
	unsigned before;

	engine_block_put(&low, 0, N, "low", 1, NULL, 0);
	engine_block_put(&high, 0, N, "high", 2, NULL, 0);
	engine_block_del(&gone, 0, N, &high, 3);
	get(g, &low);
	get(g, &high);
	engine_until(g, engine_merged(g, &high));
	before = atomic_load(&steps);
	get(g, &gone);
	engine_until(g, engine_merged(g, &gone));
	assert_in_range(atomic_load(&steps) - before, N * (low.bytes.len / 4096) / DAG_PART, N);
	assert_int_equal(N, engine_pins(g));
	assert_true(engine_has(g, 0, "low") && engine_has(g, N - 1, "low"));
	check_store(g);
	engine_block_free(&low);
	engine_block_free(&high);
	engine_block_free(&gone);
}

static bool is_begun(struct engine *g, const struct engine_block *b)
{
	return engine_pins(g) > 0 && !engine_merged(g, b);
}

TEST_WITH(a_large_block_does_not_block_local_pins, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b;
	unsigned during = 0, pins = 0;
	struct cid head;

	engine_block_put(&b, 0, LARGE, "large", 1, NULL, 0);
	get(g, &b);
	while (!engine_merged(g, &b)) {
		unsigned done = g->done;

		engine_pin(g, LARGE + pins, "local");
		engine_until(g, g->done > done);
		pins++;
		during += !engine_merged(g, &b);
	}
	/* At least some of the five transactions; the threads need not alternate. */
	assert_true(during >= 2);
	engine_settle(g);
	assert_int_equal(LARGE + pins, engine_pins(g));
	/* Local deltas were created without it, and are heads beside it. */
	assert_in_range(engine_heads(g, NULL), 1, 2);
	engine_pin(g, LARGE + pins, "last");
	engine_until(g, g->done == pins + 1);
	assert_int_equal(1, engine_heads(g, &head));
	assert_int_equal(0, engine_sync(g).wanted);
	check_store(g);
	engine_block_free(&b);
}

TEST_WITH(blocks_are_merged_together_as_far_as_memory_goes, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b[MANY];

	engine_hold_writer(g);
	for (unsigned i = 0; i < MANY; i++) {
		engine_block_put(&b[i], i * LARGE, (i + 1) * LARGE, "large", i + 1, NULL, 0);
		get(g, &b[i]);
	}
	engine_release_writer(g);
	for (unsigned i = 0; i < MANY; i++)
		engine_until(g, engine_merged(g, &b[i]));
	engine_settle(g);
	assert_int_equal(MANY * LARGE, engine_pins(g));
	assert_in_range(atomic_load(&together), 2, MANY - 1);
	check_store(g);
	for (unsigned i = 0; i < MANY; i++)
		engine_block_free(&b[i]);
}

/* Delivers @n blocks of @pins pins each while the writer is blocked, and waits for their merge.
 * Returns the most blocks in one transaction. */
static unsigned merge_small_blocks(struct engine *g, unsigned n, unsigned pins)
{
	const unsigned first = (unsigned)engine_pins(g);
	struct engine_block b;

	atomic_store(&together, 0);
	engine_hold_writer(g);
	for (unsigned i = 0; i < n; i++) {
		engine_block_put(&b, first + i * pins, first + (i + 1) * pins, "", 1, NULL, 0);
		get(g, &b);
		engine_block_free(&b);
	}
	engine_release_writer(g);
	engine_until(g, engine_sync(g).coming == 0);
	return atomic_load(&together);
}

TEST_WITH(many_small_blocks_share_one_transaction, setup, teardown)
{
	assert_int_equal(DAG_BLOCKS_MAX, merge_small_blocks(*state, DAG_BLOCKS_MAX + 2, 1));
	check_store(*state);
}

TEST_WITH(a_transaction_of_many_blocks_reports_each_change, setup, teardown)
{
	struct engine *g = *state;

	assert_int_equal(DAG_PART / 10, merge_small_blocks(g, 300, 10));
	assert_int_equal(300 * 10, g->n_told);
}

static unsigned local_pins;

/* The report of a merge directly precedes the choice of the next blocks. */
static void pin_after_each_merge(void *arg, struct buf *lines)
{
	engine_pin(arg, LARGE + local_pins++, "local");
}

TEST_WITH(transactions_are_short_while_this_peer_makes_changes, setup, teardown)
{
	struct engine *g = *state;

	g->events.others_changed = pin_after_each_merge;
	assert_int_equal(DAG_BLOCKS_SHARED, merge_small_blocks(g, 200, 1));
	engine_until(g, g->done == local_pins);
	g->events.others_changed = NULL;
	engine_forward(g, DAG_SHARE_MS);
	assert_in_range(merge_small_blocks(g, 200, 1), DAG_BLOCKS_SHARED + 1, 200);
}

static bool names_are_complete(struct engine *g)
{
	struct store_txn *t;
	bool complete;

	assert_int_equal(0, store_read(g->f.store, &t));
	complete = store_info(t)->names_after == 0;
	store_read_end(t);
	return complete;
}

TEST_WITH(the_names_of_a_large_block_are_indexed_when_idle, setup, teardown)
{
	uint64_t number, count = 0;
	struct engine *g = *state;
	struct engine_block b;
	struct store_txn *t;
	const char *folder;
	size_t n;

	engine_block_put(&b, 0, LARGE, "large", 1, NULL, 0);
	get(g, &b);
	engine_until(g, engine_merged(g, &b));
	assert_false(names_are_complete(g));
	engine_until(g, names_are_complete(g));
	assert_int_equal(0, store_read(g->f.store, &t));
	assert_int_equal(0, names_find(t, "large", 5, &number));
	assert_int_equal(0, names_get(t, number, &folder, &n, &count));
	store_read_end(t);
	assert_int_equal(LARGE, count);
	check_store(g);
	engine_block_free(&b);
}

static uint64_t highest_head(struct engine *g)
{
	struct store_txn *t = store_fix_read(&g->f);
	uint64_t number = 0, height, highest = 0;

	while (heads_next(t, &number, &height) == 0)
		highest = height > highest ? height : highest;
	store_read_end(t);
	return highest;
}

TEST_WITH(a_local_change_wins_over_a_block_that_is_being_merged, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b, other;

	engine_block_put(&b, 0, LARGE, "large", 50, NULL, 0);
	engine_block_put(&other, 0, 1, "other", 49, NULL, 0);
	get(g, &b);
	engine_until(g, is_begun(g, &b) && engine_has(g, 0, "large"));
	engine_pin(g, 0, "local");
	engine_until(g, g->done == 1);
	assert_true(engine_has(g, 0, "local"));
	/* The block may have become a head by now. */
	assert_in_range(highest_head(g), 51, UINT64_MAX);
	engine_until(g, engine_merged(g, &b));
	get(g, &other);
	engine_settle(g);
	assert_true(engine_has(g, 0, "local"));
	engine_block_free(&b);
	engine_block_free(&other);
}

TEST_WITH(a_block_received_before_a_crash_is_not_requested_again, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b;
	size_t asked;

	engine_block_put(&b, 0, LARGE, "large", 1, NULL, 0);
	get(g, &b);
	engine_until(g, is_begun(g, &b));
	engine_crash(g);
	assert_true(is_begun(g, &b));
	assert_int_equal(0, engine_heads(g, NULL));
	asked = g->n_wants;
	engine_until(g, engine_merged(g, &b));
	engine_settle(g);
	assert_int_equal(asked, g->n_wants);
	assert_int_equal(LARGE, engine_pins(g));
	assert_int_equal(1, engine_heads(g, NULL));
	assert_int_equal(0, engine_sync(g).wanted);
	check_store(g);
	engine_block_free(&b);
}

struct cleaning {
	struct store_batch batch;
	struct engine *g;
	bool done;
};

static int clean_job(struct store_txn *none, struct store_batch *b)
{
	return store_clean(container_of(b, struct cleaning, batch)->g->f.store);
}

static void clean_done(struct store_batch *b, int status)
{
	struct cleaning *c = container_of(b, struct cleaning, batch);

	assert_int_equal(0, status);
	c->done = true;
	c->g->c->ops->announce(c->g->c);
}

TEST_WITH(a_cleanup_in_the_middle_of_a_merge_begins_it_again, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b, lost;
	struct cleaning c = { .batch = { .fn = clean_job, .done = clean_done }, .g = g };
	const struct engine_block *links[] = { &lost };

	engine_block_put(&lost, LARGE, LARGE + 1, "", 1, NULL, 0);
	engine_block_put(&b, 0, LARGE, "large", 2, links, 1);
	get(g, &b);
	engine_until(g, is_begun(g, &b));
	/* Requested already, because its parent has arrived. */
	assert_true(engine_wants(g, &lost.cid));
	store_submit_job(g->f.store, &c.batch);
	engine_until(g, c.done);
	assert_true(engine_pins(g) < LARGE);
	engine_until(g, engine_merged(g, &b));
	engine_settle(g);
	assert_int_equal(LARGE, engine_pins(g));
	assert_true(engine_wants(g, &lost.cid));
	engine_give(g, &lost);
	engine_settle(g);
	assert_int_equal(0, engine_sync(g).wanted);
	assert_int_equal(1, engine_heads(g, NULL));
	check_store(g);
	engine_block_free(&lost);
	engine_block_free(&b);
}

static int clean_and_fail_job(struct store_txn *t, struct store_batch *b)
{
	int r = clean_job(t, b);

	atomic_store(&failures, 1); /* the next transaction fails */
	return r;
}

TEST_WITH(a_merge_begins_again_where_its_first_part_after_a_cleanup_fails, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b;
	struct cleaning c = { .batch = { .fn = clean_and_fail_job, .done = clean_done }, .g = g };

	engine_block_put(&b, 0, LARGE, "large", 1, NULL, 0);
	get(g, &b);
	engine_until(g, is_begun(g, &b));
	store_submit_job(g->f.store, &c.batch);
	engine_until(g, c.done && atomic_load(&failures) == 0);
	engine_settle(g);
	engine_forward(g, DAG_AGAIN_MS + 5000);
	engine_until(g, engine_merged(g, &b));
	engine_settle(g);
	assert_int_equal(LARGE, engine_pins(g));
	assert_int_equal(1, engine_heads(g, NULL));
	check_store(g);
	engine_block_free(&b);
}

TEST_WITH(after_a_cleanup_the_heads_heard_last_are_fetched, setup, teardown)
{
	struct engine *g = *state;
	struct cleaning c = { .batch = { .fn = clean_job, .done = clean_done }, .g = g };
	struct engine_block b;

	engine_block_put(&b, 1, 2, "", 1, NULL, 0);
	get(g, &b);
	engine_settle(g);
	store_submit_job(g->f.store, &c.batch);
	engine_until(g, c.done);
	assert_int_equal(0, engine_pins(g));
	assert_true(engine_wants(g, &b.cid));
	engine_give(g, &b);
	engine_settle(g);
	assert_int_equal(1, engine_pins(g));
	engine_block_free(&b);
}

/* ---- failures ---- */

TEST_WITH(a_full_disk_delays_merging, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b[3];

	for (unsigned i = 0; i < 3; i++)
		engine_block_put(&b[i], i * 100, i * 100 + 100, "", 1 + i, NULL, 0);
	atomic_store(&failures, 3);
	for (unsigned i = 0; i < 3; i++)
		get(g, &b[i]);
	for (unsigned left = 3; left > 0; left--) {
		engine_until(g, atomic_load(&failures) < (int)left);
		engine_settle(g);
		assert_int_equal(left - 1, atomic_load(&failures)); /* not retried at once */
		assert_int_equal(0, engine_pins(g));
		assert_int_equal(3, engine_sync(g).wanted);
		engine_forward(g, DAG_AGAIN_MS + 5000);
	}
	engine_settle(g);
	assert_int_equal(300, engine_pins(g));
	assert_int_equal(0, engine_sync(g).wanted);
	check_store(g);
	for (unsigned i = 0; i < 3; i++)
		engine_block_free(&b[i]);
}

TEST_WITH(a_large_block_resumes_after_the_disk_was_full, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b;
	unsigned before;

	engine_block_put(&b, 0, LARGE, "", 1, NULL, 0);
	get(g, &b);
	engine_until(g, is_begun(g, &b));
	atomic_store(&failures, 1);
	engine_until(g, atomic_load(&failures) == 0);
	engine_settle(g);
	before = atomic_load(&steps);
	engine_forward(g, DAG_AGAIN_MS + 5000);
	engine_until(g, engine_merged(g, &b));
	engine_settle(g);
	assert_int_equal(LARGE, engine_pins(g));
	/* A full restart would need this many again. */
	assert_in_range(atomic_load(&steps) - before, 1, LARGE / DAG_PART + 1);
	check_store(g);
	engine_block_free(&b);
}

TEST_WITH(a_block_that_cannot_be_merged_does_not_delay_others, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block bad, b[5];

	engine_block_put(&bad, 500, 510, "bad", 1, NULL, 0);
	cid_copy(&poison, &bad.cid);
	engine_hold_writer(g);
	get(g, &bad);
	for (unsigned i = 0; i < 5; i++) {
		engine_block_put(&b[i], i, i + 1, "", 1, NULL, 0);
		get(g, &b[i]);
	}
	engine_release_writer(g);
	for (unsigned i = 0; i < 4; i++) {
		engine_settle(g);
		engine_forward(g, DAG_AGAIN_MS + 5000);
	}
	engine_settle(g);
	assert_int_equal(5, engine_pins(g));
	assert_int_equal(1, engine_sync(g).wanted);
	poison.len = 0;
	engine_forward(g, DAG_AGAIN_MS + 5000);
	engine_settle(g);
	assert_int_equal(15, engine_pins(g));
	engine_block_free(&bad);
	for (unsigned i = 0; i < 5; i++)
		engine_block_free(&b[i]);
}

/* ---- reported changes ---- */

static void check_event(const struct engine *g, size_t at, char what, unsigned i)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	assert_true(at < g->n_told);
	assert_int_equal(what, g->told[at].what);
	assert_true(cid_equal(&cid, &g->told[at].cid));
}

TEST_WITH(changes_are_reported_one_by_one, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block put, again, gone;

	engine_block_put(&put, 1, 4, "a", 1, NULL, 0);
	engine_block_put(&again, 2, 3, "b", 2, NULL, 0);
	engine_block_del(&gone, 1, 4, &put, 2);
	get(g, &put);
	get(g, &again);
	engine_settle(g); /* merged together with the next block, 1 and 3 would never be visible */
	get(g, &gone);
	engine_settle(g);
	assert_int_equal(6, g->n_told);
	assert_int_equal('+', g->told[0].what);
	assert_int_equal('+', g->told[1].what);
	assert_int_equal('+', g->told[2].what);
	check_event(g, 3, '+', 2);
	/* 2 remains, with its former value. */
	check_event(g, 4, '-', 1);
	check_event(g, 5, '-', 3);
	assert_true(engine_has(g, 2, "b"));
	engine_block_free(&put);
	engine_block_free(&again);
	engine_block_free(&gone);
}

TEST_WITH(a_revealed_value_is_reported, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block low, high, gone;

	engine_block_put(&low, 1, 2, "low", 1, NULL, 0);
	engine_block_put(&high, 1, 2, "high", 2, NULL, 0);
	engine_block_del(&gone, 1, 2, &high, 3);
	get(g, &high);
	get(g, &low);
	engine_settle(g);
	assert_int_equal(1, g->n_told); /* the lower priority changes nothing */
	get(g, &gone);
	engine_settle(g);
	assert_int_equal(2, g->n_told);
	check_event(g, 1, '+', 1);
	assert_true(engine_has(g, 1, "low"));
	engine_block_free(&low);
	engine_block_free(&high);
	engine_block_free(&gone);
}

static size_t count(const struct engine *g, char what)
{
	size_t n = 0;

	for (size_t i = 0; i < g->n_told; i++)
		n += g->told[i].what == what;
	return n;
}

TEST_WITH(a_large_block_is_reported_as_a_new_pinset, setup, teardown)
{
	enum {
		N = 8
	};
	struct engine *g = *state;
	struct engine_block b[N];

	engine_hold_writer(g);
	for (unsigned i = 0; i < N; i++) {
		engine_block_put(&b[i], i * 1000, i * 1000 + DAG_FLOOD + 1, "", 1, NULL, 0);
		get(g, &b[i]);
	}
	engine_release_writer(g);
	engine_until(g, engine_pins(g) == N * (DAG_FLOOD + 1));
	engine_settle(g);
	assert_int_equal(0, count(g, '+'));
	assert_in_range(count(g, '*'), 1, N / 2); /* once at the end, and every 3 s before */
	assert_int_equal('*', g->told[g->n_told - 1].what);
	for (unsigned i = 0; i < N; i++)
		engine_block_free(&b[i]);
}

static uint64_t announced, pins_left;

static int on_removing(void *arg, const struct store_txn *t, uint64_t n)
{
	announced += n;
	pins_left = store_info(t)->pins;
	return 0;
}

TEST_WITH(many_removals_by_others_are_announced_before, setup, teardown)
{
	enum {
		N = DAG_FLOOD + 1
	};
	struct engine *g = *state;
	struct engine_block all, few, many;

	g->events.removing = on_removing;
	announced = 0;
	engine_block_put(&all, 0, 2 * N, "x", 1, NULL, 0);
	engine_block_del(&few, 0, N - 1, &all, 2);
	engine_block_del(&many, N - 1, 2 * N - 1, &all, 3);
	get(g, &all);
	engine_until(g, engine_merged(g, &all));
	get(g, &few);
	engine_until(g, engine_merged(g, &few));
	assert_int_equal(0, announced);
	get(g, &many);
	engine_until(g, engine_merged(g, &many));
	assert_int_equal(N, announced);
	assert_int_equal(N + 1, pins_left);
	assert_int_equal(1, engine_pins(g));
	engine_block_free(&all);
	engine_block_free(&few);
	engine_block_free(&many);
}

/* Merges many pins with the expiry @expire_at, and then their removal. Returns how many removals
 * were announced. */
static uint64_t remove_expiring(struct engine *g, int64_t expire_at)
{
	struct engine_block pins, removal;

	g->events.removing = on_removing;
	announced = 0;
	engine_block_expiring(&pins, 0, DAG_FLOOD + 1, expire_at);
	engine_block_del(&removal, 0, DAG_FLOOD + 1, &pins, 2);
	get(g, &pins);
	engine_until(g, engine_merged(g, &pins));
	assert_int_equal(DAG_FLOOD + 1, engine_pins(g));
	get(g, &removal);
	engine_until(g, engine_merged(g, &removal));
	engine_block_free(&pins);
	engine_block_free(&removal);
	return announced;
}

TEST_WITH(removals_of_expired_pins_are_not_announced, setup, teardown)
{
	assert_int_equal(0, remove_expiring(*state, clock_now_s() - 3600));
	assert_int_equal(DAG_FLOOD + 1, remove_expiring(*state, clock_now_s() + 3600));
}

TEST_WITH(tombstones_of_pins_that_are_not_here_are_not_announced, setup, teardown)
{
	enum {
		N = DAG_FLOOD + 1
	};
	struct engine *g = *state;
	struct engine_block all, early, repeated;

	g->events.removing = on_removing;
	announced = 0;
	engine_block_put(&all, 0, N, "x", 1, NULL, 0);
	engine_block_del(&early, 0, N, &all, 2);
	engine_block_del(&repeated, 0, N, &all, 3);
	get(g, &early);
	engine_until(g, engine_merged(g, &early));
	engine_give(g, &all);
	engine_until(g, engine_merged(g, &all));
	get(g, &repeated);
	engine_until(g, engine_merged(g, &repeated));
	assert_int_equal(0, announced);
	assert_int_equal(0, engine_pins(g));
	engine_block_free(&all);
	engine_block_free(&early);
	engine_block_free(&repeated);
}

TEST_WITH(a_large_block_that_cannot_be_merged_is_not_reported, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b;

	engine_block_put(&b, 0, DAG_FLOOD + 1, "", 1, NULL, 0);
	atomic_store(&failures, 1);
	get(g, &b);
	engine_until(g, atomic_load(&failures) == 0);
	engine_settle(g);
	assert_int_equal(0, g->n_told);
	engine_forward(g, DAG_AGAIN_MS + 5000);
	engine_settle(g);
	assert_int_equal(1, count(g, '*'));
	engine_block_free(&b);
}

/* ---- closing ---- */

TEST_WITH(closing_waits_for_a_merge_under_way, setup, teardown)
{
	struct engine *g = *state;
	struct engine_block b[2];

	engine_block_put(&b[0], 0, 10, "", 1, NULL, 0);
	engine_block_put(&b[1], 100, 110, "", 1, NULL, 0);
	engine_hold_writer(g);
	get(g, &b[0]);
	get(g, &b[1]); /* the second one waits for the first */
	engine_begin_close(g);
	engine_turn(g);
	assert_false(g->closed);
	engine_release_writer(g);
	engine_finish_close(g);
	assert_true(engine_merged(g, &b[0]));
	engine_start(g);
	engine_attach(g);
	engine_settle(g);
	check_store(g);
	engine_block_free(&b[0]);
	engine_block_free(&b[1]);
}
