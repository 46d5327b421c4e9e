/*
 * Which of the present stamped pins are heads, which heads are one folder, and which pins a change
 * retires. A head is a pin that no other one supersedes. Pure functions.
 * Source: docs/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/lineage.h"

/* A present stamped pin. */
struct head {
	const struct lineage *lineage;
	/* Its name was removed (version_info.suffixed), so the name joins it with no other head. */
	bool suffixed;

	/* The results are indexes of the array. */
	size_t successor; /* a head that supersedes the pin; for a head, the pin itself */
	size_t folder;    /* the first head of the folder, which is the same for all of its pins */
};

/* Sets the results. Heads are one folder if they are related, also through other heads. If
 * @is_in_step, which says that this peer has all announced changes, heads are also one folder if
 * they have the same name, no origin, and no related head. It takes O(w log w) for w writers in
 * all lineages, unless many pins have the same last edit. -ENOMEM. */
int heads_find(struct head *pins, size_t n, bool is_in_step);

static inline bool heads_is_covered(const struct head *pins, size_t i)
{
	return pins[i].successor != i;
}

/* ---- changes ---- */

/* In these functions, the lineage of a pin or version without stamps is empty. */

/* What a present pin is to a new version. */
enum heads_base {
	HEADS_OTHER,     /* it is not the base, or a base that is to stay */
	HEADS_REPLACED,  /* the base, with version_change.replaces */
	HEADS_ABANDONED, /* the base, with version_change.abandons */
};

/* Whether the new @version retires the present @pin. For a merge, all pins are HEADS_OTHER. */
bool heads_version_retires(const struct lineage *version, const struct lineage *pin,
			   enum heads_base base);
/* Whether the removal of @base also retires @pin, which is another present pin of its name. */
bool heads_removal_retires(const struct lineage *base, const struct lineage *pin);

/* Decides whether a merge may still be published. It begins with zeros. */
struct merge_check {
	bool has_relative, is_covered;
};

/* The caller passes each present pin that can be related to @merge. */
void heads_check_merge(struct merge_check *check, const struct lineage *merge,
		       const struct lineage *pin);

/* False: the folder has gone, or a present version has all edits of the merge. */
static inline bool heads_may_publish(const struct merge_check *check)
{
	return check->has_relative && !check->is_covered;
}
