/*
 * A sorted index of the links of one decoded UnixFS block, so that a link is found by binary search
 * instead of a scan. An index points into its block, and lives in memory that the caller allocates.
 * Pure functions.
 *
 * A *part* is a child block of a large file. A *shard* is one block of a large folder, which is a
 * hash trie. The hash of a name selects one of the shard's numbered slots. Each link name in a
 * shard begins with a *prefix*, which is the slot number in hexadecimal.
 */
#pragma once

#include "types/unixfs.h"

struct unixfs_index_link {
	/*
	 * The sort key, which depends on what the link leads to:
	 * - an entry of a folder: the hash of its name
	 * - a child shard: the hash of its prefix
	 * - a part of a file: the offset at which the part ends.
	 */
	uint64_t key;
	const char *name; /* the entry's name, without the hexadecimal prefix of a shard */
	uint32_t name_len;
	uint32_t at; /* the byte offset in the block at which decoding of the link starts */
};

struct unixfs_index {
	/* A copy of the decoded block. @block.index points back to this struct unixfs_index. */
	struct unixfs block;
	bool is_damaged;  /* true if a link is malformed; only earlier links are indexed */
	bool has_repeats; /* true if several links have the same name */
	size_t n;
	struct unixfs_index_link links[]; /* the @n links, sorted by key, name and offset */
};

/* Returns the number of bytes to allocate for the index of @block. */
size_t unixfs_index_size(const struct unixfs *block);

/* Builds the index of @block in @index, which has unixfs_index_size(@block) bytes, and sets
 * @block->index. */
void unixfs_index_init(struct unixfs_index *index, struct unixfs *block);

/* ---- lookups; if the block has links, call unixfs_index_init first ---- */

/*
 * A callback that supplies the block whose CID is @cid. It fills @ret with the decoded block, and
 * must set @ret->index if the block has links. The block's bytes and its index must stay valid at
 * least until the callback is called again.
 *
 * Returns 0 on success. With any other value, the function that invoked the callback stops and
 * returns the same value.
 */
typedef int (*unixfs_get_fn)(void *arg, const struct cid *cid, struct unixfs *ret);

/*
 * Looks up @name in the block @folder, which is a whole folder or a shard at depth @level. @hash is
 * the unixfs_hash of the name. A caller that knows only the hash passes NULL as @name, and any name
 * with this hash then matches. If a name repeats, its first entry wins. @ret_rest receives a cursor
 * over the links after the match.
 *
 * Returns 0 if @ret is the entry, 1 if @ret is the child shard in which the search continues,
 * -ENOENT or -EBADMSG.
 */
int unixfs_index_find(const struct unixfs *folder, unsigned level, uint64_t hash, const char *name,
		      size_t n, struct unixfs_entry *ret, struct pb_reader *ret_rest);

/* Returns whether an earlier link of @folder has the same name as @link. @link must come from
 * unixfs_next on this block. */
bool unixfs_index_is_repeat(const struct unixfs *folder, const struct unixfs_entry *link);

/*
 * Finds which child of the block @file contains the byte at the offset @off. Offsets count from the
 * first content byte that @file covers. The first @file->n bytes are in @file itself and in no
 * child, so @off must be at least @file->n.
 *
 * @ret receives the link to the child, with the child's number of content bytes in @ret->size.
 * *@ret_from receives the offset at which the child begins. Returns 0, or -EBADMSG if no child
 * contains @off.
 */
int unixfs_index_part(const struct unixfs *file, uint64_t off, struct unixfs_entry *ret,
		      uint64_t *ret_from);
