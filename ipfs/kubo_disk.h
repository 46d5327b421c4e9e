/*
 * Blocks from the files of Kubo's repository, if Kubo runs on this machine for this user. That is
 * several times as fast as its RPC (decision 0024), which callers use after any failure here.
 * Any thread; the functions wait for the disk.
 */
#pragma once

#include "ipfs/kubo.h"
#include "util/path.h"

/* Whether Kubo runs at the configured address with the repository that the command ipfs would use:
 * $IPFS_PATH, or ~/.ipfs. */
bool kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository);
/* Returns the bytes of the block, which the caller frees. NULL: no file has them, or the CID has
 * another hash function than sha2-256. */
uint8_t *kubo_disk_read(const struct path *repository, const struct cid *cid, size_t *ret_n);
