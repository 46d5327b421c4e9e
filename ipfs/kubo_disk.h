/*
 * Reads blocks directly from the files of Kubo's repository, if it is on this machine and readable.
 * That is several times as fast as the RPC
 * (docs/decisions/0024-blocks-are-read-from-the-files-of-kubo.md), and also works while Kubo is
 * stopped. After any failure, callers fall back to the RPC.
 *
 * Any thread may call the functions, which wait for the disk.
 */
#pragma once

#include <jansson.h>

#include "ipfs/kubo.h"
#include "util/path.h"

/* Whether a local repository belongs to the Kubo at the configured address. */
enum kubo_disk {
	/* No matching repository was found. */
	KUBO_DISK_NONE,
	/* The Kubo of this repository runs at the configured address. */
	KUBO_DISK_RUNNING,
	/* The repository's file `config` names the configured address, but its Kubo is stopped. So
	 * the match is uncertain: another Kubo, for example in a container, may be using the
	 * address. */
	KUBO_DISK_STOPPED,
};

/* Sets *@ret_repository to the repository that the command `ipfs` would use: $IPFS_PATH or ~/.ipfs.
 * The result tells whether that repository belongs to the Kubo at the address in @cfg, and whether
 * that Kubo is running. */
enum kubo_disk kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository);

/* Reads and parses the JSON file @name in the folder @repository. Returns the JSON value, which the
 * caller releases with json_decref, or NULL if the file cannot be read. */
json_t *kubo_disk_document(const char *repository, const char *name);

/* Returns the bytes of the block @cid, which the caller frees, and their number in *@ret_n. Returns
 * NULL if no file has the block, if the file does not match the hash in @cid, or if the hash
 * function is not sha2-256. */
uint8_t *kubo_disk_read(const struct path *repository, const struct cid *cid, size_t *ret_n);

/* Returns whether the repository was created by pinfs-kubo, the script that installs and runs Kubo
 * for pinfs. The script marks such a repository with the file created-by-pinfs. */
bool kubo_disk_is_own(const struct path *repository);

/* Stores the path of the folder with the block files in @ret. Only Kubo's default layout is
 * supported, in which that folder is blocks/ in the repository. Returns false if the repository has
 * another layout. */
bool kubo_disk_blocks(const struct path *repository, struct path *ret);
