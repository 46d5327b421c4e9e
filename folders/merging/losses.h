/*
 * Finds the heads that have lost content which an earlier version on this peer can replace, and
 * decides when this peer salvages them (salvage_version in content/overlay/stamping.h). Each holder
 * looks for itself, because the holders keep different versions.
 *
 * Private to folders/. One thread at a time uses a struct losses, which the caller owns.
 * Source: "Lost content" in docs/dev/merging.md.
 */
#pragma once

#include "content/overlay/stamping.h"

struct candidates_view;
struct folders;

/* Remembers which losses have been handled, which only saves work. A zeroed struct is empty. */
struct losses {
	struct loss *v;
	size_t n;
	int64_t search_ms; /* the monotonic time of the next search */
};

/* Makes and pins the edit for @salvage. Returns 0, also if there is nothing to add, or -errno. */
typedef int (*losses_salvage_fn)(struct folders *folders, const struct salvage *salvage);

/* Returns false if no version has a partial copy on this peer. */
bool losses_may_exist(struct folders *folders);

/* Calls @salvage for each loss for which it is this peer's turn among the @members. It blocks. */
void losses_search(struct losses *losses, struct folders *folders,
		   const struct candidates_view *members, losses_salvage_fn salvage);

/* Frees the memory of @losses. */
void losses_deinit(struct losses *losses);
