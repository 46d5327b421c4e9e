/*
 * Builds the IPFS blocks of a new version from a snapshot of the overlay (overlay.h). Only the
 * blocks that differ from the bases are built. The work grows with the changes, not with the size
 * of the changed files and folders. Content that was written on this peer gets the same CIDs as
 * with "ipfs add".
 *
 * Terms:
 *   overlay         the local changes to files/ that the cluster does not have yet
 *   top-level name  an entry directly in files/. Each one is stored as a pin.
 *   version         the content of a top-level name at one snapshot
 *   base            the pinned content that the changes of a file or folder apply to
 *   first block     the root of the tree of blocks of a file or folder
 *   stamps          metadata for merging, which say which version wrote an entry (stamping.h)
 *
 * A build is used by one thread, without the lock of the overlay. The build owns the memory of all
 * links and blocks that it returns, until build_deinit. Functions that return int return 0 or
 * -errno unless they say otherwise.
 */
#pragma once

#include <errno.h>

#include "content/overlay/overlay.h"
#include "content/overlay/version.h"
#include "types/byte_map.h"
#include "types/cid_set.h"
#include "types/versions/stamp.h"
#include "util/bump.h"

/* The maximum number of bytes that one build allocates from its arena. */
#define BUILD_MEMORY_MAX ((size_t)4 << 30)

/* The maximum depth to which a build descends into the block tree of a file. A changed subtree
 * below that depth is rebuilt from its bytes, within the limit of repeated work. */
#define BUILD_DEPTH_MAX 16

/*
 * The limit of repeated work. A few blocks that link to each other again and again have trillions
 * of paths, so work is counted against distinct blocks: a pass over trees may process each block
 * BUILD_READS_PER_BLOCK times on average, and BUILD_REPEATED_BYTES beyond that. A block or a link
 * counts as at least BUILD_STEP_BYTES, so the latter limit stands for 262 144 entries.
 */
#define BUILD_READS_PER_BLOCK 8
#define BUILD_REPEATED_BYTES ((int64_t)16 << 20)
#define BUILD_STEP_BYTES 64

/* A reference to a tree of blocks. */
struct link {
	const uint8_t *cid; /* binary CID in the memory of the build; NULL: there is no tree */
	size_t cid_len;
	uint64_t blocks; /* total size of the tree's blocks, in bytes; 0: unknown */
};

/* The result of building one folder entry of the snapshot. */
struct built {
	/* @number is the entry's inode number. @content is the id under which the overlay keeps the
	 * inode's content. Both are 0 if the version does not contain the entry. For example, the
	 * entry was removed, or it is a new file that a program is still writing. */
	uint64_t number, content;
	uint64_t size;    /* file size in bytes */
	struct link link; /* the content of the entry in the new version */
	/* Equal to @link, except for a folder in which entries were only added and removed again,
	 * as happens with a lock file. Only the mtime of such a folder has changed, which is no
	 * reason for a new version. So @untouched links to the folder's base, while @link has the
	 * new mtime. */
	struct link untouched;
	bool is_folder;
	/* The changes of this file are not used, because the log was damaged. The version keeps
	 * whatever the base of the parent folder has under the file's name. */
	bool keeps_base;
};

/* The state of one build. The caller zeroes it, and sets the inputs up to @resends. */
struct build {
	const struct redo *log; /* has the bytes of changed files */
	const struct map *map;  /* the snapshot to build */
	const struct overlay_limits *limits;
	const struct version_io *io;
	/* Identifies the previous version of this name by the sequence number (position in the redo
	 * log) of its snapshot. The build then uses each file's content in that version as the
	 * starting point, which avoids uploading the same bytes again. The caller passes 0 unless
	 * Kubo still has the blocks of that version. */
	uint64_t trusted;

	bool stamps; /* the result will be stamped or merged (stamping.h) */
	/*
	 * Makes build_send also upload the unchanged blocks that the build has read into @blocks.
	 *
	 * The caller sets the flag if @trusted is 0 although the cluster has not completely stored
	 * the previous version yet. In that case no peer is sure to keep the blocks of the previous
	 * version, and the new version may link to some of them.
	 */
	bool resends;
	/* build_name sets this if the snapshot has no entries below the top-level name that is
	 * being built, as for a file directly in files/. The first block of that file is the root
	 * of the version, which a later step may rewrite, for example to add a stamp. So the cache
	 * @blocks keeps the bytes of that block. Normally it keeps the bytes of folder blocks
	 * only. */
	bool is_one_file;

	/* An array of struct hold. Blocks of a large file are uploaded while the file is still
	 * being written, and temporary pins (holds) protect them. These are the holds of the blocks
	 * that this build has reused. */
	struct buf early_holds;
	uint64_t uploaded;      /* the bytes of the blocks that were uploaded, also early ones */
	struct bump memory;     /* arena for CIDs, names and cached blocks */
	struct byte_map blocks; /* the block cache: struct known_block, by CID */
	struct buf results;     /* array of struct built, parents before their children */
	/* After a failure, @current is the inode that was being built, or zeros, and @missing is
	 * the block that the last read has not found. */
	struct built current;
	struct cid missing;
	/* If @missing is a lower shard of the folder @current, these fields have its level, and the
	 * hash of a name in it. Otherwise the level is 0. */
	unsigned missing_level;
	uint64_t missing_hash;
	struct cid_set counted; /* the blocks that build_count_work has seen in this pass */
	int64_t excess_work;    /* the bytes of work that those blocks do not pay for */
	/* For holes in files: zeros[h] is a full tree of height h whose file bytes are all zero.
	 * Each of these trees is built only once. */
	struct link zeros[BUILD_DEPTH_MAX + 1];
};

/* ---- build.c ---- */

/*
 * Builds the top-level name @name, and fills @build->results. Returns:
 *
 *   - 0 if the content was built.
 *   - 0, with no results, if the snapshot lacks the name.
 *   - 1 if the content equals its base. The blocks that were built are then not needed, so the
 *     caller may cancel their upload (version_io.cancel_upload).
 *   - -errno on failure.
 *
 * The comparison with the base ignores the new mtime of a folder in which entries were only added
 * and removed again. When the function returns 1, it also drops these mtimes from the results, by
 * setting each built.link to built.untouched.
 */
int build_name(struct build *build, const char *name);

/* Gives the root of the build another CID by advancing its mtime by a nanosecond. Call it if
 * another top-level name is pinned with the root's CID, because a CID can have only one pin.
 * @untimed_ns is the mtime to start from if the root block stores none. */
int build_other_root(struct build *build, int64_t untimed_ns);

/* Adds the @stamp of a version to the first block of @root, so that the version has a unique CID.
 * Updates @root to link to the new block. */
int build_stamp_root(struct build *build, struct stamp stamp, struct link *root);

/* Frees the memory of the build, including the array @build->early_holds. It does not remove the
 * temporary pins in that array from Kubo. The caller must first release them
 * (version_io.release_hold), or take them over. */
void build_deinit(struct build *build);

/* ---- build_blocks.c ---- */

/* The metadata in the first block of a file, folder or symbolic link. */
struct summary {
	bool is_folder, opaque; /* @opaque: the block is not valid UnixFS */
	uint32_t mode;          /* permission bits; 0: the block stores none */
	bool has_time;          /* the block stores @mtime_ns */
	int64_t mtime_ns;
	/* For a file or symbolic link, a hash of the block without its mode, mtime and stamps.
	 * Equal digests stand for equal content. */
	uint64_t digest;
	bool is_empty;          /* the block is a file without bytes */
	bool has_sqlite_header; /* sqlite_has_header holds for the file bytes in this block */
};

/* An entry of the block cache: a block that the build has created or read. */
struct known_block {
	struct link link;
	struct summary summary;
	/* The child block with the first bytes of a file. It has no CID if this block has them. */
	struct link first_part;
	const uint8_t *bytes; /* the @n bytes of the block; NULL if only the summary is cached */
	size_t n;
	/* Index for lookups by name; NULL until build_true_name needs it. */
	struct unixfs_index *index;
	bool is_unsent; /* build_send has to upload the block if the version uses it */
	bool is_saved;  /* job_collect_blocks has taken the block */
	/* Adding stamps to a folder creates a new block. This is the link to that new block. It has
	 * no CID if the folder has not been stamped. */
	struct link replacement;
};

/* Copies the CID of @link to @ret. If the link has no CID, sets @ret->len to 0. */
void link_cid(const struct link *link, struct cid *ret);

/* Returns whether @link has the given binary CID. Two absent CIDs are equal. */
bool link_equal(const struct link *link, const uint8_t *cid, size_t cid_len);

/* Creates a link with a copy of @cid. If @cid->len is 0, the link has no CID. @blocks is the total
 * size of the tree in bytes. */
int build_link(struct build *build, const struct cid *cid, uint64_t blocks, struct link *ret);

/* The error of reading a block that is lost (store/holes.h), so that a merge need not wait. */
#define BLOCK_IS_LOST (-ENODATA)

/* Returns whether the error @result of reading a block means that no reachable IPFS node has the
 * block. */
static inline bool block_is_missing(int result)
{
	return result == -ETIMEDOUT || result == -ENOENT || result == -EIO ||
	       result == BLOCK_IS_LOST;
}

/* Returns whether the error @result means that the block is damaged or a hole, so that waiting for
 * the network does not help. */
static inline bool block_is_gone(int result)
{
	return result == -EIO;
}

/* Reads a block from the cache or from Kubo into @bytes, and decodes it. @ret points into
 * @bytes. */
int build_get(struct build *build, const struct cid *cid, struct buf *bytes, struct unixfs *ret);

/* Sets @ret to the cache entry of a block, and reads the block first if it is not cached. The cache
 * keeps the bytes of folders and their shards (the parts of a large folder). Of other blocks it
 * keeps only the summary, unless build.is_one_file is set. */
int build_load(struct build *build, const struct link *link, struct known_block **ret);

/* Caches a folder block as if build_load had read it. Ignores @bytes that are no folder block. */
int build_add_known(struct build *build, const struct buf *bytes);

/* Begins a pass over trees, which has a limit of repeated work of its own. */
void build_begin_pass(struct build *build);

/* Counts @work bytes that the pass spends on the block @cid, whose size counts as @size. Returns 0,
 * -ENOMEM, or -E2BIG at the limit of repeated work. It sets no error message. */
int build_count_work(struct build *build, const struct cid *cid, size_t size, size_t work);

/* Counts the work of going through all links of the folder block @block, which has @n bytes.
 * Returns as build_count_work, but explains the limit in the error of the build. */
int build_count_folder(struct build *build, const struct cid *cid, const struct unixfs *block,
		       size_t n);

/* Returns the cache entry of a block, or NULL if the block is not cached. */
struct known_block *build_find(const struct build *build, const struct link *link);

/* Translates a name that programs see into the name that @folder stores. The two differ only if the
 * stored name is not valid on Linux (types/unixfs_names.h). In that case, *@name and its length *@n
 * are replaced by the stored name. */
int build_true_name(struct build *build, const struct cid *folder, const char **name, size_t *n);

/*
 * Adds the new @block to the version, and sets @ret to its link. @below is the total size of the
 * block's descendants.
 *
 *   - A folder block waits in the cache for build_send, because later steps replace many folder
 *     blocks. If build.is_one_file is set, the first block of the file waits there too.
 *   - Any other block is passed at once to build->io for upload, which may buffer it.
 */
int build_put(struct build *build, const struct buf *block, uint64_t below, struct link *ret);

/* A leaf for build_put_leaves, which sets *@ret to its link. */
struct new_leaf {
	struct buf block;
	/* A file can begin with the leaf. If build.stamps is set, the cache then keeps its summary,
	 * because a build cannot read a block back while it is being uploaded. */
	bool can_be_first;
	struct link *ret;
};

/* Works like build_put for up to SHA256_MANY leaves, which it hashes together. */
int build_put_leaves(struct build *build, const struct new_leaf *leaves, size_t n);

/* Visits a block for build_walk. Returns 1 to visit its links too, 0 to skip them, or -errno. */
typedef int (*build_visit_fn)(void *arg, struct known_block *known);

/* Calls @visit for the cached blocks from @root on, breadth first, once for each link. */
int build_walk(struct build *build, const struct link *root, build_visit_fn visit, void *arg);

/* Uploads the cached blocks that are reachable from @root and were not uploaded yet. */
int build_send(struct build *build, const struct link *root);

/* ---- build_file.c ---- */

/*
 * Builds a file of @size bytes with the mode and mtime of @attr. The file's bytes are those of
 * @base, overlaid with the file's extents (written ranges). @content is the id under which the
 * snapshot keeps these extents.
 *
 * The function applies only the extents whose sequence number is above @after. Pass 0 to apply all.
 * If @base is the file's content in the previous version, pass the sequence number of that version,
 * because @base already contains the older extents.
 *
 * Returns 0, -errno, or 1 if nothing was built because the bytes equal those of @base.
 */
int build_file(struct build *build, uint64_t content, uint64_t after, const struct base *base,
	       uint64_t size, const struct unixfs *attr, struct link *ret);

/* ---- build_folder.c ---- */

/* A change of one folder entry: sets the entry, or removes it if @link has no CID. */
struct folder_edit {
	const char *name;
	size_t name_len;
	/* @link is the new content. @untouched is the same, but without the new mtimes of folders
	 * in which entries were only added and removed again. */
	struct link link, untouched;
	uint64_t hash; /* hash of the name, set by build_folder */
	/* The stamps that build_stamped_folder writes for the entry; NULL if the entry inherits
	 * those of the folder. */
	const struct entry_stamps *stamps;
};

/*
 * Builds a folder by applying the @n @edits to @base. The function may change the order of the
 * array @edits. @attr has the new mode and mtime, or is NULL to keep those of the base.
 *
 * The names in @edits are the names that programs see. The function translates them into the stored
 * names by calling build_true_name.
 *
 * Sets *@ret_differs to true if, for at least one edit, folder_edit.untouched differs from the
 * entry's link in @base, and otherwise to false.
 */
int build_folder(struct build *build, const struct base *base, struct folder_edit *edits, size_t n,
		 const struct unixfs *attr, struct link *ret, bool *ret_differs);

/*
 * Builds a folder like build_folder, and writes @stamps and the stamps of the entries into its
 * blocks. The names in @edits are the stored names, as build_true_name returns them.
 *
 * @stamps->born is the folder's creation stamp, which says which version created the folder. Each
 * stamped block of @base also records a creation stamp. The function compares the two, to decide
 * about the entries of that block that have no edit:
 *
 *   - If the creation stamps are equal, these entries keep their stamps.
 *   - If they differ, these entries lose their own stamps, and inherit those of the folder. This
 *     happens to a folder that was moved or restored, because it gets a new creation stamp.
 */
int build_stamped_folder(struct build *build, const struct link *base, struct folder_edit *edits,
			 size_t n, const struct unixfs *attr, const struct block_stamps *stamps,
			 struct link *ret);
