/*
 * Decodes blocks of UnixFS, the format in which Kubo stores files and folders. A large file is a
 * tree of blocks, whose children are called *parts*. A large folder is a hash trie (HAMT) of
 * blocks, which are called *shards*.
 *
 * Pure functions. Results point into the bytes of the block, which the caller owns.
 * Source: specs.ipfs.tech/unixfs; go-unixfs for the hash of sharded folders.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/pb_wire.h"

enum unixfs_type {
	UNIXFS_FILE,
	UNIXFS_FOLDER,
	UNIXFS_SHARD, /* one block of a folder that is split into several blocks */
	UNIXFS_LINK,  /* a symbolic link */
};

/* A decoded block. */
struct unixfs {
	enum unixfs_type type;
	/*
	 * True if the block is neither raw data nor valid UnixFS. The other fields then describe a
	 * file whose content is the block's bytes.
	 */
	bool opaque;
	/* If the block has a known UnixFS type but breaks a rule of that type, this static string
	 * says which rule. @opaque is then true as well. NULL for all other blocks. */
	const char *flaw;
	uint64_t size; /* bytes of a file with all its parts, or of a symbolic link's target */
	/* The @n bytes of file content in this block itself, or the target of a symbolic link. */
	const uint8_t *data;
	size_t n;
	unsigned shard_bits;      /* how many bits of a name's hash select a link of this shard */
	uint32_t mode;            /* permission bits; 0 if the block stores none */
	bool has_time;            /* true if the block stores a modification time */
	int64_t mtime_ns;         /* modification time in Unix nanoseconds */
	struct pb_reader entries; /* cursor over the block's links, for unixfs_next */
	struct pb_reader sizes; /* cursor over the sizes of a file's parts, for unixfs_next_part */
	/* Protobuf can store the sizes of the parts as one field each, or "packed" together in one
	 * field. While unixfs_next_part is within a packed field, this is the unread rest of that
	 * field. */
	struct pb_reader packed;
	size_t n_links;
	/* A sorted table of the links, for binary search. It is NULL after decoding. The caller can
	 * build it with types/unixfs_index.h. */
	const struct unixfs_index *index;
};

/*
 * Decodes the block @bytes, whose CID is @cid. UnixFS data is wrapped in a protobuf format called
 * dag-pb. If @cid states another format, or the block lacks valid UnixFS data, the result is a file
 * that contains the block's bytes. Returns 0, or -EBADMSG if a dag-pb block is not valid protobuf.
 */
int unixfs_decode(const struct cid *cid, const uint8_t *bytes, size_t n, struct unixfs *ret);

/* Fields that pinfs adds to the UnixFS data of a block. Other programs skip them. */
enum unixfs_extra {
	/* Records which version of a folder in files/ wrote each entry, so that versions can be
	 * merged (types/versions/stamp.h). */
	UNIXFS_STAMPS = 0x7066,
	/*
	 * The ID (struct stamp) of a version of a folder in files/. Its only purpose is to make the
	 * root block unique, so that even two versions with the same content have different CIDs.
	 */
	UNIXFS_VERSION,
};

/* Finds a pinfs-specific @field in the dag-pb block @bytes. Returns its bytes, with their length in
 * *@ret_n. If the field is missing, returns NULL and the length 0. */
const uint8_t *unixfs_extra(const uint8_t *bytes, size_t n, enum unixfs_extra field, size_t *ret_n);

struct entry_stamps;

/* A link from one block to another, such as an entry of a folder. All pointers are borrowed. */
struct unixfs_entry {
	const uint8_t *cid; /* the binary CID of the linked block */
	size_t cid_len;
	const char *name; /* the name, which may have any bytes and is not zero-terminated */
	size_t name_len;
	uint64_t size; /* bytes of the linked block and all blocks below it */
	/* Which versions of the folder created and changed the entry (types/versions/stamp.h).
	 * Callers may set this field to pass the stamps along with the link. Decoding leaves it
	 * NULL, and encoding ignores it. */
	const struct entry_stamps *stamps;
};

/* Reads the next link of a folder or shard. Returns 1 for a link, 0 at the end, or -EBADMSG. */
int unixfs_next(struct pb_reader *entries, struct unixfs_entry *ret);

/* Reads the link to the next child block of @file, and advances the cursors in @file. *@ret_bytes
 * receives the number of content bytes in that child's subtree. Returns 1 for a link, 0 at the end,
 * or -EBADMSG. */
int unixfs_next_part(struct unixfs *file, struct unixfs_entry *ret, uint64_t *ret_bytes);

/* Returns the hash that places a name in a sharded folder: the first 64 bits of murmur3-x64-128
 * with the seed 0. Each level of shards uses the next bits, from the highest down. */
uint64_t unixfs_hash(const char *name, size_t n);

/* A shard has numbered *slots*, and the hash of a name selects one slot. Each link name in a shard
 * begins with a *prefix*, which is the slot number in hexadecimal. A link whose name is only the
 * prefix leads to a child shard. A prefix has at most this many digits. */
#define UNIXFS_PREFIX_MAX 8

/* Returns the number of hexadecimal digits that precede each name in @shard, or 0 if the block is
 * not a shard. */
unsigned unixfs_prefix_len(const struct unixfs *shard);

/* Writes the hexadecimal prefix of the slot that @hash selects in a shard at depth @level. Returns
 * 0, or -EBADMSG if the shard is so deep that the hash has no bits left. */
int unixfs_prefix_of(const struct unixfs *shard, unsigned level, uint64_t hash,
		     char ret[UNIXFS_PREFIX_MAX + 1]);

/* Looks up @name in one shard at depth @level, which is 0 for the folder's root block. Returns 0 if
 * @ret is the entry, 1 if @ret is the child shard in which the search continues, -ENOENT or
 * -EBADMSG. */
int unixfs_find(const struct unixfs *shard, unsigned level, const char *name, size_t n,
		struct unixfs_entry *ret);
