/*
 * Content identifiers (CIDs) in binary form. A CIDv0 is the 34 bytes of a sha2-256 multihash; a
 * CIDv1 consists of version, codec and multihash. Pure functions that allocate nothing.
 * Source: multiformats/cid; tests/vectors/cid.json has examples that ipfs-cluster-service accepts
 * and rejects.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

/* Maximum bytes of a binary CID. Longer ones, such as identity CIDs that embed a large block
 * instead of its hash, are rejected. */
#define CID_BYTES_MAX 1024
/* Maximum length of a CID as canonical text, without the terminating zero. */
#define CID_TEXT_MAX (1 + (CID_BYTES_MAX * 8 + 4) / 5)

/* Codes of hash functions and of block formats, from the multicodec table. */
#define MULTIHASH_IDENTITY 0x00
#define MULTIHASH_SHA2_256 0x12
#define CODEC_RAW 0x55
#define CODEC_DAG_PB 0x70
#define CODEC_LIBP2P_KEY 0x72

struct cid {
	uint16_t len;                 /* length of the CID in bytes; 0 means undefined (no CID) */
	uint8_t bytes[CID_BYTES_MAX]; /* only the first @len bytes are initialised */
};

/* Returns whether @cid holds a CID. */
static inline bool cid_defined(const struct cid *cid)
{
	return cid->len > 0;
}

/* Returns whether two CIDs have the same bytes. The v0 and v1 CIDs of one block are not equal. */
bool cid_equal(const struct cid *a, const struct cid *b);

/* Copies a CID. Copies only the bytes in use, so it is cheaper than assigning the struct. */
void cid_copy(struct cid *dst, const struct cid *src);

/* Compares two struct cid by their bytes, for qsort. */
int cid_compare(const void *a, const void *b);

/* Parses a binary CID of exactly @n bytes. Returns 0 or -EBADMSG. */
int cid_from_bytes(const uint8_t *data, size_t n, struct cid *ret, struct err *e);

/* Returns the length of the binary CID at the start of @data, which other data may follow. Returns
 * -EBADMSG if @data does not begin with a valid CID. */
int cid_prefix_len(const uint8_t *data, size_t n, struct err *e);

/* Parses a CID in text form. A CIDv0 is in base58. A CIDv1 is in any multibase encoding: its first
 * character names the base. Does not accept an /ipfs/ prefix. Returns 0 or -EINVAL. */
int cid_parse(const char *text, size_t n, struct cid *ret, struct err *e);

/* Writes a CID as canonical, zero-terminated text: base58 for v0, lower-case base32 for v1, and ""
 * if it is undefined. Returns the length. */
size_t cid_format(const struct cid *cid, char out[CID_TEXT_MAX + 1]);

/* The text of a CID, in a struct so that it can be returned by value. */
struct cid_text {
	char s[CID_TEXT_MAX + 1];
};

/* Returns the canonical text of a CID by value, as in log_info("CID %s", cid_text(cid).s). */
struct cid_text cid_text(const struct cid *cid);

/* Returns the version of a CID, 0 or 1. The CID must be defined. */
unsigned cid_version(const struct cid *cid);

/* Returns the format of the block that @cid names, such as CODEC_RAW. The CID must be defined. */
uint64_t cid_codec(const struct cid *cid);

/* Returns a pointer to the multihash within @cid, and its length in *@ret_len. */
const uint8_t *cid_multihash(const struct cid *cid, size_t *ret_len);

/* Computes the CIDv1 of the block @data, with sha2-256 and @codec. The process must have called
 * hash_init (types/hash.h) once. */
void cid_of_block(uint64_t codec, const void *data, size_t n, struct cid *ret);
