/* Writes archives with any content and the right hashes, for tests of the readers and for fuzz
 * targets. The functions abort on an error. One thread. */
#pragma once

#include "archive/disk/pack_format.h"

#define CRAFTED_SNAPSHOT "2027-01-03T02-00-00Z.car"

/* A zeroed struct is an empty pack. */
struct crafted_pack {
	struct buf sections; /* all that follows the header */
	struct buf index;    /* its entries */
};

/* Appends a block as @cid, whatever its hash is. */
void crafted_put_as(struct crafted_pack *pack, const struct cid *cid, const void *data, size_t n,
		    bool has_links);

/* Appends a block, and returns its CID. */
struct cid crafted_put(struct crafted_pack *pack, uint64_t codec, const void *data, size_t n);

/* Moves the index to the end of the sections. */
void crafted_end(struct crafted_pack *pack);

/* Replaces all in @folder by an archive that has only @pack, which is then empty. */
void crafted_write_archive(const char *folder, struct crafted_pack *pack);

/* Writes the file CRAFTED_SNAPSHOT with the given root block. */
void crafted_write_snapshot(const char *folder, const void *root, size_t n);

/* Creates a file. */
void crafted_write_file(const char *folder, const char *name, const struct buf *bytes);

/* Returns the absolute path of a scratch folder, which is deleted when the process ends. */
const char *crafted_folder(void);
