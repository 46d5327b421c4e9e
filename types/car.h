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

/* Appends the header of a CAR file whose root is @root. If @root is undefined (length 0), the
 * header lists no root. The encoder supports only roots of 23 to 105 bytes. Returns 0, -ENOMEM,
 * -EFBIG if @out would exceed its limit, or -EINVAL for a root of another size. */
int car_put_head(struct buf *out, const struct cid *root);

/* Appends a block and its CID to the struct buf at @out. @out is a void pointer so that this
 * function can be the callback of unixfs_write_folder. Returns 0, -ENOMEM or -EFBIG. */
int car_put_block(void *out, const struct cid *cid, const void *data, size_t n);
