/*
 * An index of the present versions of files/, by writer and by name. It has only a few numbers for
 * each pin. So a change reads only the pins that have changed, and those that share a key.
 *
 * An index is not changed once it is made. Any thread. Private to cluster/versions/.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/lineage.h"
#include "types/version_info.h"
#include "util/buf.h"

#define PRESENT_FOREIGN_MAX 16 /* pins of other programs that are indexed for one name */

enum present_kind {
	PRESENT_WRITER,    /* a stamped pin has seen this writer */
	PRESENT_NAME,      /* a pin without a suffix has this name, of which files/ has a version */
	PRESENT_CONFLICTS, /* a stamped pin lists conflict copies; the value is 0 */
};

struct present_key {
	enum present_kind kind;
	uint64_t value; /* a writer, or the number of a name */
	uint64_t serial;
};

/* Zeros are an empty index. */
struct present_index {
	struct present_key *keys; /* sorted by their fields, in that order */
	size_t n;
	bool lacks_names; /* the store had not indexed all names, so an update is needed later */
};

/* Whether files/ has made the pin, or an import has stamped it. */
bool present_is_version(const struct pin *pin, const struct version_info *v);

/* Makes the index that follows @old. @changed has the serials of the pins that were changed or
 * removed since, as uint64_t; this function sorts it, and can add to it. @rereads: all pins in @old
 * may have changed, too. */
int present_update(const struct present_index *old, struct buf *changed, bool rereads,
		   struct store *store, struct present_index *ret);
void present_deinit(struct present_index *index);

/* Returns the first key with this kind and value, or NULL. */
const struct present_key *present_find(const struct present_index *index, enum present_kind kind,
				       uint64_t value);
/* Returns the key after @key if it has the same kind and value, or NULL. */
const struct present_key *present_next(const struct present_index *index,
				       const struct present_key *key);
/* Fills the empty @ret with the sorted serials of the pins that share a writer or their name with
 * another pin, or list conflict copies. */
int present_notable(const struct present_index *index, struct buf *ret);
