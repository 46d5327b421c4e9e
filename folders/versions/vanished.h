/*
 * Detects that folders have vanished from the pinset within the last day, and have left no earlier
 * version from which users could bring them back. Only this peer's records still have them, so
 * health/problems says how to rewind. removed_names.h reports the removals that did leave versions.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use. Start with a
 * zeroed struct.
 */
#pragma once

#include "store/timeline.h"

struct vanished {
	size_t n;         /* the number of folders that have vanished */
	struct buf names; /* the first few of their names, separated by commas */
	/* The Unix time at which the first of them has vanished, and the latest time at which one
	 * of their last states has begun, in milliseconds. */
	int64_t first_ms, opened_ms;
	bool has_others; /* This peer still holds another folder. */
};

/* Looks at the records of one name. Returns 0 or -errno. */
int vanished_add(struct vanished *vanished, const struct store_txn *txn,
		 const struct timeline *timeline, int64_t now_ms);

/* Appends a line for health/problems if more than two folders have vanished, or all that this peer
 * has held. Returns 1 if it has appended the line, 0 if there is none, or -errno. */
int vanished_explain(const struct vanished *vanished, int32_t versions_days, struct buf *out);

/* Frees the names, and zeroes @vanished. */
void vanished_deinit(struct vanished *vanished);
