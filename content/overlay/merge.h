/*
 * Decides whether a merge needs a conflict copy, and names and lists the copy. If two peers have
 * changed the same file, one result keeps the name, and the second result becomes the *conflict
 * copy*. Private to merge.c, merge_copies.c, merge_versions.c and salvage.c.
 *
 * stamped.h defines *unit* and *stem*.
 * stamping.h has the public functions, and the rules for threads and memory.
 */
#pragma once

#include "content/overlay/databases.h"

/* Returns 1 if both units have the same files with the same bytes, 0 if not, or -errno. @names are
 * the names of the files. The traces of a database (databases.h) are ignored. */
int units_are_equal(struct build *build, const struct entry_name names[UNIT_FILES],
		    const struct unit *a, const struct unit *b);

/* Returns 1 if the files that survive from two @sides have to be merged one by one, because they
 * only have the names of a database. If they are one, empties a side that has nothing but traces.
 * Otherwise returns 0, or -errno. */
int units_are_separate_files(struct build *build, struct unit sides[2]);

/* Returns 1 if @earlier keeps its @name in a conflict with @later, whose unit_born is later. That
 * is so for a repository with later work (repositories.h). Otherwise returns 0, or -errno. */
int unit_outranks(struct build *build, struct entry_name name, const struct unit *earlier,
		  const struct unit *later);

/*
 * Sets @ret to the stem for a conflict copy of @unit. For "a.txt", the result is
 * "a.conflict-HOST-TIME.txt". Returns 0 or -errno.
 *
 * @true_stem is the stem of @unit exactly as it is stored in IPFS. Programs may see another name,
 * because pinfs shows a substitute for a name that is invalid on Linux, for example too long.
 *
 * The function forms the result as follows:
 *
 *   - HOST is the name of the peer that wrote the unit, taken from the version vector @seen.
 *   - TIME is the latest mtime of the unit's files. If none has an mtime, TIME comes from the
 *     stamp that unit_born returns.
 *   - @attempt starts at 1, and the caller increments it if the name is taken. From 2 on, the
 *     number follows TIME, as in "a.conflict-HOST-TIME-2.txt".
 *   - The stem is shortened so that each file name of the copy has at most @name_max bytes.
 */
int conflict_stem(struct build *build, const struct version_vector *seen, const struct unit *unit,
		  struct entry_name true_stem, unsigned attempt, size_t name_max,
		  struct entry_name *ret);

/* The list of the new conflict copies of a merge. Its size is limited. A zeroed struct is empty. */
struct copies {
	struct buf paths; /* each path is terminated */
	bool has_more;    /* some paths are left out */
};

/* The bytes of copies.paths that list the conflict copies below one folder. */
struct copies_range {
	size_t from, end;
	size_t folder_len; /* length of the folder's path, with which each of the paths begins */
};

/* Lists the conflict copy @name in the folder with the path @folder, which is empty or ends with a
 * slash. Returns 0 or -ENOMEM. */
int copies_add(struct copies *copies, const struct buf *folder, struct entry_name name);

/* Lists the conflict copies of @range once more, below @folder. Returns 0 or -ENOMEM. */
int copies_repeat(struct copies *copies, const struct buf *folder, struct copies_range range);

/* A unit that becomes a conflict copy. */
struct loser {
	struct entry_name stem;
	struct unit unit;
};

/* A folder that is being written, and that can get conflict copies. */
struct new_folder {
	const struct stamping *stamping;
	const struct version_vector *seen; /* It has the peer names for conflict_stem. */
	struct copies *copies;
	const struct buf *path;      /* It is empty, or ends with a slash. */
	struct stamped_folder *base; /* the folder to which @edits apply */
	struct block_stamps stamps;
	struct buf edits;  /* struct folder_edit */
	struct buf losers; /* struct loser */

	/* private */
	struct byte_map decided; /* the index of each edit, by its name */
	struct entry_name names[UNIT_FILES];
	struct unit found;
};

/* Adds the edits that make a conflict copy of each loser, and lists the copies. Call it once, after
 * all other edits. Returns 0 or -errno. */
int new_folder_copy_losers(struct new_folder *folder);

/* Frees the edits and the losers. */
void new_folder_deinit(struct new_folder *folder);

/* Merges @other into the version with @vector and @root, and adds its new conflict copies to
 * @copies. Appends a struct loser to @losers if one of the two roots becomes a conflict copy.
 * Returns 0 or -errno. */
int merge_roots(const struct stamping *stamping, struct version_vector *vector,
		struct stamped_entry *root, const struct version_vector *other, struct buf *losers,
		struct copies *copies);

/* A version that is being made from @heads, and that can get conflict copies. */
struct new_root {
	const struct version_vector *heads;
	size_t n_heads;
	struct stamped_entry entry;
	struct version_vector vector;
	struct copies copies; /* the new conflict copies below the root */
	struct buf losers;    /* a struct loser for each conflict copy of the root itself */
};

/* Begins a pass, with the first of the @n @heads as @root. Returns 0 or -errno; call
 * new_root_deinit in both cases. */
int new_root_init(struct new_root *root, struct build *build, const struct version_vector *heads,
		  size_t n);

/* Fills @ret as merge_versions does. Returns 0 or -errno. */
int new_root_finish(const struct stamping *stamping, const struct own_actors *own,
		    struct new_root *root, struct buf *ret);

/* Frees the memory of @root. */
void new_root_deinit(struct new_root *root);
