/*
 * Reads and writes CAR files (content-addressable archives) of version 1: a header, followed by
 * blocks with their CIDs. Pure functions; results point into the caller's bytes.
 * Source: ipld.io/specs/transport/car/carv1.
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
