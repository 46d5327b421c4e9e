/*
 * Writes blocks of UnixFS, byte for byte as Kubo 0.40 does with "ipfs add --cid-version=1
 * --raw-leaves=false" and its default configuration. Kubo before 0.40 drops the mode and the time
 * of split folders. Pure functions, any thread; they need hash_init.
 *
 * Source: specs.ipfs.tech/unixfs; boxo for the division of large folders into shards.
 */
#pragma once

#include "types/unixfs.h"

/* Folders are split if their names and binary CIDs have more bytes. */
#define UNIXFS_SPLIT_BYTES (256u << 10)

/* Called with each block; @cid and @p are valid during the call. -errno: stops. */
typedef int (*unixfs_block_fn)(void *arg, const struct cid *cid, const void *p, size_t n);

/* Writes a folder with @n entries in any order; the root is its last block. The folder gets the
 * mode and the time of @attr, such as its decoded previous block; NULL: none. @ret_size is the size
 * of all blocks, for the entry of the folder above.
 * -EINVAL: an entry without name or CID; -EEXIST: two entries have the same name, or in a split
 * folder names with the same hash. */
int unixfs_write_folder(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
			unixfs_block_fn fn, void *arg, struct cid *ret, uint64_t *ret_size);

/* Appends a folder as one block, with the entries in this order. A name can be empty. */
int unixfs_write_plain(const struct unixfs_entry *entries, size_t n, const struct unixfs *attr,
		       struct buf *out);

/* A split folder is a tree of shards. At each level, some bits of the hash of a name select its
 * index. An entry is in the first shard in which no other entry has its index. */
#define UNIXFS_SHARD_BITS 8
#define UNIXFS_SHARD_WIDTH (1 << UNIXFS_SHARD_BITS)
#define UNIXFS_SHARD_LEVELS (64 / UNIXFS_SHARD_BITS)
unsigned unixfs_shard_index(uint64_t hash, unsigned level);
/* Appends the block of a shard. A slot without a CID is empty, and one without a name is a further
 * shard. @attr: of the folder's first block; otherwise NULL. */
int unixfs_write_shard(const struct unixfs_entry slots[UNIXFS_SHARD_WIDTH],
		       const struct unixfs *attr, struct buf *out);

/* A file is a balanced tree. Its leaves have this many bytes, and the last one the rest. */
#define UNIXFS_LEAF_BYTES ((size_t)256 << 10)
#define UNIXFS_FILE_WIDTH 174 /* children of the other blocks */
/* Appends the block of a leaf. @attr: of a file that has only this one; otherwise NULL. */
int unixfs_write_leaf(const void *p, size_t n, const struct unixfs *attr, struct buf *out);
/* A block above the leaves begins with a link for each child, which has @size bytes of blocks. */
int unixfs_write_child(const struct cid *cid, uint64_t size, struct buf *out);
/* Ends such a block. @bytes: of the file, in each of the @n children. @attr: as for a leaf. */
int unixfs_write_parent(const uint64_t *bytes, size_t n, const struct unixfs *attr,
			struct buf *out);

/* Appends the block of a symbolic link with the time of @attr, if any. Kubo stores no mode of
 * links. Its CID is cid_of_block with CODEC_DAG_PB. */
int unixfs_write_link(const char *target, size_t n, const struct unixfs *attr, struct buf *out);

/* Appends the block @p, the root of a file, folder or link, with the mode and the time of @attr, so
 * that the same content gets a second CID. Blocks of other formats become files with the same
 * bytes. The new block is always dag-pb, and has no field of enum unixfs_extra. -EBADMSG: damaged.
 */
int unixfs_write_attr(const struct cid *cid, const uint8_t *p, size_t n, const struct unixfs *attr,
		      struct buf *out);

/* Adds a field to @block, which one of these functions has written. */
int unixfs_add_extra(struct buf *block, enum unixfs_extra field, const void *p, size_t n);
