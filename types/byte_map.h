/*
 * A map from byte strings to pointers, built on util/hash_table.h. That table needs a link embedded
 * in each value. This map allocates the links itself, so a value can be of any type. Entries cannot
 * be removed.
 *
 * The map borrows keys and values: a key must stay valid and unchanged while the map is used. One
 * thread at a time may use a map.
 */
#pragma once

#include <stddef.h>

#include "util/bump.h"
#include "util/hash_table.h"

/* A zeroed struct is an empty map. The fields are private. */
struct byte_map {
	struct hash_table table;
	struct bump memory; /* the arena from which the entries of @table are allocated */
};

/* Returns the value for the @n bytes at @key, or NULL if the map has no such key. */
void *byte_map_get(const struct byte_map *map, const void *key, size_t n);

/* Maps the @n bytes at @key to @value, which must not be NULL. Replaces an entry with an equal key.
 * Returns 0 or -ENOMEM. */
int byte_map_put(struct byte_map *map, const void *key, size_t n, void *value);

/* Frees the memory of the map, but no keys or values, and leaves an empty map. */
void byte_map_deinit(struct byte_map *map);
