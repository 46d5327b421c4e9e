/*
 * Looks up and lists the entries of folders. A large folder consists of many blocks, which are
 * requested in parallel.
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/listing.h"
#include "content/task.h"

struct node;
struct place;

/* Looks up @name in the IPFS folder @cid, and ignores local changes (the overlay). Sets @ret_cid to
 * the entry's CID, and *@ret_size to the total size of the entry's blocks. @folder is the node of
 * the IPFS folder; it serves for read-ahead, and may be NULL. Returns 0, CONTENT_WAIT, -ENOENT or
 * another -errno. */
int readdir_find(struct content_task *task, const struct cid *cid, struct node *folder,
		 const char *name, struct cid *ret_cid, uint64_t *ret_size);

/*
 * Loads the entries of a folder into @listing, with the changes of the overlay applied. @place
 * (overlay/overlay.h) says where the folder's content is, such as in IPFS or in the overlay.
 *
 * If the folder is NAME~versions or ~versions/TIME, pass its own name as @name. For other folders,
 * @name is ignored.
 *
 * Returns 0, -errno, or CONTENT_WAIT. After CONTENT_WAIT, the next call continues to fill @listing,
 * or starts over if the folder's CID has changed.
 */
int readdir_list(struct content_task *task, struct folder_listing *listing,
		 const struct place *place, const char *name);

/*
 * Appends the entries of two stored folders to the two @sides, except for the entries in shards
 * that both folders have. An empty CID stands for an empty folder. Returns 0, -errno, or
 * CONTENT_WAIT, after which the next call continues.
 */
int readdir_list_unshared(struct content_task *task, struct folder_listing sides[2],
			  const struct cid folders[2]);
