/*
 * Decodes blocks of UnixFS, the format in which Kubo stores files and folders. Results point into
 * the block. Pure functions, any thread.
 * Source: specs.ipfs.tech/unixfs; go-unixfs for the hash of split folders.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/pb_wire.h"

enum unixfs_type {
	UNIXFS_FILE,
	UNIXFS_FOLDER,
	UNIXFS_SHARD, /* a part of a folder that is too large for one block */
	UNIXFS_LINK,  /* symbolic */
};

struct unixfs {
	enum unixfs_type type;
	bool opaque;         /* it has another format, and only looks like a file */
	const char *flaw;    /* If it is opaque because it is invalid UnixFS, this is the reason. */
	uint64_t size;       /* of a file or of the target of a link, in bytes */
	const uint8_t *data; /* of a file: the bytes that this block has; target of a link */
	size_t n;
	unsigned shard_bits;      /* of the hash of a name that select an entry of a shard */
	uint32_t mode;            /* permissions; 0: not stored */
	bool has_time;            /* @mtime_ns is stored */
	int64_t mtime_ns;         /* Unix time */
	struct pb_reader entries; /* for unixfs_next */
	struct pb_reader sizes;   /* of a file in several blocks: for unixfs_next_part */
	struct pb_reader packed;  /* These sizes come before the rest of @sizes. */
	size_t n_links;
	const struct unixfs_index *index; /* It is NULL until unixfs_index_init. */
};

/* Blocks of other formats, and dag-pb without valid UnixFS, are files with the bytes of the block.
 * -EBADMSG: damaged. */
int unixfs_decode(const struct cid *cid, const uint8_t *p, size_t n, struct unixfs *ret);

/* Fields that pinfs adds to the UnixFS data of a block. Other programs skip them. */
enum unixfs_extra {
	UNIXFS_STAMPS = 0x7066, /* of the entries in the block of a folder, see types/stamp.h */
	UNIXFS_VERSION,         /* the stamp of a version, in its first block */
};

/* Finds such a field in a block that is dag-pb. *ret_n is 0 if there is none. */
const uint8_t *unixfs_extra(const uint8_t *p, size_t n, enum unixfs_extra field, size_t *ret_n);

struct entry_stamps;
struct unixfs_entry {
	const uint8_t *cid; /* binary form */
	size_t cid_len;
	const char *name; /* any bytes, without a terminating zero */
	size_t name_len;
	uint64_t size;                     /* of all blocks below */
	const struct entry_stamps *stamps; /* for the caller, which stores them by itself */
};

/* The next entry of a folder or shard: 1; 0: end; -EBADMSG. */
int unixfs_next(struct pb_reader *entries, struct unixfs_entry *ret);

/* The next block below a file, and the number of bytes of the file that are in it: 1; 0: end;
 * -EBADMSG. Advances the readers of @file. */
int unixfs_next_part(struct unixfs *file, struct unixfs_entry *ret, uint64_t *ret_bytes);

/* Decides in which shard a name is, by its highest bits first. It is the first half of
 * murmur3-x64-128 with the seed 0. */
uint64_t unixfs_hash(const char *p, size_t n);

/* Hexadecimal digits in front of the names in a shard. An entry with nothing else is a shard. */
#define UNIXFS_PREFIX_MAX 8
unsigned unixfs_prefix_len(const struct unixfs *shard); /* 0: the block is no shard */
/* Writes the prefix of the link to which @hash leads. -EBADMSG: the hash has no bits left. */
int unixfs_prefix_of(const struct unixfs *shard, unsigned level, uint64_t hash,
		     char ret[UNIXFS_PREFIX_MAX + 1]);

/* Finds the entry of a shard to which a name leads. @level: 0 for the folder itself. 1: the next
 * shard; 0: the entry with this name; -ENOENT; -EBADMSG. */
int unixfs_find(const struct unixfs *shard, unsigned level, const char *name, size_t n,
		struct unixfs_entry *ret);
