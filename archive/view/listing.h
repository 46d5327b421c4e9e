/*
 * The entries of one folder of a view, by their index. A listing can have millions, so it is in
 * spools. It owns them, and one thread at a time may use it.
 */
#pragma once

#include <sys/types.h>

#include "types/cid.h"
#include "util/spool.h"

struct view_listing {
	size_t n;
	/* If its code is not 0, the folder has further entries that are unreadable. */
	struct err damage;

	/* private */
	struct spool offsets, entries;
};

struct view_entry {
	const char *name;
	mode_t type;        /* such as S_IFDIR, or 0 if it is unknown */
	const uint8_t *cid; /* the first block of the entry, unless @cid_len is 0 */
	size_t cid_len;
};

/* Sets up an empty listing, whose files will be in @folder, which must outlive it. */
void view_listing_init(struct view_listing *listing, const char *folder);

/* Frees the listing, which may also be a zeroed struct. */
void view_listing_deinit(struct view_listing *listing);

/* Appends a copy of @entry. Returns 0 or -errno. */
int view_listing_add(struct view_listing *listing, const struct view_entry *entry, struct err *e);

/* Returns the entry @index, which is below listing->n. It points into the listing. */
struct view_entry view_listing_at(const struct view_listing *listing, size_t index);
