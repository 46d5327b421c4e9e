#include "tests/lib/unit.h"

#include "types/byte_map.h"
#include "types/hash.h"
#include "util/container.h"

static void start(struct byte_map *map)
{
	assert_int_equal(hash_init(), 0);
	*map = (struct byte_map){ 0 };
}

#define MAP_TEST(name) TEST_ON(name, struct byte_map, map, start(map), byte_map_deinit(map))

MAP_TEST(put_replaces_only_an_equal_key)
{
	int values[3] = { 0 };

	assert_int_equal(byte_map_put(map, "ab", 2, &values[0]), 0);
	assert_int_equal(byte_map_put(map, "ab", 0, &values[1]), 0);
	assert_int_equal(byte_map_put(map, "abc", 2, &values[2]), 0);
	assert_ptr_equal(byte_map_get(map, "ab", 2), &values[2]);
	assert_ptr_equal(byte_map_get(map, "", 0), &values[1]);
	assert_null(byte_map_get(map, "a", 1));
}

MAP_TEST(many_keys_are_found_until_deinit)
{
	static size_t keys[5000];

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		keys[i] = i;
		assert_int_equal(byte_map_put(map, &keys[i], sizeof(i), &keys[i]), 0);
	}
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		assert_ptr_equal(byte_map_get(map, &i, sizeof(i)), &keys[i]);
	byte_map_deinit(map);
	assert_null(byte_map_get(map, &keys[0], sizeof(keys[0])));
}
