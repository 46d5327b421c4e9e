/*
 * Finds the heads that have lost content which an earlier version on this peer can replace, and
 * decides when this peer salvages them (salvage_version in content/overlay/stamping.h). Each holder
 * looks for itself, because the holders keep different versions.
 *
 * Private to folders/. One thread at a time uses a struct salvage_search, which the caller owns.
 * Source: "Lost content" in docs/dev/merging.md.
 */
#pragma once

#include "content/overlay/stamping.h"

struct candidates_view;
struct folders;

/* Remembers which losses have been handled, which only saves work. A zeroed struct is empty. */
struct salvage_search {
	struct loss *v;
	size_t n;
	int64_t search_ms; /* the monotonic time of the next search */
};

/* Makes and pins the edit for @salvage. Returns 0, also if there is nothing to add, or -errno. */
typedef int (*losses_salvage_fn)(struct folders *folders, const struct salvage *salvage);

/* Returns false if no version has a partial copy on this peer. */
bool salvage_search_is_needed(struct folders *folders);

/* Calls @salvage for each loss for which it is this peer's turn among the @members. It blocks. */
void salvage_search_run(struct salvage_search *search, struct folders *folders,
			const struct candidates_view *members, losses_salvage_fn salvage);

/* Frees the memory of @search. */
void salvage_search_deinit(struct salvage_search *search);
