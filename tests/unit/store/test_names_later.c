#include "tests/lib/unit.h"

#include <errno.h>

#include "store/internal.h"
#include "tests/lib/seed.h"
#include "tests/lib/store_fixture.h"
#include "util/clock.h"
#include "util/container.h"

#define N 80       /* pins in the random test */
#define MANY 60000 /* more names than one step indexes */
#define NAMES 7    /* operations in the random test */
#define ROUNDS 2000
#define DEADLINE_MS 100000

static void name_of(unsigned number, char out[16])
{
	snprintf(out, 16, "name %u", number);
}

/* Stores pin @i, which differs from the stored one even if the name stays; returns its serial. */
static uint64_t set(struct store_txn *t, unsigned i, unsigned name)
{
	static uint64_t changes;
	char text[16];
	uint64_t serial;
	struct pin p;

	name_of(name, text);
	pin_init(&p);
	store_fix_pin(&p, i, text);
	p.shard_size = ++changes;
	serial = store_fix_set(t, &p, 1);
	pin_deinit(&p);
	return serial;
}

static void unset(struct store_txn *t, unsigned i)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	store_fix_unset(t, &cid);
}

static void set_later(struct store_fix *f, unsigned from, unsigned to)
{
	struct store_txn *t = store_fix_write(f);

	names_later(t);
	for (unsigned i = from; i < to; i++)
		set(t, i, i);
	assert_int_equal(0, store_commit(t));
}

static void set_many_later(struct store_fix *f, unsigned n)
{
	set_later(f, 0, n);
}

/* The number of pins listed for a name, which must equal its counter. */
static uint64_t count_of(const struct store_txn *t, unsigned name)
{
	uint64_t number, serial = 0, count, n = 0;
	const char *folder;
	char text[16];
	size_t len;

	name_of(name, text);
	if (names_find(t, text, strlen(text), &number) == -ENOENT)
		return 0;
	while (names_next_pin(t, number, serial, &serial) == 0)
		n++;
	assert_int_equal(0, names_get(t, number, &folder, &len, &count));
	assert_int_equal(count, n);
	return n;
}

static uint64_t count_all(struct store_fix *f, unsigned names)
{
	struct store_txn *t = store_fix_read(f);
	uint64_t n = 0;

	for (unsigned i = 0; i < names; i++)
		n += count_of(t, i);
	store_read_end(t);
	return n;
}

static bool is_complete(struct store_fix *f)
{
	struct store_txn *t = store_fix_read(f);
	bool complete = store_info(t)->names_after == 0;

	store_read_end(t);
	return complete;
}

struct bringing {
	struct store_batch batch;
	struct store *store;
	bool done;
};

static int bring_in(struct store_txn *t, struct store_batch *b)
{
	while (names_step(container_of(b, struct bringing, batch)->store))
		;
	return 0;
}

static void brought_in(struct store_batch *b, int status)
{
	container_of(b, struct bringing, batch)->done = true;
}

static void bring_in_all(struct store_fix *f)
{
	struct bringing x = { .batch = { .fn = bring_in, .done = brought_in }, .store = f->store };

	store_submit_job(f->store, &x.batch);
	while (!x.done)
		uv_run(&f->loop, UV_RUN_ONCE);
	assert_true(is_complete(f));
}

static void wait_until_complete(struct store_fix *f)
{
	int64_t end = clock_mono_ms() + DEADLINE_MS;

	while (!is_complete(f)) {
		assert_true(clock_mono_ms() < end);
		usleep(1000);
	}
}

static bool is_held;

/* Otherwise the idle writer begins to index names after ten seconds, beside the test. */
static void hold_writer(struct store_fix *f)
{
	pthread_mutex_lock(&f->store->queue_lock);
	is_held = true;
}

static void release_writer(struct store_fix *f)
{
	if (is_held)
		pthread_mutex_unlock(&f->store->queue_lock);
	is_held = false;
}

static int teardown(void **state)
{
	release_writer(*state); /* after a failure */
	return store_fix_end(state);
}

TEST_WITH(postponed_names_are_indexed_in_many_steps, store_fix_begin, teardown)
{
	struct store_fix *f = *state;

	hold_writer(f);
	set_many_later(f, MANY);
	assert_int_equal(0, count_all(f, MANY));
	assert_false(is_complete(f));
	assert_true(names_step(f->store));
	assert_false(is_complete(f));
	assert_in_range(count_all(f, MANY), 1, MANY - 1);
	release_writer(f);
	bring_in_all(f);
	assert_int_equal(MANY, count_all(f, MANY));
}

TEST_WITH(names_postponed_during_a_round_are_indexed_too, store_fix_begin, teardown)
{
	struct store_fix *f = *state;

	hold_writer(f);
	set_many_later(f, MANY);
	assert_true(names_step(f->store));
	set_later(f, MANY, MANY + 10);
	release_writer(f);
	bring_in_all(f);
	assert_int_equal(MANY + 10, count_all(f, MANY + 10));
}

TEST_WITH(a_stop_in_between_loses_none_and_counts_none_twice, store_fix_begin, teardown)
{
	struct store_fix *f = *state;

	hold_writer(f);
	set_many_later(f, MANY);
	assert_true(names_step(f->store));
	release_writer(f);
	store_close(f->store);
	store_fix_open(f);
	assert_false(is_complete(f));
	wait_until_complete(f); /* the idle writer indexes the names */
	assert_int_equal(MANY, count_all(f, MANY));
}

TEST_WITH(pins_removed_or_renamed_in_between_are_not_indexed, store_fix_begin, teardown)
{
	struct store_fix *f = *state;
	struct store_txn *t;

	hold_writer(f);
	set_many_later(f, MANY);
	assert_true(names_step(f->store));
	t = store_fix_write(f);
	for (unsigned i = 0; i < MANY; i += 3)
		unset(t, i);
	for (unsigned i = 1; i < MANY; i += 3)
		set(t, i, MANY);
	assert_int_equal(0, store_commit(t));
	release_writer(f);
	bring_in_all(f);
	assert_int_equal(2 * MANY / 3, count_all(f, MANY + 1));
	t = store_fix_read(f);
	assert_int_equal(MANY / 3, count_of(t, MANY));
	store_read_end(t);
}

TEST_WITH(after_a_cleanup_no_names_are_left_to_index, store_fix_begin, teardown)
{
	struct store_fix *f = *state;

	hold_writer(f);
	set_many_later(f, MANY);
	assert_true(names_step(f->store));
	assert_int_equal(0, store_clean(f->store));
	assert_true(is_complete(f));
	assert_false(names_step(f->store));
	assert_false(names_are_due(f->store));
	set_many_later(f, 10);
	release_writer(f);
	bring_in_all(f);
	assert_int_equal(10, count_all(f, MANY));
}

struct flood {
	struct store_batch batch;
	bool done;
};

static int fill(struct store_txn *t, struct store_batch *b)
{
	names_later(t);
	for (unsigned i = 0; i < N; i++)
		set(t, i, i);
	return 0;
}

static void filled(struct store_batch *b, int status)
{
	struct flood *flood = container_of(b, struct flood, batch);

	assert_int_equal(0, status);
	flood->done = true;
}

STORE_TEST(the_idle_writer_indexes_names)
{
	struct flood flood = { .batch = { .fn = fill, .done = filled } };
	struct store_fix *f = *state;

	store_submit(f->store, &flood.batch);
	while (!flood.done)
		uv_run(&f->loop, UV_RUN_ONCE);
	wait_until_complete(f);
	assert_int_equal(N, count_all(f, N));
}

STORE_TEST(names_are_exact_after_random_changes_put_off_or_not)
{
	struct store_fix *f = *state;
	unsigned name[N] = { 0 }; /* serial plus one; 0: not pinned */

	for (unsigned round = 0; round < ROUNDS; round++) {
		struct store_txn *t = store_fix_write(f);
		unsigned want[NAMES] = { 0 };

		if (randombytes_uniform(2))
			names_later(t);
		for (unsigned n = randombytes_uniform(10); n > 0; n--) {
			unsigned i = randombytes_uniform(N);

			if (name[i] && randombytes_uniform(2)) {
				unset(t, i);
				name[i] = 0;
			} else {
				name[i] = 1 + randombytes_uniform(NAMES);
				set(t, i, name[i] - 1);
			}
		}
		assert_int_equal(0, store_commit(t));
		if (randombytes_uniform(4))
			continue;
		bring_in_all(f);
		t = store_fix_read(f);
		for (unsigned i = 0; i < N; i++)
			if (name[i])
				want[name[i] - 1]++;
		for (unsigned i = 0; i < NAMES; i++)
			assert_int_equal(want[i], count_of(t, i));
		store_read_end(t);
	}
}

int main(void)
{
	return unit_run(seed_start, NULL);
}
