/*
 * Gives the versions of a folder their stamps, and merges them. docs/merging.md has the rules.
 * These functions only read and write blocks through a struct build, of which they need @limits,
 * @io and
 * @stamps. The caller sends the new blocks with build_send. Any thread, without the lock.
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
