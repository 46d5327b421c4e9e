/*
 * Flags for many blocks, in little memory. The table stores a fingerprint in place of each CID. A
 * fingerprint has 120 bits of a cryptographic hash, so two CIDs never share one in practice.
 *
 * One thread at a time may use a table. The caller owns it.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "types/cid.h"

/* The largest number of blocks in a table, which then takes 128 MiB. */
#define BLOCK_MARKS_MAX ((size_t)6 << 20)

struct block_key {
	uint8_t bytes[15];
};

/* A zeroed struct is an empty table. Callers read only @n. */
struct block_marks {
	size_t n;
	size_t n_slots;
	struct marked_block *slots;
};

/* Returns the fingerprint of the binary CID of @n bytes. */
struct block_key block_key_of(const uint8_t *cid, size_t n);

/* Returns the first bytes of @key, for uses in which a collision costs only time. */
static inline uint64_t block_key_short(struct block_key key)
{
	uint64_t first;

	memcpy(&first, key.bytes, sizeof(first));
	return first;
}

/* Returns the flags of a block, or 0 if it has none. */
uint8_t block_marks_get(const struct block_marks *marks, const struct block_key *key);

/* Adds @flags, which must not be 0, to those of a block. Returns 0, -ENOMEM, or -EFBIG if the table
 * is full. */
int block_marks_add(struct block_marks *marks, const struct block_key *key, uint8_t flags);

/* Adds all flags of @from to @to. Returns 0 or an error of block_marks_add. */
int block_marks_copy(struct block_marks *to, const struct block_marks *from);

/* Adds @cid to a table that serves as a set. Returns 0 or an error of block_marks_add. */
int block_marks_insert(struct block_marks *set, const struct cid *cid);

/* Returns whether @cid has any flag. */
bool block_marks_have(const struct block_marks *marks, const struct cid *cid);

/* Appends the fingerprint and the flags of each block. Returns 0 or an error of @out. */
int block_marks_pack(const struct block_marks *marks, struct buf *out);

/* Adds the @n bytes from block_marks_pack. Returns 0, -EBADMSG, or an error of block_marks_add. */
int block_marks_unpack(struct block_marks *marks, const uint8_t *data, size_t n);

/* Frees the memory, and leaves an empty table. */
void block_marks_deinit(struct block_marks *marks);
