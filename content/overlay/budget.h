/*
 * Limits the space that a file can fill with earlier versions by being overwritten again and again,
 * as a database is.
 *
 * The *cost* of a version is the bytes that it uploads, less the growth of its top-level name. So
 * new content costs nothing. Each name has a *credit* of a hundredth of the space of its smallest
 * holder, and regains that much in an hour. While a name has no credit, the schedule delays a
 * version that would change only paths that the previous version has overwritten (activity.h).
 *
 * The budgets are only in memory, so each name has its whole credit after a start. They outlive the
 * struct change of their name, which ends whenever the name is stored. The caller owns the structs,
 * and holds the lock of the overlay.
 */
#pragma once

#include "content/overlay/activity.h"

/* The number of names whose spending is remembered. Those that have spent the least are forgotten.
 */
#define BUDGETS_MAX 32

/* What one top-level name has spent. */
struct budget {
	uint64_t name;   /* a hash of the name */
	int64_t full_ms; /* the monotonic time at which the name has its whole credit again */
	struct path_set overwritten; /* by the last version */
};

/* A zeroed struct means that no name has spent anything. */
struct budgets {
	struct budget all[BUDGETS_MAX];
	int64_t lacking_until_ms; /* All names have credit from this time on. */
};

/* A version that was built. */
struct spending {
	uint64_t uploaded; /* the bytes of its new blocks */
	/* The bytes of all blocks of the version, and of the one that it replaces. */
	uint64_t size, previous_size;
	uint64_t space; /* the bytes that its smallest holder has for all pins; 0: unknown */
	const struct path_set *overwritten;
};

/* Charges the top-level @name for a version. However much that costs, the name lacks credit for at
 * most @longest_ms. A version costs nothing if the space is unknown. */
void budget_charge(struct budgets *budgets, const char *name, const struct spending *spending,
		   int64_t now_ms, int64_t longest_ms);

/* Returns NULL if the top-level @name has credit. Otherwise returns the paths that its last version
 * has overwritten, and sets @ret_until_ms to the time at which it has credit again. */
const struct path_set *budget_delayed_paths(const struct budgets *budgets, const char *name,
					    int64_t now_ms, int64_t *ret_until_ms);
