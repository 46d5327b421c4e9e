/*
 * The table of the verified subtrees (subtrees.h), in the file verified-subtrees. It takes 32 to
 * about 100 bytes on the disk for each entry, and at most 4 MiB of memory. The file is not mapped,
 * so a full or failing disk gives errors, and no signals.
 *
 * Nothing is synced. Each entry has a checksum, and is true by itself, so a crash or damage only
 * makes the table forget entries. An entry is found only with the salt that it was written with.
 *
 * One thread at a time may use a table. The functions wait for the disk.
 */
#pragma once

#include "ipfs/block_marks.h"
#include "util/path.h"

struct subtree_entry {
	struct block_key key; /* see subtree_key_of */
	/* The block, and each block below it, was hashed at this Unix time or later. */
	int64_t hashed_ns;
	uint64_t cover; /* the number of its cover (subtrees.h), or 0 */
};

/* The owner zeroes the struct, and sets the first two fields. The file is opened when needed. */
struct subtree_file {
	const char *folder; /* the data folder, which must outlive the table */
	uint64_t salt;      /* It also keeps others from choosing CIDs that fill one page. */

	/* private */
	bool is_open;
	int fd;
	uint64_t n_pages; /* 0 or a power of two */
	struct buf head;  /* A copy of the first pages, which spares most peers all reads. */
};

/* Returns the key of @cid. The two versions of a dag-pb CID have the same one. */
struct block_key subtree_key_of(const struct cid *cid);

/* Completes @entry, whose key is set. Returns 0, -ENOENT if there is none, or another -errno. */
int subtree_file_get(struct subtree_file *file, struct subtree_entry *entry);

/* Adds or replaces an entry. Returns 0 or -errno, after which other entries can be lost too. The
 * file does not grow on a disk that is almost full. */
int subtree_file_put(struct subtree_file *file, const struct subtree_entry *entry);

/* Removes the file, which leaves an empty table. Returns 0 or -errno. */
int subtree_file_clear(struct subtree_file *file);

/* Closes the file, if it is open, and frees the memory. */
void subtree_file_close(struct subtree_file *file);
