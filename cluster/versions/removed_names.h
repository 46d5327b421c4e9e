/*
 * Finds out whether many names were removed in files/ within the last day, as by `rm -rf *`. That
 * is not refused for the names that files/ has made, so health/problems says it while they can be
 * brought back. The pinset alone decides, so all members say it, also after a restart. Private to
 * cluster/versions/. One thread at a time.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/version_info.h"

/* Zeros are the state before the first call. */
struct removed_names {
	int64_t *times; /* when each name was removed */
	size_t n;
	size_t present;   /* names that are left; no more are counted than decide the result */
	char folder[256]; /* the last name that was looked up, and whether it is present again */
	bool has_returned;
};

/* To be called for each earlier version. */
int removed_names_add(struct removed_names *x, const struct store_txn *t, const struct pin *pin,
		      const struct version_info *v, int64_t now);
/* To be called after the last one. Reads the store. */
int removed_names_count(struct removed_names *x, struct store *store);
/* Appends a line if there are many. */
int removed_names_explain(const struct removed_names *x, struct buf *out);
void removed_names_deinit(struct removed_names *x);
