#include "tests/lib/unit.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>

#include "util/spool.h"

#define NUMBERS (SPOOL_HEAP / sizeof(uint32_t) * 5)

static void check_numbers(const char *folder, bool in_file)
{
	struct spool s = { .folder = folder };

	for (uint32_t i = 0; i < NUMBERS; i++)
		assert_int_equal(0, spool_append(&s, &i, sizeof(i)));
	assert_int_equal(NUMBERS * sizeof(uint32_t), s.len);
	for (uint32_t i = 0; i < NUMBERS; i++)
		assert_memory_equal(s.data + i * sizeof(i), &i, sizeof(i));
	assert_int_equal(in_file, s.in_file);
	spool_deinit(&s);
	assert_null(s.data);
	assert_int_equal(0, s.len);
}

static bool copies_on_write;

bool __wrap_disk_space_copies_on_write(const char *path);
bool __wrap_disk_space_copies_on_write(const char *path)
{
	return copies_on_write;
}

TEST(a_large_array_is_stored_in_a_file)
{
	check_numbers("/tmp", true);
}

TEST(on_a_disk_that_copies_on_write_an_array_stays_on_the_heap_up_to_the_limit)
{
	struct spool spool = { .folder = "/tmp" };

	copies_on_write = true;
	check_numbers("/tmp", false);
	assert_int_equal(0, spool_reserve(&spool, SPOOL_HEAP_MAX));
	assert_false(spool.in_file);
	assert_int_equal(0, spool_reserve(&spool, SPOOL_HEAP_MAX + 1));
	assert_true(spool.in_file);
	spool_deinit(&spool);
	copies_on_write = false;
}

TEST(an_array_stays_on_the_heap_if_no_file_can_be_created)
{
	check_numbers("/nowhere", false);
}

TEST(a_small_array_needs_no_file)
{
	struct spool s = { .folder = "/tmp" };

	assert_int_equal(0, spool_append(&s, "", 0));
	assert_int_equal(0, spool_append(&s, "small", 6));
	assert_string_equal("small", (const char *)s.data);
	assert_false(s.in_file);
	spool_deinit(&s);
}

TEST(without_a_file_an_array_has_a_limit)
{
	struct spool s = { .folder = "/nowhere" };

	assert_int_equal(0, spool_append(&s, "small", 6));
	assert_int_equal(-ENOENT, spool_reserve(&s, SPOOL_HEAP_MAX));
	assert_string_equal("small", (const char *)s.data);
	assert_int_equal(0, spool_reserve(&s, SPOOL_HEAP_MAX - 6));
	spool_deinit(&s);
}

/* Fills ten arrays one after the other, and adds the failed calls to the int at @arg. */
static void *fill_arrays(void *arg)
{
	static const char page[4096];
	int *failures = arg;

	for (int round = 0; round < 10; round++) {
		struct spool s = { .folder = "/tmp" };

		for (size_t i = 0; i < 16 * SPOOL_HEAP / sizeof(page); i++)
			*failures += spool_append(&s, page, sizeof(page)) < 0;
		spool_deinit(&s);
	}
	return NULL;
}

/* The mappings of both threads move to the same addresses in turn, which is no race. */
TEST(threads_can_grow_their_own_arrays_at_the_same_time)
{
	int failures[2] = { 0 };
	pthread_t other;

	assert_int_equal(0, pthread_create(&other, NULL, fill_arrays, &failures[1]));
	fill_arrays(&failures[0]);
	assert_int_equal(0, pthread_join(other, NULL));
	assert_int_equal(0, failures[0] + failures[1]);
}
