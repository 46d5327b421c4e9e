#include "types/byte_map.h"

#include <assert.h>
#include <errno.h>

#include "types/hash.h"
#include "util/order.h"

#define MEMORY_MAX (SIZE_MAX / 2) /* the arena needs a limit, but a map has none */

struct entry {
	struct hash_link link;
	const void *key;
	size_t key_len;
	void *value;
};

static struct entry *find(const struct byte_map *map, const void *key, size_t n, uint64_t hash)
{
	hash_table_each_match (struct entry, entry, &map->table, hash, link)
		if (bytes_compare(entry->key, entry->key_len, key, n) == 0)
			return entry;
	return NULL;
}

void *byte_map_get(const struct byte_map *map, const void *key, size_t n)
{
	const struct entry *entry;

	if (map->table.n == 0)
		return NULL;
	entry = find(map, key, n, hash_short(key, n));
	return entry ? entry->value : NULL;
}

int byte_map_put(struct byte_map *map, const void *key, size_t n, void *value)
{
	const uint64_t hash = hash_short(key, n);
	struct entry *entry = find(map, key, n, hash);

	assert(value);
	if (!entry) {
		map->memory.left = MEMORY_MAX;
		entry = bump_alloc(&map->memory, sizeof(*entry));
		if (!entry)
			return -ENOMEM;
		hash_table_add(&map->table, &entry->link, hash);
	}
	entry->key = key;
	entry->key_len = n;
	entry->value = value;
	return 0;
}

void byte_map_deinit(struct byte_map *map)
{
	hash_table_deinit(&map->table);
	bump_free_all(map->memory.chunks);
	*map = (struct byte_map){ 0 };
}
