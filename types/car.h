/*
 * Reads and writes CAR files (content-addressable archives) of version 1: a header, followed by
 * blocks with their CIDs. A file of version 2 wraps one of version 1. Pure functions; results point
 * into the caller's bytes.
 * Source: ipld.io/specs/transport/car.
 */
#pragma once

#include "types/cid.h"
#include "types/pb_wire.h"

struct car_block {
	struct cid cid;
	const uint8_t *p; /* the @n bytes of the block, within the CAR file */
	size_t n;
};

/*
 * Reads the next block at the cursor @car. To create the cursor, call pb_reader_of with the bytes
 * of the whole file. The file is a series of length-prefixed sections. Sections that do not begin
 * with a CID, such as the header, are skipped. Returns 1 for a block, 0 at the end, or -EBADMSG if
 * the file is malformed or truncated.
 */
int car_next(struct pb_reader *car, struct car_block *ret);

/*
 * Reads the root CID from the header of @n bytes at @data. In a CAR file, a length prefix precedes
 * the header; @data must point past that prefix. Returns:
 *  - 0 on success.
 *  - -EINVAL if the header has no root, or more than one.
 *  - -EBADMSG if the header is malformed; @e is not set.
 */
int car_read_head(const uint8_t *data, size_t n, struct cid *ret_root, struct err *e);

/* The size of the fixed signature and the header that begin a CARv2 file. */
#define CAR_V2_HEAD_BYTES 51

/* Returns whether the @n bytes at @data can be the beginning of a CARv2 file, which wraps a CARv1
 * file. */
bool car_is_v2(const uint8_t *data, size_t n);

/* Reads the offset and length of the wrapped CARv1 file from a CARv2 header. Returns 0, or -EBADMSG
 * if the offset is invalid. */
int car_find_v1(const uint8_t data[CAR_V2_HEAD_BYTES], uint64_t *ret_at, uint64_t *ret_len);

/*
 * Appends the header of a CAR file whose root is @root. If @root is undefined (length 0), the
 * header lists no root. Otherwise @root->len must be 23 to 105, because the encoder supports no
 * other CID lengths. Returns 0, -ENOMEM, -EFBIG if @out would exceed its limit, or -EINVAL for an
 * unsupported length.
 */
int car_put_head(struct buf *out, const struct cid *root);

/*
 * Appends one section of a CAR file, consisting of @cid and the block @data. @out must point to a
 * struct buf. It is declared as a void pointer only to match the callback type unixfs_block_fn
 * (types/unixfs_write.h). Returns 0, -ENOMEM or -EFBIG.
 */
int car_put_block(void *out, const struct cid *cid, const void *data, size_t n);
