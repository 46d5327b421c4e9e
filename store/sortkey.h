/*
 * Sort keys order pins as a dump of ipfs-cluster-service does. That program sorts by the base32
 * text of the CID. Base32 writes each group of five bits as one character: the values 0-25 as A-Z,
 * and 26-31 as the digits 2-7. But in text order, digits come before letters.
 *
 * A sort key is therefore the binary CID with 6 added (modulo 32) to each group. The values of the
 * digits become 0-5, and those of the letters 6-31, so that byte order equals text order.
 *
 * The functions have no state, and any thread may call them.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"

#define SORTKEY_MAX 416

/* A CRDT block identifies each pin by a text key, which normally encodes a CID. A text key that
 * does not encode a CID gets a sort key that begins with this byte. The sort key of a CID never
 * begins with this byte. */
#define SORTKEY_OPAQUE 0xff

struct sortkey {
	uint16_t len;
	uint8_t bytes[SORTKEY_MAX];
};

/* Computes the sort key of the binary CID @cid. A key that would exceed 400 bytes is shortened to
 * its first 368 bytes, followed by the BLAKE2b-256 hash of the CID. */
void sortkey_of_cid(const uint8_t *cid, size_t n, struct sortkey *ret);

/* Finds the CID whose sort key is the @n bytes at @key. Returns 0, or -EINVAL if the key was
 * shortened, or is not that of a CID. */
int sortkey_to_cid(const uint8_t *key, size_t n, struct cid *ret);

/*
 * Computes the sort key for @key, the text by which a CRDT block identifies a pin.
 * - Normally @key consists of a slash followed by the canonical base32 of a CID. The function then
 *   sets *ret_cid to that CID, and returns 0.
 * - For any other text, the function sets ret_cid->len to 0, and returns 1. An entry with such a
 *   text is stored and merged like any other, but is never shown as a pin.
 */
int sortkey_of_delta_key(const char *key, size_t n, struct sortkey *ret, struct cid *ret_cid);

/* Compares two sort keys bytewise. Returns a negative number, 0 or a positive number, like
 * memcmp. */
int sortkey_compare(const struct sortkey *a, const struct sortkey *b);
