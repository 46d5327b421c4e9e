/*
 * A persistent (copy-on-write) ordered map, which holds the items of the overlay. The map is a
 * tree, and a snapshot is a reference to its root. A later change copies the shared tree nodes
 * between the root and the changed item. NULL is the empty map. The map owns its items.
 *
 * Any thread may read a snapshot without a lock. Changes, map_snapshot and map_release need the
 * lock of the overlay, because they count references.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The kinds of items, each with its key. items.h describes the values. The numbers are part of the
 * log format. */
enum item_kind {
	ITEM_INODE = 1, /* key: the inode number */
	ITEM_ENTRY,     /* key: the inode number of the folder, and the entry's name */
	ITEM_EXTENT,    /* key: the file's id (inode.content), and the end of a byte range */
	ITEM_DRAFT,     /* key: the inode number */
	ITEM_NAME,      /* key: a top-level name */
	ITEM_VECTOR,    /* key: an enum vector_of, and a top-level name */
};

/* The key of an item. Items are sorted by these fields, in this order. Fields that a kind does not
 * use are 0 or "". */
struct key {
	enum item_kind kind;
	/* @id is the first number of the key (see enum item_kind), and @end the end offset of an
	 * extent. */
	uint64_t id, end;
	const char *name;
};

/* A key with its encoded value. Neither changes once the item is in a map. */
struct item {
	uint64_t id, end; /* as in struct key */
	uint64_t seq;     /* sequence number of the change that created the item */
	/* The number of the oldest segment (part) of the redo log that the item needs. An item
	 * needs the segment in which it is recorded. An extent also needs the segment with its file
	 * bytes. */
	uint32_t segment;
	uint32_t references; /* number of tree nodes that share the item */
	uint16_t size;       /* size of the value, in bytes */
	uint8_t kind, name_len;
	char name[]; /* the name of the key, NUL-terminated, followed by the value */
};

/* Returns the encoded value of @item, which has @item->size bytes. */
static inline const uint8_t *item_value(const struct item *item)
{
	return (const uint8_t *)item->name + item->name_len + 1;
}

/* Returns the key of @item. The key's name points into @item. */
static inline struct key item_key(const struct item *item)
{
	return (struct key){ item->kind, item->id, item->end, item->name };
}

/* Returns the bytes of memory that @item takes in a map, including overhead. */
size_t item_memory(const struct item *item);

struct map;

/* Returns a snapshot of @map in constant time. The caller releases it with map_release. */
struct map *map_snapshot(struct map *map);

/* Drops a reference to a map or snapshot, and frees the items that no other one shares. */
void map_release(struct map *map);

/* A change of a map that can still be undone. It ends with map_confirm or map_undo. */
struct map_step {
	struct item *added, *removed; /* Each of them can be NULL. */
	struct map *node;             /* the tree node of a deleted item */
};

/* Adds or replaces the item with @key, copying key and value. @seq and @segment become item.seq and
 * item.segment. If @ret is NULL, the step is confirmed at once. Returns 0, or -ENOMEM with the
 * items unchanged. */
int map_put(struct map **map, const struct key *key, uint64_t seq, uint32_t segment,
	    const void *value, size_t size, struct map_step *ret);

/* Deletes the item with @key, if there is one. @ret and the result are those of map_put. */
int map_delete(struct map **map, const struct key *key, struct map_step *ret);

/* Makes @step final. Pointers to the item that it has removed become invalid unless a snapshot
 * contains the item. */
void map_confirm(const struct map_step *step);

/* Takes @step back, which cannot fail. All later steps must have been undone, and no snapshot may
 * have been taken since. */
void map_undo(struct map **map, const struct map_step *step);

/* Returns the item with @key, or NULL if there is none. */
const struct item *map_get(const struct map *map, const struct key *key);

/* Returns the first item after @key that has the same kind and id, or NULL if there is none. */
const struct item *map_next(const struct map *map, const struct key *key);

/* Returns the first item after @key that has the same kind, or NULL if there is none. */
const struct item *map_next_of_kind(const struct map *map, const struct key *key);

/* Loops over the items with this kind and id, in key order. The body must not change @map. */
#define map_each(item, map, kind_, id_)                                                            \
	for (const struct item *item = map_next(map, &(struct key){ kind_, id_, 0, "" }); item;    \
	     item = map_next(map, &(struct key){ kind_, id_, item->end, item->name }))

/* Loops over all items of one kind, in key order. The body must not change @map. */
#define map_each_of_kind(item, map, kind_)                                                         \
	for (const struct item *item = map_next_of_kind(map, &(struct key){ kind_, 0, 0, "" });    \
	     item; item = map_next_of_kind(                                                        \
		       map, &(struct key){ kind_, item->id, item->end, item->name }))

/* Returns the lowest item.segment in @map, which is the oldest segment of the redo log that is
 * still needed. Returns UINT32_MAX if the map is empty. */
uint32_t map_oldest(const struct map *map);

/* Calls @each, in key order, for the items whose item.segment is at most @segment. Stops at the
 * first nonzero result and returns it; otherwise returns 0. */
int map_visit(const struct map *map, uint32_t segment,
	      int (*each)(void *arg, const struct item *item), void *arg);
