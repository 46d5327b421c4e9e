/*
 * A set of stamped pins, in which the relatives of a lineage can be found. It keeps the lineages
 * encoded, and nothing else of a pin but whether it is present. One thread at a time.
 */
#pragma once

#include "cluster/import/restore.h"

/* Zeros are an empty set. */
struct stamped_set {
	struct buf records; /* each is a head and an encoded lineage */
	struct buf keys;    /* one for each writer of each record */
	bool is_sorted;     /* the keys are */
	bool has_origins;   /* pins without stamps can have relatives here */
};

/* Functions that return int can fail with -ENOMEM. */

static inline bool stamped_set_is_empty(const struct stamped_set *set)
{
	return set->records.len == 0;
}

void stamped_set_deinit(struct stamped_set *set);
/* Adds the pin if it is stamped. */
int stamped_set_add(struct stamped_set *set, const struct pin *pin);
/* Reads the CID of the next present pin. *@at is 0 at first. 1: there is one; 0: the end. */
int stamped_set_next_present(const struct stamped_set *set, size_t *at, struct cid *ret);
/* Finds the pins that are related to @lineage. @ret is empty before, and the caller frees it with
 * stamped_set_free_found, also after an error. */
int stamped_set_find(struct stamped_set *set, const struct lineage *lineage,
		     struct restore_versions *ret);
void stamped_set_free_found(struct restore_versions *found);
