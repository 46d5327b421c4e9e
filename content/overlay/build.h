/*
 * Builds the blocks in which a snapshot differs from its bases. The work grows with the changes,
 * not with the files and folders that they are in. Content that was written here gets the CIDs of
 * "ipfs add". Any thread, without the lock.
 */
#pragma once

#include <errno.h>

#include "content/overlay/overlay.h"
#include "content/overlay/version.h"
#include "types/byte_map.h"
#include "types/stamp.h"
#include "util/bump.h"

#define BUILD_MEMORY_MAX ((size_t)4 << 30)
#define BUILD_DEPTH_MAX 16 /* a build follows a file's tree down to this level */

/* A CID, and the size of all blocks below it. */
struct link {
	const uint8_t *cid; /* in the memory of the build; NULL: there is none */
	size_t cid_len;
	uint64_t blocks;
};

/* What a version has for an entry of the snapshot. */
struct built {
	uint64_t number, content; /* these identify the inode; 0: the entry is absent */
	uint64_t size;
	struct link link;
	/* The same if times that only entries have given to folders do not count. */
	struct link untouched;
	bool is_folder;
	bool keeps_base; /* the version keeps this entry of the folder's base */
};

struct build {
	const struct redo *log;
	const struct map *map;
	const struct overlay_limits *limits;
	const struct version_io *io;
	uint64_t trusted; /* Kubo has the blocks of each inode.built with this sequence number */

	bool stamps; /* the result is going to be stamped or merged */
	/* Kubo may have lost blocks that are only in the version before, so build_send also puts
	 * those that build_load has read. */
	bool resends;
	bool is_one_file; /* the root is a file, whose first block stays in memory too */

	struct buf early_holds; /* It has those of version_io.take_leaf. */
	struct bump memory;
	struct byte_map blocks;                 /* struct known_block, by CID */
	struct buf results;                     /* struct built, parents before their children */
	struct link zeros[BUILD_DEPTH_MAX + 1]; /* full trees of zeros, by height */
};

/* ---- build.c ---- */

/* Fills @results. They are empty if the snapshot does not have the name. If the first one is equal
 * to its base apart from those times, they are left out: all links are then the untouched ones, and
 * 1 is returned, since no block that was put is needed. */
int build_name(struct build *build, const char *name);
/* Gives the root a time that is a nanosecond later, and so another CID. */
int build_other_root(struct build *build, int64_t untimed_ns);
/* Gives the root the stamp of its version, and so a CID of its own. */
int build_stamp_root(struct build *build, struct stamp stamp, struct link *root);
void build_deinit(struct build *build);

/* ---- build_blocks.c ---- */

/* What the first block of a file, folder or symbolic link says. */
struct summary {
	bool is_folder, opaque;
	uint32_t mode; /* as in struct unixfs, like the next two */
	bool has_time;
	int64_t mtime_ns;
	uint64_t digest; /* of a file or link: of the block without mode, time and stamps */
};

/* A block that the build has made or read. */
struct known_block {
	struct link link;
	struct summary summary;
	const uint8_t *bytes; /* NULL: they are not kept */
	size_t n;
	struct unixfs_index *index; /* It is NULL until build_true_name needs it. */
	bool is_unsent;
	struct link replacement; /* the same folder with its new stamps, if it has a CID */
};

void link_cid(const struct link *link, struct cid *ret);
bool link_equal(const struct link *link, const uint8_t *cid, size_t cid_len);
int build_link(struct build *build, const struct cid *cid, uint64_t blocks, struct link *ret);
/* Whether this result of reading a block says that no reachable node has it. */
static inline bool block_is_missing(int result)
{
	return result == -ETIMEDOUT || result == -ENOENT || result == -EIO;
}

/* Reads a block into @bytes, to which @ret points. */
int build_get(struct build *build, const struct cid *cid, struct buf *bytes, struct unixfs *ret);
/* Reads a block once for the whole build. The bytes of folders and shards are kept. */
int build_load(struct build *build, const struct link *link, struct known_block **ret);
struct known_block *build_find(const struct build *build, const struct link *link); /* or NULL */
/* If *@name is the short form of an entry of @folder, replaces it by the true name. */
int build_true_name(struct build *build, const struct cid *folder, const char **name, size_t *n);
/* Puts a block that has @below bytes of blocks below it. Those of folders stay in memory, since
 * later steps replace many of them. */
int build_put(struct build *build, const struct buf *block, uint64_t below, struct link *ret);
/* Puts the blocks in memory that @root needs. */
int build_send(struct build *build, const struct link *root);

/* ---- build_file.c ---- */

/* Builds a file from @base and the extents of @content that are later than @after. 1: they do not
 * change it, and nothing was built. */
int build_file(struct build *build, uint64_t content, uint64_t after, const struct base *base,
	       uint64_t size, const struct unixfs *attr, struct link *ret);

/* ---- build_folder.c ---- */

/* An entry that the overlay sets, or removes if its link has no CID. */
struct folder_edit {
	const char *name;
	size_t name_len;
	struct link link, untouched;
	uint64_t hash;                     /* build_folder sets it */
	const struct entry_stamps *stamps; /* for build_stamped_folder; NULL: it inherits them */
};

/* Builds a folder from @base and the @n edits, which it reorders. Their names are those that
 * programs see. @attr NULL: it keeps the mode and the time of its base. *ret_differs: whether the
 * untouched links differ from the entries of the base. */
int build_folder(struct build *build, const struct base *base, struct folder_edit *edits, size_t n,
		 const struct unixfs *attr, struct link *ret, bool *ret_differs);
/* The same for a folder with stamps, and for edits with true names. The other entries keep those
 * that count for @stamps->born. */
int build_stamped_folder(struct build *build, const struct link *base, struct folder_edit *edits,
			 size_t n, const struct unixfs *attr, const struct block_stamps *stamps,
			 struct link *ret);
