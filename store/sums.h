/*
 * The checksums of the rows of the pinset. A row has no room for one, so they are in TABLE_DUE,
 * under a kind of their own. "Checksums of pins" in docs/dev/formats.md has the bytes. This header
 * is private to store/ and the tests.
 *
 * Any thread may read; only the writer thread writes.
 */
#pragma once

#include "store/rows.h"

#define SUMS_KIND 2       /* It follows the values of enum due_kind. */
#define SUMS_PER_GROUP 32 /* One entry of the table has the sums of this many serials. */

/* All fields are 0 if the row has no checksums. */
struct row_sum {
	uint32_t head; /* The checksum of struct pin_row_head. */
	uint32_t body; /* The checksum of the CID and the value. */
	uint32_t size; /* The length of the row. */
};

/* Returns the checksum of the @n bytes at @data. */
uint32_t sums_hash(const void *data, size_t n);

/* Returns the checksums of @row, which must have a whole head. */
struct row_sum sums_of_row(const MDB_val *row);

/* Reads the stored checksums of the row @serial. @cache may be NULL. Returns 0 or -errno. */
int sums_get(const struct store_txn *txn, uint64_t serial, struct sums_cache *cache,
	     struct row_sum *ret);

/* Lets the processor load the checksums of @serial while the caller searches for the row. */
void sums_prefetch(const struct sums_cache *cache, uint64_t serial);

/* Frees the contents of @cache. */
void sums_cache_deinit(struct sums_cache *cache);

/* Stores the checksums of the row @serial. Zeros delete them. Returns 0 or -errno. */
int sums_put(struct store_txn *txn, uint64_t serial, struct row_sum sum);

/* Replaces all checksums in the group of @serial. Returns 0 or -errno. */
int sums_put_group(struct store_txn *txn, uint64_t serial,
		   const struct row_sum group[SUMS_PER_GROUP]);
