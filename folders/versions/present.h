/*
 * An in-memory index of the present versions of the folders in files/, by actor and by name.
 * Versions that share an actor belong to the same folder.
 *
 * The index stores only a few numbers for each pin, not the pin itself. With the index, a change
 * needs no scan of the whole pinset. Only the changed pins, and the pins that share an actor or a
 * name with them, have to be read from the store.
 *
 * Private to folders/. An index is immutable, so any thread may read it. The caller owns
 * it until present_deinit.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/buf.h"

/* A pin that is not a version is indexed too if it has the same name as a version. At most this
 * many such pins are indexed per name. */
#define PRESENT_FOREIGN_MAX 16

/* What the value of an index key means. */
enum present_kind {
	PRESENT_ACTOR, /* The value is an actor in the pin's version vector. */
	/*
	 * The value is the number by which the store identifies the pin's name. A pin has no key of
	 * this kind in two cases:
	 * - None of the pins with that name is a version.
	 * - The pin has the flag version_info.suffixed. It gets the flag when a user removes a
	 *   newer pin with the same name. files/ then lists it as NAME~CID, never as NAME.
	 */
	PRESENT_NAME,
	/* The pin lists conflict copies: files that a merge has kept under another name. The value
	 * is 0. */
	PRESENT_CONFLICTS,
};

/* An entry of the index, which maps a kind and a value to the pin with @serial. */
struct present_key {
	enum present_kind kind;
	uint64_t value; /* an actor, or the number of a name */
	uint64_t serial;
};

/* An array of @n keys. A zeroed struct is an empty index. */
struct present_index {
	struct present_key *keys; /* sorted by kind, value and serial */
	size_t n;
	/* The store was still indexing names in the background when this index was built. Keys may
	 * be missing, so the index must be updated again later. */
	bool lacks_names;
};

/* Returns whether this index treats @pin as a version. It does if @pin was made by writing to
 * files/, or if @pin has a version vector. A pin made by another program can have a vector too, for
 * example because an import of a pinset has added one. @info is the version_info of @pin. */
bool present_is_version(const struct pin *pin, const struct version_info *info);

/* Builds an updated copy of the index @old in @ret. @changed is an array of uint64_t with the
 * serials of the pins that were changed or removed since @old was built. The function sorts
 * @changed, and may append to it. Set @rereads if @changed may be incomplete: all pins in @old are
 * then read again too. Returns 0 or a negative errno. */
int present_update(const struct present_index *old, struct buf *changed, bool rereads,
		   struct store *store, struct present_index *ret);

/* Frees the keys, and leaves an empty index. */
void present_deinit(struct present_index *index);

/* Returns the first key with this kind and value, or NULL. */
const struct present_key *present_find(const struct present_index *index, enum present_kind kind,
				       uint64_t value);

/* Returns the key after @key if it has the same kind and value, or NULL. */
const struct present_key *present_next(const struct present_index *index,
				       const struct present_key *key);

/* Fills the empty @ret with the sorted serials (uint64_t) of the pins that share an actor with
 * @vector. Returns 0 or -ENOMEM. */
int present_relatives(const struct present_index *index, const struct version_vector *vector,
		      struct buf *ret);

/* Fills the empty @ret with the sorted serials (uint64_t) of the pins that share an actor or their
 * name with another pin, or that list conflict copies. Returns 0 or -ENOMEM. */
int present_notable(const struct present_index *index, struct buf *ret);

/* Fills the empty @ret with the sorted serials (uint64_t) of all pins. Returns 0 or -ENOMEM. */
int present_all(const struct present_index *index, struct buf *ret);
