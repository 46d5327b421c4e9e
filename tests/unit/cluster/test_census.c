#include "tests/lib/unit.h"

#include "cluster/replicas/census.h"
#include "tests/unit/cluster/change_fixture.h"

#define MODEL_PINS 40
#define MODEL_PEERS 5
#define MODEL_STEPS 300

/* What a waiter has received. */
struct taken {
	struct census_waiter waiter;
	bool is_done;
	int status;
	uint64_t pins[MODEL_PEERS + 1], unplaced;
	bool is_outdated, has_more_holders;
};

static void on_taken(struct census_waiter *waiter, int status, const struct census_result *result)
{
	struct taken *taken = container_of(waiter, struct taken, waiter);

	taken->is_done = true;
	taken->status = status;
	if (status < 0)
		return;
	for (unsigned i = 1; i <= MODEL_PEERS; i++) {
		const struct peerid id = peer(i);

		taken->pins[i] = census_pins_of(result, &id);
	}
	taken->unplaced = result->unplaced;
	taken->is_outdated = result->is_outdated;
	taken->has_more_holders = result->has_more_holders;
}

static void begin(struct fix *f, struct taken *taken)
{
	*taken = (struct taken){ .waiter.done = on_taken };
	census_start(f->cluster, &taken->waiter);
}

static void await(struct fix *f, const struct taken *taken)
{
	while (!taken->is_done)
		uv_run(&f->store.loop, UV_RUN_ONCE);
}

static struct taken take(struct fix *f)
{
	struct taken taken;

	begin(f, &taken);
	await(f, &taken);
	return taken;
}

/* Stores the pins @first to @last with @copies as both factors, and allocates them to the peers
 * whose numbers are the digits of @on. */
static void put(struct fix *f, unsigned first, unsigned last, int copies, const char *on)
{
	struct store_txn *txn = store_fix_write(&f->store);
	struct peerid holders[MODEL_PEERS];
	struct pin one;

	for (size_t i = 0; on[i]; i++)
		holders[i] = peer((unsigned)(on[i] - '0'));
	pin_init(&one);
	for (unsigned i = first; i <= last; i++) {
		store_fix_pin(&one, i, "");
		one.replication_min = one.replication_max = copies;
		one.allocations = holders;
		one.n_allocations = strlen(on);
		store_fix_set(txn, &one, 0);
	}
	pin_deinit(&one);
	assert_int_equal(0, store_commit(txn));
}

static void drop(struct fix *f, unsigned i)
{
	struct store_txn *txn = store_fix_write(&f->store);
	struct cid cid;

	store_fix_cid(i, &cid);
	store_fix_unset(txn, &cid);
	assert_int_equal(0, store_commit(txn));
}

TEST_WITH(new_pins_are_added_to_the_counts_which_stay_exact, setup, teardown)
{
	struct fix *f = *state;
	struct taken taken;

	open_cluster(f);
	put(f, 1, 3, 2, "12");
	put(f, 4, 4, -1, "");
	assert_int_equal(3, take(f).pins[2]);
	put(f, 5, 6, 1, "23"); /* The second allocation only protects a copy that moves. */
	taken = take(f);
	assert_int_equal(5, taken.pins[2]);
	assert_int_equal(0, taken.pins[3]);
	assert_false(taken.is_outdated);
}

TEST_WITH(a_pin_lacks_a_holder_only_if_the_members_can_take_its_copies, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	put(f, 1, 2, 2, "1");
	put(f, 3, 3, 3, "1");
	put(f, 4, 4, 2, "15"); /* A holder counts while it is down. */
	assert_int_equal(0, take(f).unplaced);
	see_peers(f, 2);
	assert_int_equal(2, take(f).unplaced);
	see_peers(f, 3);
	assert_int_equal(3, take(f).unplaced);
}

TEST_WITH(a_pin_without_any_holder_lacks_one_in_every_cluster, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	put(f, 1, 1, 2, "");
	assert_int_equal(1, take(f).unplaced);
}

TEST_WITH(holders_beyond_the_limit_are_not_overlooked, setup, teardown)
{
	struct fix *f = *state;
	struct store_txn *txn;
	struct pin one;

	open_cluster(f);
	txn = store_fix_write(&f->store);
	pin_init(&one);
	for (unsigned i = 0; i <= CENSUS_HOLDERS_MAX; i++) {
		struct peerid holder = peer(i % 256);

		holder.bytes[3] = (uint8_t)(i / 256);
		store_fix_pin(&one, i, "");
		one.replication_min = one.replication_max = 1;
		one.allocations = &holder;
		one.n_allocations = 1;
		store_fix_set(txn, &one, 0);
	}
	pin_deinit(&one);
	assert_int_equal(0, store_commit(txn));
	assert_true(take(f).has_more_holders);
}

TEST_WITH(a_waiter_who_arrives_during_a_scan_learns_of_all_earlier_pins, setup, teardown)
{
	struct fix *f = *state;
	struct taken first, second;

	open_cluster(f);
	put(f, 1, 1, 1, "2");
	begin(f, &first);
	put(f, 2, 2, 1, "3");
	begin(f, &second);
	await(f, &second);
	assert_int_equal(1, first.pins[2]);
	assert_int_equal(1, second.pins[3]);
}

TEST_WITH(a_slow_scan_delays_the_result_but_goes_on_and_is_not_repeated_at_once, setup, teardown)
{
	const unsigned n = CENSUS_PART_PINS + 1;
	struct fix *f = *state;
	struct taken taken;

	open_cluster(f);
	put(f, 1, n, 1, "2");
	begin(f, &taken);
	taken.waiter.until_ms = 0;
	await(f, &taken);
	assert_int_equal(-EINPROGRESS, taken.status);
	assert_int_equal(n, take(f).pins[2]);
	assert_false(census_discard(f->cluster));
	put(f, 1, 1, 1, "3");
	taken = take(f);
	assert_int_equal(1, taken.pins[3]);
	assert_true(taken.is_outdated);
}

TEST_WITH(no_series_of_changes_hides_a_holder_and_a_new_scan_is_exact, setup, teardown)
{
	unsigned holder_of[MODEL_PINS] = { 0 };
	struct fix *f = *state;
	unsigned seed = 1;

	open_cluster(f);
	for (unsigned step = 0; step < MODEL_STEPS; step++) {
		const unsigned i = (unsigned)rand_r(&seed) % MODEL_PINS;
		const unsigned holder = (unsigned)rand_r(&seed) % (MODEL_PEERS + 1);
		uint64_t expected[MODEL_PEERS + 1] = { 0 };
		struct taken taken;

		if (holder > 0)
			put(f, i, i, 1, (const char[]){ (char)('0' + holder), '\0' });
		else if (holder_of[i] > 0)
			drop(f, i);
		holder_of[i] = holder;
		if (rand_r(&seed) % 3 == 0)
			continue;
		if (rand_r(&seed) % 8 == 0)
			assert_true(census_discard(f->cluster));
		taken = take(f);
		for (unsigned k = 0; k < MODEL_PINS; k++)
			expected[holder_of[k]]++;
		for (unsigned k = 1; k <= MODEL_PEERS; k++) {
			assert_true(expected[k] == 0 || taken.pins[k] > 0);
			assert_true(taken.is_outdated || taken.pins[k] == expected[k]);
		}
	}
}

TEST_WITH(only_a_new_pin_that_lacks_a_holder_causes_a_scan_for_the_problems, setup, teardown)
{
	struct fix *f = *state;

	f->config.disable_repinning = true;
	open_cluster(f);
	see_peers(f, 4);
	come_to_rest(f);
	put(f, 1, 1, 2, "12");
	assert_false(run_next_pass(f));
	put(f, 1, 1, 2, "15");
	assert_true(run_next_pass(f));
}
