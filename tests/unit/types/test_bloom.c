#include "tests/lib/unit.h"

#include "types/bloom.h"

#define N 200000

TEST(what_was_added_is_found_and_little_else)
{
	struct bloom *b = bloom_new();
	unsigned wrong = 0, other_kind = 0;

	assert_non_null(b);
	for (uint32_t i = 0; i < N; i++)
		bloom_add(b, 3, &i, sizeof(i));
	for (uint32_t i = 0; i < N; i++) {
		uint32_t absent = N + i;

		assert_true(bloom_has(b, 3, &i, sizeof(i)));
		other_kind += bloom_has(b, 4, &i, sizeof(i));
		wrong += bloom_has(b, 3, &absent, sizeof(absent));
	}
	assert_in_range(wrong, 0, N / 2000);
	assert_in_range(other_kind, 0, N / 2000);
	bloom_free(b);
}

TEST(another_one_is_wrong_about_others)
{
	struct bloom *b[2] = { bloom_new(), bloom_new() };
	unsigned wrong[2] = { 0 }, both = 0;

	for (uint32_t i = 0; i < 20 * N; i++)
		for (int k = 0; k < 2; k++)
			bloom_add(b[k], 3, &i, sizeof(i));
	for (uint32_t i = 20 * N; i < 21 * N; i++) {
		bool a = bloom_has(b[0], 3, &i, sizeof(i)), c = bloom_has(b[1], 3, &i, sizeof(i));

		wrong[0] += a;
		wrong[1] += c;
		both += a && c;
	}
	assert_true(wrong[0] > N / 100 && wrong[1] > N / 100); /* 4 M entries: full enough */
	assert_true(both < wrong[0] / 2 && both < wrong[1] / 2);
	bloom_free(b[0]);
	bloom_free(b[1]);
}

static void check_packed(uint32_t n, size_t max)
{
	struct bloom *b = bloom_new(), *copy;
	struct buf out = BUF_INIT(0);
	unsigned wrong = 0;

	for (uint32_t i = 0; i < n; i++)
		bloom_add(b, 3, &i, sizeof(i));
	assert_int_equal(0, bloom_pack(b, &out));
	assert_in_range(out.len, 1024, max);
	copy = bloom_unpack(out.data, out.len);
	assert_non_null(copy);
	for (uint32_t i = 0; i < 2 * n; i++) {
		bool has = bloom_has(copy, 3, &i, sizeof(i));

		assert_true(has || i >= n);
		wrong += has && i >= n;
	}
	assert_in_range(wrong, 0, n / 50);
	assert_null(bloom_unpack(out.data, out.len - 1));
	assert_null(bloom_unpack(out.data, 0));
	bloom_free(b);
	bloom_free(copy);
	buf_deinit(&out);
}

TEST(a_packed_one_is_as_small_as_its_entries_allow)
{
	check_packed(0, 1100);
	check_packed(500, 1100);
	check_packed(N, 3 * N);
	check_packed(5 * N, BLOOM_BYTES + 8);
}
