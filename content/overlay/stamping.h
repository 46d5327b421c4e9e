/*
 * Stamps the versions of a folder, and merges concurrent versions. Each entry of a folder has the
 * stamps of the versions that wrote the entry (types/versions/stamp.h). docs/dev/merging.md has the
 * rules.
 *
 * The functions read and write blocks only through a struct build (build.h). The caller sets its
 * size limits (build.limits), its callbacks (build.io) and its memory budget (build.memory.left),
 * and turns build.stamps on. Returned links are valid as long as the build, and the caller uploads
 * their blocks with build_send. Any thread may call the functions, without the lock of the overlay.
 *
 * Invariants of a merge, which merge_check_invariants checks:
 *   1. The result includes all edits of each head.
 *   2. The result adds no edit. So merges of the same edits are equivalent, and peers converge.
 *   3. The result has the stamp of the merge, which is later than the stamp of each head.
 *   4. Each entry has the stamp of its last change (entry_stamps.changed).
 *      If the heads A and B differ in an entry, the merged entry gets one of these stamps:
 *        - the stamp of A's entry, only if the merged entry comes from A and A's vector includes
 *          the last change of B's entry (and the same with A and B swapped);
 *        - otherwise the stamp of the merge, even if the content is unchanged.
 *      If the merged entry kept A's stamp in the second case, it would look like A's entry. A later
 *      merge could then replace it by the entry of a head that has continued from A without seeing
 *      B. Files that B has deleted would come back.
 *   5. A conflict can concern the root of a version, as when two peers have changed a file directly
 *      in files/. The conflict copy is then a separate version. It has another name than the
 *      result, and an unrelated vector.
 * tests/sim/test_merge_sim.c also checks that no write is lost and no deleted file comes back.
 */
#pragma once

#include "content/overlay/build.h"
#include "types/versions/version_vector.h"

/* The identity of a new version, and the build that writes its blocks. */
struct stamping {
	struct build *build;
	struct stamp stamp; /* from version_vector_next_stamp or merge_next_stamp */
	const char *host;   /* this peer's name, for the names of conflict copies */
};

/* ---- stamp_edit.c ---- */

/* The input of stamp_edit: a version, and the content that a user has turned it into. */
struct edit {
	const struct version_vector *base; /* what the user saw; empty for a new folder */
	struct link root;                  /* the new content; any stamps in it are ignored */
	const char *name;                  /* the name of the new version's pin */
	/* Every file counts as newly written, even if @base has the same file. This is for a folder
	 * that was removed, and then created again or restored. */
	bool is_anew;
	bool is_forced; /* a version is made even if the content equals @base */
	/* A folder that cannot be compared is an error, because the caller can make the blocks of
	 * @base again. Otherwise that folder counts as new, unless it is the missing root. */
	bool needs_base;
};

/*
 * Compares @edit->root with @edit->base, reading only blocks that differ, and stamps the changed
 * entries. Sets @ret_root to a stamped tree with the same files as @edit->root, and @ret to the
 * version vector of the new version. Returns:
 *
 *   0       if the function has made a new version;
 *   1       if the content and the name equal those of the base, and @edit->is_forced is false.
 *           Both outputs then describe the base;
 *   -errno  after an error.
 *
 * If the comparison reaches the limit of repeated work (build.h), or a block would name more than
 * STAMP_ACTORS_MAX actors, every file counts as newly written, as with @edit->is_anew.
 */
int stamp_edit(const struct stamping *stamping, const struct edit *edit, struct link *ret_root,
	       struct version_vector *ret);

/* ---- merge_versions.c ---- */

/* A version that a merge has made. */
struct merged {
	struct link root;
	struct version_vector vector;
};

/*
 * Merges the @n stamped versions @heads; @n is at least 2. @stamping->stamp must come from
 * merge_next_stamp. @own provides this peer's actors. Fills the empty buffer @ret with an array of
 * struct merged:
 *
 *   - The first element is the merged version.
 *   - Each further element is a conflict copy of the root itself, as when two peers have changed a
 *     file directly in files/. Such a copy needs its own pin, and is stamped with a new actor ID
 *     from @own.
 *
 * An entry is a conflict if its merge needs a block for which version_io.get_block returns
 * BLOCK_IS_LOST. The merge fails with that error only if it needs a lost root.
 *
 * Returns 0 or -errno; -E2BIG at the limit of repeated work (build.h) or of actors. The caller
 * calls merged_free_all even after a failure.
 */
int merge_versions(const struct stamping *stamping, const struct version_vector *heads, size_t n,
		   const struct own_actors *own, struct buf *ret);

/* Chooses the stamp for a merge of @heads. A stamp consists of an actor ID, which is taken from
 * @own, and a number. The new stamp is later than the stamp of each head. @now_s is the Unix time.
 * Returns 0, -ENOMEM, or -E2BIG if the folder has reached its limit of actors or stamp numbers. */
int merge_next_stamp(const struct version_vector *heads, size_t n, int64_t now_s,
		     const struct own_actors *own, struct stamp *ret);

/* Frees an array of struct merged with its version vectors. */
void merged_free_all(struct buf *merged);

/* ---- salvage.c ---- */

/* Where a hole was before a user or a merge gave it its present path. */
struct former_place {
	const struct version_vector *version; /* the latest version that has it there */
	const struct version_vector *next;    /* the first one that has it at the present path */
	char path[];
};

/* A head that has lost content, and the versions from which its earlier content can be taken. */
struct salvage {
	struct version_vector head;
	struct version_vector *kept; /* The latest one is first. There is at least one. */
	size_t n_kept;
	bool lacks_root;
	struct buf paths;      /* the stored paths of the lost holes, each terminated */
	struct byte_map moved; /* a struct former_place for each of @paths whose hole was moved */
};

/* What a salvage needs beside its build. */
struct salvage_io {
	const struct own_actors *own;
	/* Returns 1 if this peer has all blocks of the tree @cid, 0 if not, or -errno. */
	int (*is_whole)(void *arg, const struct cid *cid);
	void *arg;
};

/* Returns the version of which salvage_version makes an edit. */
static inline const struct version_vector *salvage_base(const struct salvage *salvage)
{
	return salvage->lacks_root ? &salvage->kept[0] : &salvage->head;
}

/*
 * Makes the edit that restores earlier content after a loss, and fills @ret as merge_versions does.
 *
 *   - If the head lacks its root, the edit has the content of the first kept version, and the name
 *     of the head. It does not cover the head.
 *   - Otherwise, it adds a conflict copy of each lost path that a kept version can read, unless an
 *     earlier salvage has done so. If there is no such path, @ret stays empty.
 *
 * Returns 0 or -errno.
 */
int salvage_version(const struct stamping *stamping, const struct salvage *salvage,
		    const struct salvage_io *io, struct buf *ret);

/* ---- merge_invariants.c ---- */

/* Checks the @results of a successful merge_versions against the invariants at the top of this
 * file. @stamping, @heads and @n must be the arguments of that merge. Invariant 4 is checked only
 * for merges of two heads, as far as their blocks can be read. Returns NULL, or a static text that
 * describes the first violation. */
const char *merge_check_invariants(const struct stamping *stamping,
				   const struct version_vector *heads, size_t n,
				   const struct buf *results);
