/*
 * Encodes UnixFS blocks with the same bytes that Kubo 0.40 writes for "ipfs add --cid-version=1
 * --raw-leaves=false" in its default configuration. Older releases of Kubo can write different
 * bytes: they omit the mode and the time of a folder that is split into several blocks.
 *
 * Most functions have a parameter @attr with the mode and the modification time to store in the
 * block. They read only its fields mode, has_time and mtime_ns. If @attr is NULL, they store
 * neither mode nor time.
 *
 * Pure functions; first initialise the hash library with hash_init (types/hash.h).
 * Source: specs.ipfs.tech/unixfs; boxo for the division of large folders into shards.
 */
#pragma once

#include "types/unixfs.h"

/* A folder is sharded, that is, split into a tree of blocks called shards, if the names and binary
 * CIDs of its entries together exceed this size. */
#define UNIXFS_SPLIT_BYTES (256u << 10)

/* Receives each encoded block. @cid and @data are valid only during the call. Returns 0 to
 * continue, or -errno to stop writing. */
typedef int (*unixfs_block_fn)(void *arg, const struct cid *cid, const void *data, size_t n);

/*
 * Encodes a folder with the @n @entries, given in any order, and shards it if it is large. Calls
 * @fn for each block, with the root block last. The folder gets the mode and the time of @attr,
 * unless @attr is NULL.
 *
 * @ret receives the CID of the root block. @ret_size receives the total size of the root block and
 * all blocks below it. Use that as unixfs_entry.size when linking to this folder from its parent.
 *
 * Returns 0, -ENOMEM, the error of @fn, or:
 * - -EINVAL if an entry lacks a name or a CID.
 * - -EEXIST if two entries have the same name.
 * - -EEXIST if the folder is sharded and two names have the same hash.
 */
int unixfs_write_folder(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
			unixfs_block_fn fn, void *arg, struct cid *ret, uint64_t *ret_size);

/* Appends a folder as a single block, without sorting or checking the entries; a name may be empty.
 * Returns 0 or -errno. */
int unixfs_write_plain(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
		       struct buf *out);

/* A sharded folder is a tree of shards. At each level, this many bits of a name's hash select one
 * slot of the shard. Entries that select the same slot move into a child shard. */
#define UNIXFS_SHARD_BITS 8
#define UNIXFS_SHARD_WIDTH (1 << UNIXFS_SHARD_BITS)  /* number of slots in a shard */
#define UNIXFS_SHARD_LEVELS (64 / UNIXFS_SHARD_BITS) /* maximum depth of a tree of shards */

/* Returns the slot that a name's @hash selects in a shard at depth @level; the root has depth 0. */
unsigned unixfs_shard_index(uint64_t hash, unsigned level);

/* Appends the block of one shard. A slot without a CID is empty, and a slot without a name links to
 * a child shard. Pass @attr only for the folder's root block, and otherwise NULL. Returns 0 or
 * -errno. */
int unixfs_write_shard(const struct unixfs_entry slots[UNIXFS_SHARD_WIDTH],
		       const struct unixfs *attr, struct buf *out);

/* A file is written as a balanced tree of blocks. Each leaf holds this many bytes of content,
 * except that the last one may be shorter. */
#define UNIXFS_LEAF_BYTES ((size_t)256 << 10)
#define UNIXFS_FILE_WIDTH 174 /* maximum number of children of an inner block of a file */

/* Appends a leaf block with the @n content bytes at @data. Pass @attr only if the leaf is the whole
 * file, and otherwise NULL. Returns 0 or -errno. */
int unixfs_write_leaf(const void *data, size_t n, const struct unixfs *attr, struct buf *out);

/* Appends the same block without attributes, but leaves it to the caller to write the @n bytes to
 * *@ret_content, which saves copying them. @n is not 0. Returns 0 or -errno. */
int unixfs_write_blank_leaf(size_t n, struct buf *out, uint8_t **ret_content);

/*
 * Encodes the link from an inner block of a file to its child @cid, and appends the link to @out.
 * @size is the total size of the blocks in the child's subtree. To build an inner block, call this
 * function for each child, then call unixfs_write_parent with the same @out. Returns 0 or -errno.
 */
int unixfs_write_child(const struct cid *cid, uint64_t size, struct buf *out);

/* Finishes an inner block of a file after its @n child links. @bytes[i] is the number of content
 * bytes in child i. Pass @attr only for the file's root block, and otherwise NULL. Returns 0 or
 * -errno. */
int unixfs_write_parent(const uint64_t *bytes, size_t n, const struct unixfs *attr,
			struct buf *out);

/*
 * Encodes a symbolic link as a dag-pb block, and appends the block to @out. The @n bytes at @target
 * are the path that the link points to. Like Kubo, the function stores the time of @attr, if any,
 * but never a mode. Returns 0 or -errno.
 */
int unixfs_write_link(const char *target, size_t n, const struct unixfs *attr, struct buf *out);

/*
 * Changes the mode and the time of a file, folder or symbolic link. The caller passes the current
 * root block as @bytes, and the CID of that block as @cid. The function appends a new root block to
 * @out, with the mode and the time of @attr. @attr must not be NULL.
 *
 * The new block always has the format dag-pb, and lacks the fields that pinfs adds for merging
 * (enum unixfs_extra). If the current block has another format, such as raw data, the new block is
 * a UnixFS file that contains @bytes. Returns 0, -ENOMEM, -EFBIG, or -EBADMSG if @bytes is damaged.
 */
int unixfs_write_attr(const struct cid *cid, const uint8_t *bytes, size_t n,
		      const struct unixfs *attr, struct buf *out);

/*
 * Adds the pinfs-specific @field to the encoded block in the buffer @block. The field's value is
 * the @n bytes at @value. The buffer must contain exactly one block, written by a unixfs_write
 * function. Returns 0 or -ENOMEM; after -ENOMEM, the buffer is empty.
 */
int unixfs_add_extra(struct buf *block, enum unixfs_extra field, const void *value, size_t n);
