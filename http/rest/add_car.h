/*
 * Reads and replaces the header of an uploaded CAR file (an archive of IPFS blocks). The functions
 * keep no state.
 *
 * When Kubo imports a CAR file, it pins the root CID that the header names. That pin would replace
 * any pin that a user of Kubo has on the same CID. So pinfs wraps the real root in a guard, which
 * is a folder with a unique CID, and writes the guard's CID into the header. Kubo then pins only
 * the guard. add_form.h does the same for ordinary uploads.
 *
 * Source: ipld.io/specs/transport/car.
 */
#pragma once

#include "types/cid.h"

struct add_car {
	struct cid root, guard; /* the CAR file's own root, and the guard folder around it */
	uint64_t added;         /* size of the guard's block in bytes */
};

/* size of the fixed signature and the header that begin a CARv2 file */
#define ADD_CAR_V2_BYTES 51

/*
 * Reads the root CID from the CARv1 header of @n bytes at @data. In a CAR file, a length prefix
 * precedes the header; @data must point past that prefix. Returns:
 *  - 0 on success.
 *  - -EINVAL if the header has no root, or more than one.
 *  - -EBADMSG if the header is malformed; @e is not set. The caller then forwards that header to
 *    Kubo, which rejects it with a better message than pinfs could give.
 */
int add_car_read(const uint8_t *data, size_t n, struct cid *ret_root, struct err *e);

/* Creates a guard folder that contains @car->root under the random name @secret, and sets
 * @car->guard and @car->added. Appends two things to @out: first a CARv1 header that names the
 * guard as its root, then the block of the guard. Returns 0 or -errno. */
int add_car_write(struct add_car *car, const char *secret, struct buf *out);

/* Returns whether the @n bytes at @data can be the beginning of a CARv2 file, which wraps a CARv1
 * file. */
bool add_car_is_v2(const uint8_t *data, size_t n);

/* Reads the offset and length of the wrapped CARv1 file from a CARv2 header. Returns 0, or -EBADMSG
 * if the offset is invalid. */
int add_car_find_v1(const uint8_t data[ADD_CAR_V2_BYTES], uint64_t *ret_at, uint64_t *ret_len);
