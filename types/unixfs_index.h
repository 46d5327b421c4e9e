/*
 * An index of the links of one decoded block, so that the time to find a link does not grow with
 * the block. An index points into its block, and lives in memory of the caller. Pure functions, any
 * thread.
 */
#pragma once

#include "types/unixfs.h"

struct unixfs_index_link {
	/* In a folder, this is the hash of the name. For a further shard, it is the hash of the
	 * prefix. In a file, it is the offset after the part. */
	uint64_t key;
	const char *name; /* The prefix of a shard is not a part of it. */
	uint32_t name_len;
	uint32_t at; /* This is the offset in the block from which unixfs_next reads the link. */
};

struct unixfs_index {
	struct unixfs block; /* Its member "index" points here. */
	bool is_damaged;     /* A link is malformed, and the index ends before it. */
	bool has_repeats;    /* A name occurs more than once. */
	size_t n;
	struct unixfs_index_link links[]; /* They are sorted by key, name and offset. */
};

/* Returns the bytes that the index of a block needs. */
size_t unixfs_index_size(const struct unixfs *block);
/* Fills an index of that size, and attaches it to @block. */
void unixfs_index_init(struct unixfs_index *index, struct unixfs *block);

/* The functions below need a block that has an index, or no links. */

/* Reads such a block, which is valid at least until the next call. */
typedef int (*unixfs_get_fn)(void *arg, const struct cid *cid, struct unixfs *ret);

/* As unixfs_find, but also for a folder that is one block. Of entries with the same name, the first
 * one counts. If @name is NULL, any name with @hash does. @ret_rest reads the links after it. */
int unixfs_index_find(const struct unixfs *folder, unsigned level, uint64_t hash, const char *name,
		      size_t n, struct unixfs_entry *ret, struct pb_reader *ret_rest);
/* Tells whether an earlier link has the name of @link, which unixfs_next has returned. */
bool unixfs_index_is_repeat(const struct unixfs *folder, const struct unixfs_entry *link);

/* Finds the block below a file that has the byte at @off, which is not in @data of @file. @ret_from
 * is the offset of its first byte, and the size of the entry is that of its part of the file.
 * -EBADMSG: there is none. */
int unixfs_index_part(const struct unixfs *file, uint64_t off, struct unixfs_entry *ret,
		      uint64_t *ret_from);
