/*
 * The version vectors of the top-level names in the overlay. A version is stamped against what its
 * user saw, and that pin can expire. So the log has its vector, from the moment the name enters the
 * overlay.
 *
 * Invariant: a vector belongs to one name. Two names with related vectors would be merged.
 */
#include <errno.h>

#include "content/overlay/internal.h"

static struct key key_of(const char *name, enum vector_of which)
{
	return (struct key){ ITEM_VECTOR, which, 0, name };
}

bool name_has_vector(const struct overlay *overlay, const char *name, enum vector_of which)
{
	const struct key key = key_of(name, which);

	return map_get(overlay->log.map, &key) != NULL;
}

int name_read_vector(const struct overlay *overlay, const char *name, enum vector_of which,
		     struct version_vector *ret)
{
	const struct key key = key_of(name, which);
	const struct item *item = map_get(overlay->log.map, &key);

	version_vector_deinit(ret);
	return item ? version_vector_decode(item_value(item), item->size, ret) : 0;
}

void name_put_vector(struct overlay *overlay, const char *name, enum vector_of which,
		     const struct version_vector *vector)
{
	if (vector && !version_vector_is_empty(vector))
		redo_put_vector(&overlay->log, key_of(name, which), vector);
	else if (name_has_vector(overlay, name, which))
		redo_delete(&overlay->log, key_of(name, which));
}

void name_move_vector(struct overlay *overlay, const char *from, enum vector_of from_which,
		      const char *to, enum vector_of to_which)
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

void name_drop_vectors(struct overlay *overlay, const char *name)
{
	name_put_vector(overlay, name, VECTOR_OF_ORIGIN, NULL);
	name_put_vector(overlay, name, VECTOR_OF_VERSION, NULL);
}

void name_delete(struct overlay *overlay, const char *name)
{
	name_drop_vectors(overlay, name);
	redo_delete(&overlay->log, (struct key){ ITEM_NAME, 0, 0, name });
}

int name_put_origin(struct overlay *overlay, const char *name, const struct cid *pin)
{
	struct version_vector vector = { .n_seen = 0 };
	const int r =
	    cid_defined(pin) ? overlay->base->vector(overlay->arg, name, pin, &vector) : 0;

	name_put_vector(overlay, name, VECTOR_OF_ORIGIN, &vector);
	name_put_vector(overlay, name, VECTOR_OF_VERSION, NULL);
	version_vector_deinit(&vector);
	return r;
}
