/*
 * Stamps the versions of a folder, and merges concurrent versions. A *stamp* identifies a version,
 * and each entry of a folder has the stamps of the versions that wrote it (types/stamp.h). The
 * *lineage* of a version is its version vector (types/lineage.h). A *head* is a version that no
 * other one includes. docs/merging.md has the rules.
 *
 * The functions read and write blocks only through a struct build, in which the caller sets
 * @limits, @io, @stamps and the limit of @memory. Returned links are valid as long as the build,
 * and the caller uploads their blocks with build_send. Any thread, without the lock of the overlay.
 *
 * Invariants of a merge, which merge_check_invariants checks:
 *   1. The result includes all edits of each head.
 *   2. The result adds no edit. So merges of the same edits cover each other, and peers converge.
 *   3. The result has the stamp of the merge, which is later than the stamp of each head.
 *   4. An entry in which two heads differ keeps its entry_stamps.changed only if it comes from a
 *      head that has seen the other head's entry. Otherwise it gets the stamp of the merge, even if
 *      its content stays, or a later merge would bring deleted files back.
 *   5. A conflict copy of the root has another name than the result, and an unrelated lineage.
 * tests/sim/test_merge_sim.c also checks that no write is lost and no deleted file comes back.
 */
#pragma once

#include "content/overlay/build.h"
#include "types/lineage.h"

/* A version that is being made. */
struct stamping {
	struct build *build;
	struct stamp stamp; /* by lineage_next_stamp */
	const char *host;
};

/* ---- stamp_edit.c ---- */

/* What a user has made of a version. */
struct edit {
	const struct lineage *base; /* what the user saw; it is empty for a new folder */
	struct link root;           /* the new content, whose stamps do not matter */
	const char *name;           /* of the pin */
	bool is_anew;   /* it counts as writing every file, as after rm -r or a restore */
	bool is_forced; /* it gets a version even if it is equal to its base */
};

/* Compares the content with its base, and stamps what differs. Only blocks that differ are read.
 * @ret_root has the same files as @edit->root. 1: nothing differs, and the results are the base. */
int stamp_edit(const struct stamping *stamping, const struct edit *edit, struct link *ret_root,
	       struct lineage *ret);

/* ---- merge.c ---- */

/* A version that a merge has made. */
struct merged {
	struct link root;
	struct lineage lineage;
};

/* Merges @n stamped versions, at least two, with a stamp that follows all of them. Appends a struct
 * merged for the result, and one for each conflict copy of a file that is directly in files/. Such
 * a copy is a new folder, whose writer comes from @own. */
int merge_versions(const struct stamping *stamping, const struct lineage *heads, size_t n,
		   const struct own_writers *own, struct buf *ret);
/* The stamp for that: see lineage_next_stamp. */
int merge_next_stamp(const struct lineage *heads, size_t n, int64_t now_s,
		     const struct own_writers *own, struct stamp *ret);
void merged_free_all(struct buf *merged);

/* ---- merge_invariants.c ---- */

/* Checks the @results of a successful merge_versions, which got the same other arguments, against
 * the invariants at the top of this file. Invariant 4 is checked for merges of two heads, as far as
 * their blocks can be read. Returns NULL, or a static text that describes the first violation. */
const char *merge_check_invariants(const struct stamping *stamping, const struct lineage *heads,
				   size_t n, const struct buf *results);
