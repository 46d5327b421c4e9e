/*
 * Reads folders with the stamps of their entries (types/versions/stamp.h), and finds where two
 * folders differ, for stamp_edit.c and merge.c. Only the necessary blocks are read, so the work
 * grows with the differences. Each reading of a folder's block counts towards the limit of repeated
 * work (build.h), at which the functions fail with -E2BIG. A *stamp* identifies the version that
 * wrote or changed an entry.
 *
 * A *unit* is a file with any name X, and the files X-wal, X-shm and X-journal beside it. The name
 * X is the *stem* of the unit. If their content is a database (databases.h), the files are merged
 * as one.
 *
 * Blocks are read and written through a struct build (build.h). The thread that uses the build
 * calls the functions, without the lock of the overlay. Returned names and links point into the
 * memory of the build.
 */
#pragma once

#include "content/overlay/stamping.h"
#include "types/unixfs_names.h"

/* The name of a folder entry: @n borrowed bytes, not NUL-terminated. */
struct entry_name {
	const char *p;
	size_t n;
};

/* The content and the stamps of a folder entry. */
struct stamped_entry {
	struct link link; /* has no CID if the folder lacks the entry */
	struct entry_stamps stamps;
	/* The folder stores no stamps for the entry, so @stamps are the folder's defaults. */
	bool inherits;
};

/* If entry_stamps.touched has this actor, the entry is or was a hole, and its content in the
 * versions up to that number has been added as a conflict copy (salvage_version). */
#define ACTOR_SALVAGED ((uint64_t)4 | ACTOR_ORIGIN)

/* Returns whether the entry exists in its folder. */
static inline bool is_present(const struct stamped_entry *entry)
{
	return entry->link.cid != NULL;
}

/* Returns whether both entries have the same CID, or both are absent. */
static inline bool has_same_link(const struct stamped_entry *a, const struct stamped_entry *b)
{
	return link_equal(&a->link, b->link.cid, b->link.cid_len);
}

/* Returns the stamp of the last version that may have written bytes in or below @entry. */
static inline struct stamp entry_written(const struct stamped_entry *entry)
{
	return entry->stamps.edited ? entry->stamps.changed : entry->stamps.born;
}

/* Returns the permissions of a folder whose block has the mode @stored, where 0 stands for the
 * default. */
static inline uint32_t folder_mode(uint32_t stored)
{
	return stored ? stored : 0755;
}

/* ---- one folder ---- */

/* A folder that is open for lookups and comparisons. A large folder consists of several blocks
 * (shards), which are read on demand. */
struct stamped_folder {
	struct build *build;
	struct block_stamps stamps; /* the stamps that entries inherit if they have none */
	struct summary summary;
	struct folder_block *first; /* the parsed root block; NULL if the folder is absent */
	struct bump memory;         /* arena for the parsed blocks */
};

/* Opens the folder that @entry links to. An absent entry gives an empty folder. The caller calls
 * stamped_close even after a failure. Returns 0 or -errno; -ENOTDIR if the entry is no folder. */
int stamped_open(struct build *build, const struct stamped_entry *entry,
		 struct stamped_folder *ret);

/* Frees the parsed blocks of @folder. Entries that were found in it stay valid. */
void stamped_close(struct stamped_folder *folder);

/* Looks up @name in @folder. If there is no such entry, @ret has no CID. Returns 0, or the error of
 * reading a shard. */
int stamped_find(struct stamped_folder *folder, struct entry_name name, struct stamped_entry *ret);

/* Reads the type, mode and mtime of an existing entry from its first block. Returns 0 or -errno. */
int stamped_summary(struct build *build, const struct stamped_entry *entry, struct summary *ret);

/* Returns 1 if an existing entry is a folder, 0 if not, or -errno. Reads no block if the stamps
 * tell the type. */
int stamped_is_folder(struct build *build, const struct stamped_entry *entry);

/* ---- a memo ---- */

/* Keeps the results of a walk over several trees, so that a combination of folders costs the same
 * however many paths lead to it. A zeroed struct is empty. */
struct memo {
	struct byte_map results;
	struct bump memory; /* arena for the keys and the results */
	struct buf key;     /* scratch buffer */
};

/* Looks up the links and stamps of @n @entries, which may be absent. Returns 1 if they are known.
 * Otherwise adds them with a zeroed result of @size bytes, and returns 0. In both cases, @ret gets
 * the address of the result, which is valid until memo_deinit. Can fail with -errno. */
int memo_find(struct memo *memo, const struct stamped_entry *entries, size_t n, size_t size,
	      void **ret);

/* Frees the memory of @memo. */
void memo_deinit(struct memo *memo);

/* ---- two folders ---- */

/* Appends a struct entry_name to @ret for each entry that may differ between two folders, sorted
 * and without duplicates. With @by_stamps, entries that differ only in their stamps are included.
 * Returns 0 or -errno. */
int stamped_differences(struct stamped_folder *a, struct stamped_folder *b, bool by_stamps,
			struct buf *ret);

/* Looks up @name in two folders, after stamped_differences has succeeded for them. A shard that is
 * missing is then the same in both, so its entries count as absent. Returns 0 or -errno. */
int stamped_find_pair(struct stamped_folder *a, struct stamped_folder *b, struct entry_name name,
		      struct stamped_entry *ret_a, struct stamped_entry *ret_b);

/* Returns 1 if the first block of an existing entry can be read, and all shards if it is a folder.
 * With @is_deep, that must hold for all entries below it too. Otherwise returns 0 or -errno. */
int stamped_is_readable(struct build *build, const struct stamped_entry *entry, bool is_deep);

/* Compares two existing files or folder trees, ignoring modes and mtimes. @name is the name of both
 * entries. If @name is that of a git repository (is_repository), its traces are ignored too
 * (git_file_is_trace). Returns 1 if @a and @b are equal, 0 if not, or -errno. */
int stamped_same_content(struct build *build, struct entry_name name, const struct stamped_entry *a,
			 const struct stamped_entry *b);

/* ---- units ---- */

/* The maximum number of files in a unit: X, X-wal, X-shm and X-journal. */
#define UNIT_FILES 4

/* The suffixes that turn a stem into the file names of its unit. The first one is "". */
extern const char *const unit_suffixes[UNIT_FILES];

/* Returns the stem of the unit to which the file @name belongs. */
struct entry_name unit_stem_of(struct entry_name name);

/* Replaces each struct entry_name in @names by its stem (X for X-wal), sorts them, and removes
 * duplicates. */
void units_of_names(struct buf *names);

/* Sets @ret to @stem followed by unit_suffixes[@file]. Returns 1 on success, or -errno. Returns 0
 * if the resulting name belongs to another unit. For example, the stem "a-wal" and the suffix ""
 * give "a-wal", which is a file of the unit with the stem "a". */
int unit_file_name(struct build *build, struct entry_name stem, size_t file,
		   struct entry_name *ret);

/* Returns the name that programs see for the stored @name. That is normally @name itself. But a
 * name in IPFS can be invalid on Linux, for example too long. The result is then the short form
 * "START~HASH~1.ext", which is written to @room. */
struct entry_name shown_name(struct entry_name name, char room[UNIXFS_SHORT_MAX]);

/* Returns whether @name is that of a git repository, which is merged as a whole, like one file.
 * Such a name ends with ".git", or belongs to a conflict copy of a folder ".git". A *conflict copy*
 * keeps the losing side of two conflicting edits under a new name. */
bool is_repository(struct entry_name name);

/* Returns whether git rewrites the file @name, directly in a repository, although nothing has
 * changed: `git status` writes "index", and `git fetch` writes "FETCH_HEAD". */
bool git_file_is_trace(struct entry_name name);

/* ---- results ---- */

/*
 * Fills @ret with a description of the change of one folder entry. The change sets @name to @entry,
 * or removes @name if @entry is absent. Returns 0 or -errno.
 *
 * @folder has the default stamps of the folder, which an entry without its own stamps inherits. If
 * the stamps of @entry equal these defaults, the function leaves them out of @ret.
 */
int stamped_edit_of(struct build *build, const struct block_stamps *folder, struct entry_name name,
		    const struct stamped_entry *entry, struct folder_edit *ret);

/*
 * Completes a new version with the content @root. @vector describes the new version
 * (types/versions/version_vector.h). The caller has filled it with the pin's name, and with the
 * versions that the new version includes. The function:
 *
 *   1. adds @stamping->stamp to @vector;
 *   2. removes the conflict copies that no longer exist from @vector->conflicts, and cuts that
 *      list to its maximum length;
 *   3. adds the stamp to the root block, and sets @ret_root to the resulting block.
 *
 * Returns 0 or -errno.
 */
int stamped_finish(const struct stamping *stamping, const struct stamped_entry *root,
		   struct version_vector *vector, struct link *ret_root);

/* ---- merge_copies.c ---- */

/* The text with which the inserted part of a conflict copy's name begins. */
#define CONFLICT_TAG ".conflict-"

/* The position of ".conflict-HOST-TIME" in the name of a conflict copy. The pointers point into
 * that name. */
struct conflict_tag {
	const char *start, *end;
	const char *host; /* the name of the peer that wrote the copy's content */
	size_t host_len;
};

/* Finds the last ".conflict-HOST-TIME" in @name. Returns false if there is none. */
bool conflict_tag_find(const char *name, struct conflict_tag *ret);
