/* Open addressing with linear probing. At most half of the slots are used. */
#include "types/byte_map.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "types/hash.h"
#include "util/order.h"

#define FIRST_CAPACITY 16

struct byte_map_slot {
	const void *key;
	size_t n;
	void *value; /* NULL: the slot is free */
};

static struct byte_map_slot *slot_of(const struct byte_map *map, const void *key, size_t n)
{
	size_t i = hash_short(key, n) & (map->capacity - 1);

	while (map->slots[i].value &&
	       bytes_compare(map->slots[i].key, map->slots[i].n, key, n) != 0)
		i = (i + 1) & (map->capacity - 1);
	return &map->slots[i];
}

void *byte_map_get(const struct byte_map *map, const void *key, size_t n)
{
	return map->n > 0 ? slot_of(map, key, n)->value : NULL;
}

static int grow(struct byte_map *map)
{
	struct byte_map larger = { .n = map->n,
				   .capacity = map->capacity ? 2 * map->capacity : FIRST_CAPACITY };

	larger.slots = calloc(larger.capacity, sizeof(*larger.slots));
	if (!larger.slots)
		return -ENOMEM;
	for (size_t i = 0; i < map->capacity; i++)
		if (map->slots[i].value)
			*slot_of(&larger, map->slots[i].key, map->slots[i].n) = map->slots[i];
	free(map->slots);
	*map = larger;
	return 0;
}

int byte_map_put(struct byte_map *map, const void *key, size_t n, void *value)
{
	struct byte_map_slot *slot;

	assert(value);
	if (2 * map->n >= map->capacity && grow(map) < 0)
		return -ENOMEM;
	slot = slot_of(map, key, n);
	map->n += !slot->value;
	*slot = (struct byte_map_slot){ key, n, value };
	return 0;
}

void byte_map_deinit(struct byte_map *map)
{
	free(map->slots);
	*map = (struct byte_map){ .n = 0 };
}
