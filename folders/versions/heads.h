/*
 * Compares the versions of the folders in files/: decides which are the latest, which belong to one
 * folder, and which versions a change supersedes.
 *
 * The functions are pure, so any thread may call them.
 * Source: docs/dev/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/versions/version_vector.h"

/* The input and the result of heads_find for one present stamped pin. */
struct head {
	const struct version_vector *vector;
	/* files/ lists this pin only as NAME~CID, because a newer pin called NAME was removed. Such
	 * a pin is not grouped with other heads by its name. */
	bool suffixed;
	bool lacks_root; /* The first block is lost, so no merge with this pin is pending. */

	/* Result: the array index of a head that covers this pin, or the pin's own index if it
	 * is a head. */
	size_t successor;
	/* Result: the array index of the first head of the folder. All pins of one folder get the
	 * same value. */
	size_t folder;
};

/*
 * Sets head.successor and head.folder in each of the @n @pins. Heads belong to one folder if they
 * share an actor, directly or through other heads.
 *
 * @is_in_step says that this peer has received all changes that other peers have announced. In that
 * case, unrelated heads with the same name also belong to one folder. But the following heads are
 * never grouped by name:
 *   - A head whose folder began as a pin without a version vector, such as a pin made by another
 *     program.
 *   - A head that is related to another head. The two have to be merged first, and that merge can
 *     give the folder another name. No head waits for one with head.lacks_root.
 *   - A head with head.suffixed.
 *
 * The running time is O(w log w), where w is the total number of entries in all vectors. It is
 * longer if many pins have the same last edit. Returns 0 or -ENOMEM.
 */
int heads_find(struct head *pins, size_t n, bool is_in_step);

/* Returns whether heads_find has found a successor of @pins[@i]. */
static inline bool heads_is_covered(const struct head *pins, size_t i)
{
	return pins[i].successor != i;
}

/* ---- changes ---- */

/* For a pin or version that is not stamped, pass an empty version vector to the following
 * functions. */

/* Whether a present pin is the base of a new version. The base is the version that the user has
 * edited to make the new one. */
enum heads_base {
	/* Either the pin is not the base, or it is the base but files/ no longer shows it under the
	 * folder's name. The latter happens, for example, if another member has changed the folder
	 * meanwhile. */
	HEADS_OTHER,
	/* The pin is the base, and the new version is meant to replace it. So the base is
	 * superseded, with one exception: the two are related, but the new version lacks some edits
	 * of the base. The base then remains present, to be merged. */
	HEADS_REPLACED,
	/* The pin is the base, but the new version does not continue its version vector, for
	 * example because the blocks of the base are lost. The base is always superseded. */
	HEADS_ABANDONED,
};

/*
 * Returns whether storing the new @version makes the present @pin an earlier version. That is so in
 * three cases:
 *   - Both are stamped, and @version includes all edits of @pin.
 *   - @base is HEADS_REPLACED, and @version is not related to @pin.
 *   - @base is HEADS_ABANDONED.
 * For a merge, @base is always HEADS_OTHER.
 */
bool heads_version_supersedes(const struct version_vector *version,
			      const struct version_vector *pin, enum heads_base base);

/* Returns whether removing the version @base also supersedes @pin, another present pin with the
 * same name. It does if @base has all edits of @pin, because the name would otherwise reappear with
 * older content. */
bool heads_removal_supersedes(const struct version_vector *base, const struct version_vector *pin);

/* The pinset can change while a peer computes a merge. This struct collects the facts that decide
 * whether the finished merge may still be published, that is, added to the pinset. Start with a
 * zeroed struct. */
struct merge_check {
	/* @has_relative: some present pin is related to the merge. @is_covered: some present pin
	 * includes all edits of the merge. */
	bool has_relative, is_covered;
};

/* Compares @pin with @merge, and updates @check. Call it for each present pin that may be related
 * to the merge. */
void heads_check_merge(struct merge_check *check, const struct version_vector *merge,
		       const struct version_vector *pin);

/* Returns whether the merge is still needed: its folder exists, and no present version includes all
 * edits of the merge. */
static inline bool heads_may_publish(const struct merge_check *check)
{
	return check->has_relative && !check->is_covered;
}
