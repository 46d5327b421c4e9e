/* A hash table from byte strings to pointers. It borrows both. Zeros are an empty table. One
 * thread. */
#pragma once

#include <stddef.h>

struct byte_map {
	struct byte_map_slot *slots;
	size_t n, capacity;
};

void *byte_map_get(const struct byte_map *map, const void *key, size_t n); /* NULL: there is none */
/* Replaces the value of an equal key. @value is not NULL. -ENOMEM. */
int byte_map_put(struct byte_map *map, const void *key, size_t n, void *value);
void byte_map_deinit(struct byte_map *map);
