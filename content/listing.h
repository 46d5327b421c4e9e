/*
 * The entries of one folder of files/, in memory. readdir_list (readdir.h) fills a listing.
 *
 * Threads: there is no lock; one task or thread uses a listing at a time.
 * Ownership: a listing owns its buffers. A zeroed struct is an empty listing.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "types/cid_set.h"
#include "types/unixfs.h"
#include "util/buf.h"

/* A folder with more entries than this cannot be listed. */
#define LISTING_ENTRIES_MAX (4 << 20)

struct folder_listing {
	struct buf entries; /* a struct listing_entry for each entry of the folder */
	/* The blocks that encode the folder itself; a large folder is split into many blocks
	 * (shards). The buffer has a struct listing_entry for each block found so far. */
	struct buf blocks;
	struct buf bytes; /* storage for the CIDs and names of @entries and @blocks */
	/* The shards in @blocks. A shard that is linked several times is listed once. */
	struct cid_set shards;
	size_t blocks_read; /* how many of @blocks have been read */
	/* Only for files/ itself, whose names are read from the pinset in pages: the position at
	 * which the next page starts. */
	uint64_t names_at;
	bool is_complete; /* Loading has finished or failed, so readdir_list would start over. */
	/* At least one entry is listed under a substitute name, because its real name is not valid
	 * on Linux. */
	bool has_shortened;
	bool lacks_shards; /* Some shards are holes, so the listing lacks their entries. */
};

struct listing_entry {
	size_t at;        /* offset of the CID in folder_listing.bytes; the name follows the CID */
	uint16_t cid_len; /* 0 for an entry that comes from the overlay */
	uint16_t name_len;
	/* The real name is not valid on Linux, for example because it is too long or contains "/".
	 * The entry is listed under a short substitute name (types/unixfs_names.h). */
	bool is_shortened;
	mode_t type;    /* the S_IFMT bits, or 0 if the type is unknown */
	uint64_t size;  /* total bytes of the entry's blocks, as the folder states them */
	int64_t pin_ns; /* timestamp of the pin to which the entry belongs */
};

/* Returns the number of elements in folder_listing.entries or folder_listing.blocks. */
size_t listing_count(const struct buf *entries);

/* Appends @entry to @to, which is listing->entries or listing->blocks. Copies @cid and @name, whose
 * lengths are in @entry. Returns 0, -ENOMEM, or -EFBIG beyond LISTING_ENTRIES_MAX. */
int listing_add(struct folder_listing *listing, struct buf *to, struct listing_entry entry,
		const uint8_t *cid, const char *name);

/* Returns the name of @entry. It has entry->name_len bytes, and is not NUL-terminated. */
char *listing_name(const struct folder_listing *listing, const struct listing_entry *entry);

/* Adds the shard to which @link leads to listing->blocks, unless an earlier link has led to it.
 * Returns 0, -EBADMSG, or an error of listing_add. */
int listing_add_shard(struct folder_listing *listing, const struct unixfs_entry *link);

/* Adds the links of one indexed folder block: child shards to listing->blocks, and all others to
 * listing->entries. Returns 0, -EBADMSG, or an error of listing_add. */
int listing_add_block(struct folder_listing *listing, struct unixfs *block, int64_t pin_ns);

/* Makes the shortened names unique. Each gets the first short form that no other entry has, as
 * unixfs_lookup expects. Returns 0, -ENOMEM, or -EIO if a name has no free form. */
int listing_separate_short_forms(struct folder_listing *listing, struct err *e);

/* Frees the buffers, and leaves an empty listing. */
void listing_deinit(struct folder_listing *listing);
