/*
 * An in-memory index of the present (not replaced or removed) versions of the folders in files/, by
 * writer and by name. A writer is an ID under which one peer makes versions. Each version lists its
 * writers in its lineage (version vector), and versions that share a writer belong to the same
 * folder.
 *
 * The index has only a few numbers for each pin. After a change, only the changed pins and those
 * that share a writer or a name with them have to be read.
 *
 * Private to cluster/versions/. An index is immutable, so any thread may read it. The caller owns
 * it until present_deinit.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/lineage.h"
#include "types/version_info.h"
#include "util/buf.h"

/* Ordinary pins, for which present_is_version is false, are indexed if they have the same name as a
 * version. This is the maximum number of such pins per name. */
#define PRESENT_FOREIGN_MAX 16

/* What the value of an index key means. */
enum present_kind {
	PRESENT_WRITER, /* The value is a writer in the pin's lineage. */
	/* The value is the store's number for the pin's name. A name is indexed only if
	 * present_is_version is true for one of its pins. Pins that files/ lists as NAME~CID
	 * because NAME was removed (version_info.suffixed) are left out. */
	PRESENT_NAME,
	PRESENT_CONFLICTS, /* The pin lists conflict copies. The value is 0. */
};

/* An entry of the index, which maps a kind and a value to the pin with @serial. */
struct present_key {
	enum present_kind kind;
	uint64_t value; /* a writer, or the number of a name */
	uint64_t serial;
};

/* An array of @n keys. A zeroed struct is an empty index. */
struct present_index {
	struct present_key *keys; /* sorted by kind, value and serial */
	size_t n;
	bool lacks_names; /* the store had not indexed all names, so an update is needed later */
};

/* Returns whether @pin was made by writing to files/, or has got a lineage from an import. @info is
 * the version_info of the pin. */
bool present_is_version(const struct pin *pin, const struct version_info *info);

/* Builds an updated copy of the index @old in @ret. @changed is an array of uint64_t with the
 * serials of the pins that were changed or removed since @old was built. The function sorts
 * @changed, and may append to it. With @rereads, all pins in @old are read again too. Returns 0 or
 * a negative errno. */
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

/* Fills the empty @ret with the sorted serials (uint64_t) of the pins that share a writer or their
 * name with another pin, or that list conflict copies. Returns 0 or -ENOMEM. */
int present_notable(const struct present_index *index, struct buf *ret);
