/*
 * Blocks from the files of Kubo's repository, if this user has it on this machine. That is several
 * times as fast as its RPC (decision 0024), which callers use after any failure here, and it also
 * works while Kubo is stopped.
 * Any thread; the functions wait for the disk.
 */
#pragma once

#include <jansson.h>

#include "ipfs/kubo.h"
#include "util/path.h"

enum kubo_disk {
	KUBO_DISK_NONE,
	KUBO_DISK_RUNNING, /* its Kubo runs at the configured address */
	/* Its Kubo would run there. Another one, as in a container, can have that address now. */
	KUBO_DISK_STOPPED,
};

/* Looks at the repository that the command ipfs would use: $IPFS_PATH, or ~/.ipfs. */
enum kubo_disk kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository);
/* Returns a JSON file of a repository, which the caller frees, or NULL if it cannot be read. */
json_t *kubo_disk_document(const char *repository, const char *name);
/* Returns the bytes of the block, which the caller frees. NULL: no file has them, or the CID has
 * another hash function than sha2-256. */
uint8_t *kubo_disk_read(const struct path *repository, const struct cid *cid, size_t *ret_n);
/* Whether pinfs-kubo has created the repository. */
bool kubo_disk_is_own(const struct path *repository);
/* Finds the folder with the blocks. False: the repository has other datastores than Kubo's default.
 */
bool kubo_disk_blocks(const struct path *repository, struct path *ret);
