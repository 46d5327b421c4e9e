/*
 * What a CID says about the content of its block. The module compares blocks with their CIDs. It
 * also recognises blocks whose content follows from their CID, so that they need not be fetched: an
 * identity CID contains its block, and the empty block has a known digest. This matters because
 * Kubo does not send an empty block to other nodes. Pure functions.
 * Source: multiformats/multicodec; the digests were compared with those of Kubo 0.40.
 */
#pragma once

#include "types/cid.h"

/* If @cid is an identity CID or names the empty block, returns the content of the block and stores
 * its length in *@ret_n. The result points into @cid. Returns NULL for any other CID. */
const uint8_t *cid_block(const struct cid *cid, size_t *ret_n);

/* Returns whether the @n bytes at @data are certainly not the block @cid. If pinfs cannot compute
 * the hash function (hash_digest), only an empty block counts as damaged, which is what a power
 * failure leaves. */
bool cid_block_is_damaged(const struct cid *cid, const void *data, size_t n);

/* The arguments and the result of cid_block_is_damaged. */
struct cid_block_check {
	const struct cid *cid;
	const void *data;
	size_t n;
	bool is_damaged;
};

/* Sets is_damaged in each of the @n checks, but hashes their blocks together (sha256_many.h). */
void cid_block_check_many(struct cid_block_check *checks, size_t n);

/* Returns whether cid_block_is_damaged notices any change of the block @cid. */
bool cid_block_can_check(const struct cid *cid);

/* Builds the CID of the empty raw block, with the hash function and digest length of the CID @like.
 * Returns false if pinfs does not know the digest of empty input for that function and length. */
bool cid_of_empty_block(const struct cid *like, struct cid *ret);

/* Builds the same CID as cid_of_block, for a block whose SHA-256 @digest is known. */
void cid_of_sha256(uint64_t codec, const uint8_t *digest, struct cid *ret);
