/*
 * Blocks that their CID alone tells: an identity CID contains its block, and the digest of the
 * empty block is a constant. Kubo does not send an empty block to other nodes. Pure, any thread.
 * Source: multiformats/multicodec; the digests were compared with those of Kubo 0.40.
 */
#pragma once

#include "types/cid.h"

/* Returns the bytes of such a block, which are within @cid. NULL: the block has to be read. */
const uint8_t *cid_block(const struct cid *cid, size_t *ret_n);
/* Makes the raw CID of the empty block with the hash function of @like. False: it is not known. */
bool cid_of_empty_block(const struct cid *like, struct cid *ret);
