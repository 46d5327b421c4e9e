#include "tests/lib/unit.h"

#include <stdlib.h>

#include "tests/lib/seed.h"
#include "util/hash_table.h"

#define ITEMS 500

struct item {
	uint64_t hash;
	unsigned added_at; /* the number of its insertion, from 1; 0 if it is not in the table */
	struct hash_link link;
};

/* The array is also the model with which the table is compared. */
struct fixture {
	struct hash_table table;
	struct item items[ITEMS];
	unsigned insertions;
};

static bool calloc_fails;

void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);

void *__wrap_calloc(size_t n, size_t size)
{
	return calloc_fails ? NULL : __real_calloc(n, size);
}

static void start(struct fixture *f)
{
	*f = (struct fixture){ 0 };
	calloc_fails = false;
	assert_int_equal(seed_start(NULL), 0);
}

#define TABLE_TEST(name) TEST_ON(name, struct fixture, f, start(f), hash_table_deinit(&f->table))

static void add_item(struct fixture *f, struct item *item, uint64_t hash)
{
	item->hash = hash;
	item->added_at = ++f->insertions;
	hash_table_add(&f->table, &item->link, hash);
}

static void remove_item(struct fixture *f, struct item *item)
{
	item->added_at = 0;
	hash_table_remove(&f->table, &item->link);
}

/* Checks that a lookup finds exactly the items with @hash, newest first. */
static void check_lookup(const struct fixture *f, uint64_t hash)
{
	unsigned expected = 0, found = 0, previous = f->insertions + 1;

	for (size_t i = 0; i < ITEMS; i++)
		expected += f->items[i].added_at > 0 && f->items[i].hash == hash;
	hash_table_each_match (const struct item, item, &f->table, hash, link) {
		assert_int_equal(item->hash, hash);
		assert_in_range(item->added_at, 1, previous - 1);
		previous = item->added_at;
		found++;
	}
	assert_int_equal(found, expected);
}

/* Checks the count, the iteration, and the lookup of each item. */
static void check_table(const struct fixture *f)
{
	unsigned visits[ITEMS] = { 0 }, n = 0;

	hash_table_each (const struct item, item, &f->table, link)
		visits[item - f->items]++;
	for (size_t i = 0; i < ITEMS; i++) {
		assert_int_equal(visits[i], f->items[i].added_at > 0);
		check_lookup(f, f->items[i].hash);
		n += visits[i];
	}
	assert_int_equal(f->table.n, n);
}

static size_t longest_chain(const struct hash_table *table)
{
	size_t longest = 0;

	hash_table_each (const struct item, item, table, link) {
		size_t n = 0;

		for (const struct hash_link *link = &item->link; link; link = link->next)
			n++;
		if (n > longest)
			longest = n;
	}
	return longest;
}

TABLE_TEST(zeroed_table_is_empty)
{
	check_table(f);
}

TABLE_TEST(small_table_allocates_nothing)
{
	for (size_t i = 0; i < 8; i++)
		add_item(f, &f->items[i], i);
	assert_null(f->table.buckets);
	check_table(f);
}

TABLE_TEST(equal_hashes_stay_newest_first_when_the_table_grows)
{
	for (size_t i = 0; i < ITEMS; i++) {
		add_item(f, &f->items[i], i % 3);
		check_lookup(f, 0);
	}
}

TABLE_TEST(removing_an_absent_entry_does_nothing)
{
	add_item(f, &f->items[0], 0);
	add_item(f, &f->items[1], 0);
	remove_item(f, &f->items[1]);
	remove_item(f, &f->items[1]);
	remove_item(f, &f->items[2]);
	check_table(f);
}

TABLE_TEST(loops_allow_removing_the_current_entry)
{
	for (size_t i = 0; i < ITEMS; i++)
		add_item(f, &f->items[i], i % 10);
	hash_table_each_match (struct item, item, &f->table, 3, link)
		remove_item(f, item);
	assert_int_equal(f->table.n, ITEMS - ITEMS / 10);
	hash_table_each (struct item, item, &f->table, link)
		if (item->hash != 4)
			remove_item(f, item);
	assert_int_equal(f->table.n, ITEMS / 10);
	check_table(f);
}

TABLE_TEST(entries_may_be_freed_before_deinit)
{
	for (size_t i = 0; i < ITEMS; i++) {
		struct item *item = malloc(sizeof(*item));

		assert_non_null(item);
		add_item(f, item, i / 2);
	}
	hash_table_each (struct item, item, &f->table, link)
		free(item);
	hash_table_deinit(&f->table);
	check_table(f);
}

TABLE_TEST(integer_keys_spread_over_the_buckets)
{
	for (unsigned shift = 0; shift <= 54; shift++) {
		for (uint64_t i = 0; i < ITEMS; i++)
			add_item(f, &f->items[i], i << shift);
		assert_in_range(longest_chain(&f->table), 1, 10);
		hash_table_deinit(&f->table);
	}
}

TABLE_TEST(failed_growth_loses_nothing_and_is_retried)
{
	calloc_fails = true;
	for (size_t i = 1; i < ITEMS; i++)
		add_item(f, &f->items[i], i);
	assert_int_equal(longest_chain(&f->table), ITEMS - 1);
	check_table(f);

	calloc_fails = false;
	add_item(f, &f->items[0], 0);
	assert_in_range(longest_chain(&f->table), 1, 3);
	check_table(f);
}

TABLE_TEST(random_operations_agree_with_the_model)
{
	for (unsigned step = 1; step <= 5000; step++) {
		struct item *item = &f->items[seed_word() % ITEMS];

		calloc_fails = seed_word() % 8 != 0;
		if (item->added_at == 0)
			add_item(f, item, seed_word() % ITEMS);
		else if (seed_word() % 2 == 0)
			remove_item(f, item);
		check_lookup(f, item->hash);
		if (step % 250 == 0)
			check_table(f);
	}
}
