/* A struct buf as a growing array of structures. Adding an item can move the others. */
#pragma once

#include <stdbool.h>
#include <string.h>

#include "tests/sim/world/system/replace.h"
#include "util/buf.h"

#define item_count(type, items) ((items)->len / sizeof(type))
#define item_at(type, items, index) ((type *)(void *)(items)->data + (index))

/* Appends a copy of *@item. */
#define item_add(items, item) need(buf_append(items, item, sizeof(*(item))) == 0)

/* The body must not add to @items. */
#define each_item(type, item, items)                                                               \
	for (type *item = (type *)(void *)(items)->data;                                           \
	     (item) && (const uint8_t *)(item) < (items)->data + (items)->len; (item)++)

/* Returns whether @names, which has a zero after each name, contains @name. */
static inline bool names_contain(const struct buf *names, const char *name)
{
	buf_each_text (listed, names)
		if (strcmp(listed, name) == 0)
			return true;
	return false;
}

/* Adds @name to such @names, unless they contain it. */
static inline void names_include(struct buf *names, const char *name)
{
	if (!names_contain(names, name))
		need(buf_append(names, name, strlen(name) + 1) == 0);
}
