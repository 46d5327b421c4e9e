/* Compares each variant that this processor has, and the automatic choice, with GnuTLS. */
#include "tests/lib/unit.h"

#include <string.h>
#include <sys/mman.h>

#include "tests/lib/seed.h"
#include "types/sha256_many.h"

#define LEAF_BYTES (256 << 10)
#define POOL_BYTES (2 * LEAF_BYTES)
#define GUARD_BYTES (64 << 10)
#define MESSAGES_MAX 150

/* Returns a message of @n random bytes that ends @gap bytes before an unreadable page. The page
 * takes the place of a sanitizer, with which the vector code is never built. */
static struct sha256_message message_of(size_t n, size_t gap)
{
	static uint8_t *pool;

	if (!pool) {
		pool = mmap(NULL, POOL_BYTES + GUARD_BYTES, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		assert_true(pool != MAP_FAILED);
		assert_int_equal(0, mprotect(pool + POOL_BYTES, GUARD_BYTES, PROT_NONE));
		seed_buf(pool, POOL_BYTES);
	}
	return (struct sha256_message){ pool + POOL_BYTES - gap - n, n };
}

static void compare(const struct sha256_message *messages, size_t n)
{
	struct sha256_message hashed[MESSAGES_MAX];
	uint8_t expected[MESSAGES_MAX][HASH_SHA256_BYTES];

	for (size_t i = 0; i < n; i++)
		hash_sha256(expected[i], messages[i].data, messages[i].n);
	for (size_t n_lanes = 0; n_lanes <= SHA256_MANY; n_lanes += 8) {
		memcpy(hashed, messages, n * sizeof(*messages));
		if (n_lanes == 0)
			sha256_many(hashed, n);
		else if (!sha256_many_in_lanes(n_lanes, hashed, n))
			continue;
		for (size_t i = 0; i < n; i++)
			if (memcmp(expected[i], hashed[i].digest, HASH_SHA256_BYTES) != 0)
				fail_msg("%zu lanes, message %zu of %zu, %zu bytes", n_lanes, i, n,
					 messages[i].n);
	}
}

TEST_WITH(each_lane_hashes_each_length_up_to_five_blocks, seed_start, NULL)
{
	struct sha256_message messages[SHA256_MANY];

	for (size_t n = 0; n <= 5 * 64 + 1; n++) {
		for (size_t i = 0; i < SHA256_MANY; i++)
			messages[i] = message_of(n, i);
		compare(messages, SHA256_MANY);
		compare(messages, 1);
	}
}

TEST_WITH(each_length_around_that_of_a_leaf_is_hashed, seed_start, NULL)
{
	struct sha256_message messages[MESSAGES_MAX];

	for (size_t i = 0; i < MESSAGES_MAX; i++)
		messages[i] = message_of(LEAF_BYTES - MESSAGES_MAX / 2 + i, 0);
	compare(messages, MESSAGES_MAX);
}

TEST_WITH(any_number_of_messages_may_have_very_different_lengths, seed_start, NULL)
{
	struct sha256_message messages[MESSAGES_MAX] = { 0 };

	for (size_t n = 0; n <= MESSAGES_MAX; n++) {
		for (size_t i = 0; i < n; i++) {
			const size_t limit = (size_t)1 << seed_word() % 15;

			messages[i] = message_of(seed_word() % limit, i % 3);
		}
		compare(messages, n);
	}
}

TEST(an_empty_message_needs_no_address)
{
	const struct sha256_message messages[SHA256_MANY] = { 0 };

	compare(messages, SHA256_MANY);
}

#ifdef __x86_64__
TEST(these_tests_leave_out_no_variant_that_the_processor_has)
{
	assert_int_equal(__builtin_cpu_supports("avx2") != 0, sha256_many_in_lanes(8, NULL, 0));
	assert_int_equal(__builtin_cpu_supports("avx512f") != 0, sha256_many_in_lanes(16, NULL, 0));
}
#endif
