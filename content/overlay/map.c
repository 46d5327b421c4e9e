/* The map is a treap with reference counts. Its priorities come from a keyed hash, so no choice of
 * names can make it deep.
 *
 * An insertion or a deletion touches exactly the paths to the key and to its two neighbours, and
 * leaves them unshared. So its inverse needs no memory. */
#include "content/overlay/map.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"

#define MALLOC_OVERHEAD 16
#define RANK_LENGTH_BITS 6
#define RANK_DIGIT_BITS 23

_Static_assert(ITEM_VECTOR < 1 << (32 - RANK_LENGTH_BITS - RANK_DIGIT_BITS), "a rank has 32 bits");

struct map {
	struct map *side[2]; /* the smaller keys, and the greater ones */
	struct item *item;
	uint32_t references, priority;
	uint32_t oldest; /* the lowest item.segment here and below */
	uint32_t
	    rank; /* the rank_of the item's key, which spares most searches a look at the item */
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

/* Returns a number that never falls when the key rises: the kind, and the length and the leading
 * bits of the id. That tells small sequence numbers apart as well as hashed inode numbers. */
static uint32_t rank_of(const struct key *key)
{
	const int zeros = __builtin_clzll(key->id | 1);
	const uint32_t head = (uint32_t)key->kind << RANK_LENGTH_BITS | (uint32_t)(63 - zeros);

	return head << RANK_DIGIT_BITS | (uint32_t)(key->id << zeros >> (64 - RANK_DIGIT_BITS));
}

/* Compares @key, whose rank is @rank, with the key of @node. */
static inline int compare(const struct key *key, uint32_t rank, const struct map *node)
{
	const struct item *item = node->item;

	if (rank != node->rank)
		return rank < node->rank ? -1 : 1;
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

/* Makes a leaf of step->added. It takes step->node if there is one. */
static int insert_leaf(struct map **at, uint32_t rank, struct map_step *step)
{
	struct item *item = step->added;
	const uint64_t numbers[] = { item->kind, item->id, item->end };
	struct map *leaf = step->node ? step->node : malloc(sizeof(*leaf));

	if (!leaf)
		return -ENOMEM;
	step->node = NULL;
	*leaf =
	    (struct map){ .item = item, .references = 1, .oldest = item->segment, .rank = rank };
	leaf->priority = (uint32_t)(hash_short(numbers, sizeof(numbers)) ^
				    hash_short(item->name, item->name_len));
	*at = leaf;
	return 0;
}

/* Inserts step->added, and sets step->removed if it replaces an item. */
static int insert(struct map **at, const struct key *key, uint32_t rank, struct map_step *step)
{
	struct map *node, **child;
	uint32_t oldest;
	int order, r;

	if (!*at)
		return insert_leaf(at, rank, step);
	r = unshare(at);
	if (r < 0)
		return r;
	node = *at;
	order = compare(key, rank, node);
	if (order == 0) {
		step->removed = node->item;
		node->item = step->added;
		update_oldest(node);
		return 0;
	}
	child = &node->side[order > 0];
	oldest = map_oldest(*child);
	r = insert(child, key, rank, step);
	if (r < 0)
		return r;
	if ((*child)->priority > node->priority)
		rotate(at, order > 0);
	else if ((*child)->oldest != oldest)
		update_oldest(node);
	return 0;
}

/* Moves the node with @key to @step, after it has sunk until it is a leaf. */
static int extract(struct map **at, const struct key *key, uint32_t rank, struct map_step *step)
{
	struct map *node;
	uint32_t oldest;
	int order, side, r = *at ? unshare(at) : 0;

	if (r < 0 || !*at)
		return r;
	node = *at;
	order = compare(key, rank, node);
	if (order == 0 && !node->side[0] && !node->side[1]) {
		*at = NULL;
		step->removed = node->item;
		step->node = node;
		return 0;
	}
	side = order > 0;
	if (order == 0) {
		const int rising = !node->side[0] || (node->side[1] && node->side[1]->priority >
									   node->side[0]->priority);

		r = unshare(&node->side[rising]);
		if (r < 0)
			return r;
		rotate(at, rising);
		node = *at;
		side = !rising;
	}
	oldest = map_oldest(node->side[side]);
	r = extract(&node->side[side], key, rank, step);
	if (map_oldest(node->side[side]) != oldest)
		update_oldest(node);
	return r;
}

void map_confirm(const struct map_step *step)
{
	if (step->removed)
		item_release(step->removed);
	free(step->node);
}

void map_undo(struct map **map, const struct map_step *step)
{
	struct map_step inverse = { .added = step->removed, .node = step->node };
	struct key key;
	int r;

	if (!step->added && !step->removed)
		return;
	key = item_key(step->removed ? step->removed : step->added);
	r = step->removed ? insert(map, &key, rank_of(&key), &inverse)
			  : extract(map, &key, rank_of(&key), &inverse);
	assert(r == 0);
	map_confirm(&inverse);
}

static void hand_over(const struct map_step *step, struct map_step *ret)
{
	if (ret)
		*ret = *step;
	else
		map_confirm(step);
}

int map_put(struct map **map, const struct key *key, uint64_t seq, uint32_t segment,
	    const void *value, size_t size, struct map_step *ret)
{
	const size_t name_len = strlen(key->name);
	struct item *item = malloc(sizeof(*item) + name_len + 1 + size);
	struct map_step step = { .added = item };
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
	r = insert(map, key, rank_of(key), &step);
	if (r < 0)
		free(item);
	else
		hand_over(&step, ret);
	return r;
}

int map_delete(struct map **map, const struct key *key, struct map_step *ret)
{
	struct map_step step = { .added = NULL };
	const int r = extract(map, key, rank_of(key), &step);

	if (r == 0)
		hand_over(&step, ret);
	return r;
}

/* ---- reading ---- */

const struct item *map_get(const struct map *map, const struct key *key)
{
	const uint32_t rank = rank_of(key);

	while (map) {
		const int order = compare(key, rank, map);

		if (order == 0)
			return map->item;
		map = map->side[order > 0];
	}
	return NULL;
}

const struct item *map_next_of_kind(const struct map *map, const struct key *key)
{
	const uint32_t rank = rank_of(key);
	const struct item *next = NULL;

	while (map) {
		const bool is_after = compare(key, rank, map) < 0;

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
