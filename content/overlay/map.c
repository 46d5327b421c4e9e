/* The map is a treap with reference counts. Its priorities come from a keyed hash, so no choice of
 * names can make it deep. */
#include "content/overlay/map.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"

#define MALLOC_OVERHEAD 16

struct map {
	struct map *side[2]; /* the smaller keys, and the greater ones */
	struct item *item;
	uint32_t references, priority;
	uint32_t oldest; /* the lowest item.segment here and below */
};

size_t item_memory(const struct item *item)
{
	return sizeof(struct map) + sizeof(*item) + item->name_len + 1 + item->size +
	       2 * MALLOC_OVERHEAD;
}

static void item_release(struct item *item)
{
	if (--item->references == 0)
		free(item);
}

static int compare(const struct key *key, const struct item *item)
{
	if (key->kind != item->kind)
		return key->kind < item->kind ? -1 : 1;
	if (key->id != item->id)
		return key->id < item->id ? -1 : 1;
	if (key->end != item->end)
		return key->end < item->end ? -1 : 1;
	return strcmp(key->name, item->name);
}

struct map *map_snapshot(struct map *map)
{
	if (map)
		map->references++;
	return map;
}

void map_release(struct map *map)
{
	if (!map || --map->references > 0)
		return;
	map_release(map->side[0]);
	map_release(map->side[1]);
	item_release(map->item);
	free(map);
}

/* ---- changes ---- */

static void update_oldest(struct map *node)
{
	node->oldest = node->item->segment;
	for (int i = 0; i < 2; i++)
		if (map_oldest(node->side[i]) < node->oldest)
			node->oldest = map_oldest(node->side[i]);
}

/* Replaces a node that snapshots share by a copy, which may then be changed. */
static int unshare(struct map **at)
{
	struct map *copy;

	if ((*at)->references == 1)
		return 0;
	copy = malloc(sizeof(*copy));
	if (!copy)
		return -ENOMEM;
	*copy = **at;
	copy->references = 1;
	copy->item->references++;
	map_snapshot(copy->side[0]);
	map_snapshot(copy->side[1]);
	(*at)->references--;
	*at = copy;
	return 0;
}

/* The child on this side takes the place of its parent. Neither of them is shared. */
static void rotate(struct map **at, int side)
{
	struct map *parent = *at, *child = parent->side[side];

	parent->side[side] = child->side[!side];
	child->side[!side] = parent;
	update_oldest(parent);
	update_oldest(child);
	*at = child;
}

static int insert_leaf(struct map **at, struct item *item)
{
	const uint64_t numbers[] = { item->kind, item->id, item->end };
	struct map *leaf = malloc(sizeof(*leaf));

	if (!leaf)
		return -ENOMEM;
	*leaf = (struct map){ .item = item, .references = 1, .oldest = item->segment };
	leaf->priority = (uint32_t)(hash_short(numbers, sizeof(numbers)) ^
				    hash_short(item->name, item->name_len));
	*at = leaf;
	return 0;
}

static int insert(struct map **at, const struct key *key, struct item *item)
{
	struct map *node;
	int order, r;

	if (!*at)
		return insert_leaf(at, item);
	r = unshare(at);
	if (r < 0)
		return r;
	node = *at;
	order = compare(key, node->item);
	if (order == 0) {
		item_release(node->item);
		node->item = item;
	} else {
		r = insert(&node->side[order > 0], key, item);
	}
	update_oldest(node);
	if (r == 0 && order != 0 && node->side[order > 0]->priority > node->priority)
		rotate(at, order > 0);
	return r;
}

int map_put(struct map **map, const struct key *key, uint64_t seq, uint32_t segment,
	    const void *value, size_t size)
{
	const size_t name_len = strlen(key->name);
	struct item *item = malloc(sizeof(*item) + name_len + 1 + size);
	int r;

	assert(name_len <= UINT8_MAX && size <= UINT16_MAX);
	if (!item)
		return -ENOMEM;
	*item = (struct item){ .id = key->id,
			       .end = key->end,
			       .seq = seq,
			       .segment = segment,
			       .references = 1,
			       .size = (uint16_t)size,
			       .kind = (uint8_t)key->kind,
			       .name_len = (uint8_t)name_len };
	memcpy(item->name, key->name, name_len + 1);
	if (size > 0)
		memcpy(item->name + name_len + 1, value, size);
	r = insert(map, key, item);
	if (r < 0)
		free(item);
	return r;
}

int map_delete(struct map **map, const struct key *key)
{
	struct map *node;
	int order, side, r = *map ? unshare(map) : 0;

	if (r < 0 || !*map)
		return r;
	node = *map;
	order = compare(key, node->item);
	if (order == 0 && (!node->side[0] || !node->side[1])) {
		*map = node->side[0] ? node->side[0] : node->side[1];
		item_release(node->item);
		free(node);
		return 0;
	}
	side = order > 0;
	if (order == 0) { /* the node sinks until it has at most one child */
		const int rising = node->side[1]->priority > node->side[0]->priority;

		r = unshare(&node->side[rising]);
		if (r < 0)
			return r;
		rotate(map, rising);
		side = !rising;
	}
	r = map_delete(&(*map)->side[side], key);
	update_oldest(*map);
	return r;
}

/* ---- reading ---- */

const struct item *map_get(const struct map *map, const struct key *key)
{
	while (map) {
		const int order = compare(key, map->item);

		if (order == 0)
			return map->item;
		map = map->side[order > 0];
	}
	return NULL;
}

const struct item *map_next_of_kind(const struct map *map, const struct key *key)
{
	const struct item *next = NULL;

	while (map) {
		const bool is_after = compare(key, map->item) < 0;

		if (is_after)
			next = map->item;
		map = map->side[!is_after];
	}
	return next && next->kind == key->kind ? next : NULL;
}

const struct item *map_next(const struct map *map, const struct key *key)
{
	const struct item *next = map_next_of_kind(map, key);

	return next && next->id == key->id ? next : NULL;
}

uint32_t map_oldest(const struct map *map)
{
	return map ? map->oldest : UINT32_MAX;
}

int map_visit(const struct map *map, uint32_t segment,
	      int (*each)(void *arg, const struct item *item), void *arg)
{
	int r;

	if (!map || map->oldest > segment)
		return 0;
	r = map_visit(map->side[0], segment, each, arg);
	if (r == 0 && map->item->segment <= segment)
		r = each(arg, map->item);
	return r == 0 ? map_visit(map->side[1], segment, each, arg) : r;
}
