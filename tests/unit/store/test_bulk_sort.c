#include "tests/lib/unit.h"

#include "store/bulk_sort.h"
#include "tests/lib/seed.h"
#include "util/order.h"

#define ENTRIES 5000
#define KEY_MAX 40

static struct entry {
	uint8_t key[KEY_MAX];
	size_t len;
	uint64_t value;
} entries[ENTRIES];

static int compare(const void *a, const void *b)
{
	const struct entry *left = a, *right = b;
	const int order = bytes_compare(left->key, left->len, right->key, right->len);

	return order ? order : uint64_compare(&left->value, &right->value);
}

/* Compares the sorter with qsort, and leaves the entries sorted. */
static void check_order(size_t memory)
{
	struct sort_merge merge;
	struct sort_item item;
	struct sorter sorter;

	sorter_init(&sorter, ".", memory);
	for (size_t i = 0; i < ENTRIES; i++)
		assert_int_equal(
		    0, sorter_add(&sorter, entries[i].key, entries[i].len, entries[i].value));
	assert_int_equal(0, sorter_seal(&sorter));
	qsort(entries, ENTRIES, sizeof(*entries), compare);
	assert_int_equal(0, sort_merge_open(&sorter, &merge));
	for (size_t i = 0; i < ENTRIES; i++) {
		assert_int_equal(1, sort_merge_next(&merge, &item));
		assert_int_equal(0,
				 bytes_compare(entries[i].key, entries[i].len, item.key, item.len));
		assert_int_equal(entries[i].value, item.value);
	}
	assert_int_equal(0, sort_merge_next(&merge, &item));
	sort_merge_close(&merge);
	sorter_deinit(&sorter);
}

/* Most bytes are zero, so keys repeat, share their beginnings, or differ only in their lengths. */
TEST_WITH(entries_are_ordered_by_key_and_then_by_value, seed_start, NULL)
{
	for (unsigned round = 0; round < 40; round++) {
		const size_t shortest = randombytes_uniform(KEY_MAX), step = 1 + round % 13;
		const size_t memory = round % 3 ? 1 << 20 : 20000;

		for (struct entry *entry = entries; entry < entries + ENTRIES; entry++) {
			*entry = (struct entry){ .len = shortest +
							randombytes_random() % (KEY_MAX - shortest),
						 .value = randombytes_random() };
			for (size_t i = step - 1; i < entry->len; i += step)
				entry->key[i] =
				    (uint8_t)(127 * randombytes_uniform(round % 4 ? 3 : 256));
		}
		check_order(memory);
		check_order(memory);
		entries[ENTRIES - 1] = entries[0];
		check_order(memory);
	}
}
