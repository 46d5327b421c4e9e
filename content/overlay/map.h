/*
 * A persistent ordered map of items. A snapshot is a reference to the root, and a later change
 * copies the shared nodes on its path. NULL is the empty map.
 *
 * Any thread may read a snapshot without a lock. Changes, map_snapshot and map_release need the
 * lock of the overlay, because they count references.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The numbers are part of the format of the log. items.h describes the values. */
enum item_kind {
	ITEM_INODE = 1, /* by its number */
	ITEM_ENTRY,     /* by the number of its folder, and its name */
	ITEM_EXTENT,    /* by the number of its content, and the offset of its end */
	ITEM_DRAFT,     /* by the number of its inode */
	ITEM_NAME,      /* by a top-level name */
	ITEM_LINEAGE,   /* by an enum lineage_of, and a top-level name */
};

/* Items are ordered by these members. The members that a kind does not use are 0 and "". */
struct key {
	enum item_kind kind;
	uint64_t id, end;
	const char *name;
};

/* An item never changes once it is in a map. */
struct item {
	uint64_t id, end;
	uint64_t seq;     /* the sequence number of the change that made it */
	uint32_t segment; /* the oldest segment of the log that it needs */
	uint32_t references;
	uint16_t size; /* of the value */
	uint8_t kind, name_len;
	char name[]; /* terminated; the value follows */
};

static inline const uint8_t *item_value(const struct item *item)
{
	return (const uint8_t *)item->name + item->name_len + 1;
}

/* The key points into @item. */
static inline struct key item_key(const struct item *item)
{
	return (struct key){ item->kind, item->id, item->end, item->name };
}

/* The memory that an item takes in a map. */
size_t item_memory(const struct item *item);

struct map;

struct map *map_snapshot(struct map *map);
void map_release(struct map *map);

/* After -ENOMEM, the map has the items that it had before. Items that were read from the map are
 * valid until these functions replace or delete them. */
int map_put(struct map **map, const struct key *key, uint64_t seq, uint32_t segment,
	    const void *value, size_t size);
int map_delete(struct map **map, const struct key *key);

/* These return NULL if there is no such item. */
const struct item *map_get(const struct map *map, const struct key *key);
/* The first item after @key that has the same kind and id. */
const struct item *map_next(const struct map *map, const struct key *key);
/* The first item after @key that has the same kind. */
const struct item *map_next_of_kind(const struct map *map, const struct key *key);

/* These run their body for each item in order. The body must not change @map. */
#define map_each(item, map, kind_, id_)                                                            \
	for (const struct item *item = map_next(map, &(struct key){ kind_, id_, 0, "" }); item;    \
	     item = map_next(map, &(struct key){ kind_, id_, item->end, item->name }))
#define map_each_of_kind(item, map, kind_)                                                         \
	for (const struct item *item = map_next_of_kind(map, &(struct key){ kind_, 0, 0, "" });    \
	     item; item = map_next_of_kind(                                                        \
		       map, &(struct key){ kind_, item->id, item->end, item->name }))

/* The oldest segment that an item needs. UINT32_MAX: the map is empty. */
uint32_t map_oldest(const struct map *map);
/* Calls @each in order for the items that need a segment up to @segment. Ends with the first result
 * that is not 0, and returns it. */
int map_visit(const struct map *map, uint32_t segment,
	      int (*each)(void *arg, const struct item *item), void *arg);
