/*
 * Builds the blocks in which a snapshot differs from its bases. The work grows with the changes,
 * not with the files and folders that they are in. Content that was written here gets the CIDs of
 * "ipfs add". Any thread, without the lock.
 */
#pragma once

#include "content/overlay/overlay.h"
#include "content/overlay/version.h"
#include "util/bump.h"

#define BUILD_DEPTH_MAX 16 /* a file's tree has at most this many levels */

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

	struct bump memory;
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
/* Blocks of folders stay in the memory of the build, since many are replaced by later steps. This
 * puts those that @root needs. */
int build_send(struct build *build, const struct link *root);
void build_deinit(struct build *build);

void link_cid(const struct link *link, struct cid *ret);
bool link_equal(const struct link *link, const uint8_t *cid, size_t cid_len);
int build_link(struct build *build, const struct cid *cid, uint64_t blocks, struct link *ret);
/* Reads a block into @bytes, to which @ret points. */
int build_get(struct build *build, const struct cid *cid, struct buf *bytes, struct unixfs *ret);
/* Puts a block that has @below bytes of blocks below it. */
int build_put(struct build *build, const struct buf *block, uint64_t below, struct link *ret);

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
	uint64_t hash; /* build_folder sets it */
};

/* Builds a folder from @base and the @n edits, which it reorders. @attr NULL: it keeps the mode and
 * the time of its base. *ret_differs: whether the untouched links differ from the entries of the
 * base. */
int build_folder(struct build *build, const struct base *base, struct folder_edit *edits, size_t n,
		 const struct unixfs *attr, struct link *ret, bool *ret_differs);
