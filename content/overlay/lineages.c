/*
 * The lineages of the top-level names in the overlay. A version is stamped against what its user
 * saw, and that pin can expire. So the log has its lineage, from the moment the name enters the
 * overlay.
 *
 * Invariant: a lineage belongs to one name. Two names with related lineages would be merged.
 */
#include <errno.h>

#include "content/overlay/internal.h"

static struct key key_of(const char *name, enum lineage_of which)
{
	return (struct key){ ITEM_LINEAGE, which, 0, name };
}

bool name_has_lineage(const struct overlay *overlay, const char *name, enum lineage_of which)
{
	const struct key key = key_of(name, which);

	return map_get(overlay->log.map, &key) != NULL;
}

int name_read_lineage(const struct overlay *overlay, const char *name, enum lineage_of which,
		      struct lineage *ret)
{
	const struct key key = key_of(name, which);
	const struct item *item = map_get(overlay->log.map, &key);

	lineage_deinit(ret);
	return item ? lineage_decode(item_value(item), item->size, ret) : 0;
}

void name_put_lineage(struct overlay *overlay, const char *name, enum lineage_of which,
		      const struct lineage *lineage)
{
	if (lineage && !lineage_is_empty(lineage))
		redo_put_lineage(&overlay->log, key_of(name, which), lineage);
	else if (name_has_lineage(overlay, name, which))
		redo_delete(&overlay->log, key_of(name, which));
}

void name_move_lineage(struct overlay *overlay, const char *from, enum lineage_of from_which,
		       const char *to, enum lineage_of to_which)
{
	const struct key key = key_of(from, from_which);
	const struct item *item = map_get(overlay->log.map, &key);

	if (!item)
		return;
	redo_add(&overlay->log, &(struct record){ .op = RECORD_PUT,
						  .key = key_of(to, to_which),
						  .value = item_value(item),
						  .size = item->size });
	redo_delete(&overlay->log, key);
}

void name_drop_lineages(struct overlay *overlay, const char *name)
{
	name_put_lineage(overlay, name, LINEAGE_OF_ORIGIN, NULL);
	name_put_lineage(overlay, name, LINEAGE_OF_VERSION, NULL);
}

void name_delete(struct overlay *overlay, const char *name)
{
	name_drop_lineages(overlay, name);
	redo_delete(&overlay->log, (struct key){ ITEM_NAME, 0, 0, name });
}

int name_put_origin(struct overlay *overlay, const char *name, const struct cid *pin)
{
	struct lineage lineage = { .n_seen = 0 };
	const int r =
	    cid_defined(pin) ? overlay->base->lineage(overlay->arg, name, pin, &lineage) : 0;

	name_put_lineage(overlay, name, LINEAGE_OF_ORIGIN, &lineage);
	name_put_lineage(overlay, name, LINEAGE_OF_VERSION, NULL);
	lineage_deinit(&lineage);
	return r;
}
