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

/* Reads the next block at the cursor @car. To create the cursor, call pb_reader_of with the bytes
 * of the whole file. Skips sections without a CID, such as the header. Returns 1 for a block, 0 at
 * the end, or -EBADMSG if the file is malformed or truncated. */
int car_next(struct pb_reader *car, struct car_block *ret);

/* Appends the header of a CAR file with the root @root, or without roots if @root is undefined.
 * Returns 0, -ENOMEM, -EFBIG, or -EINVAL if a defined @root has fewer than 23 or more than 105
 * bytes. */
int car_put_head(struct buf *out, const struct cid *root);

/* Appends a block and its CID to the struct buf at @out. @out is a void pointer so that this
 * function can be the callback of unixfs_write_folder. Returns 0, -ENOMEM or -EFBIG. */
int car_put_block(void *out, const struct cid *cid, const void *data, size_t n);
