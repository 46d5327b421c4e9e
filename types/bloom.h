/*
 * A Bloom filter: a set of byte strings in bounded memory. It finds every entry that was added,
 * and sometimes one that was not. Filters have random seeds, so their false positives differ. The
 * caller owns a filter. Any thread may use it, but not while another thread adds to it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

/* The size of a new filter. Its rate of false positives is 1 in 3000 with 1 million entries, and 1
 * in 3 with 10 million. */
#define BLOOM_BYTES (2u << 20)

struct bloom;

/* Returns an empty filter with a random seed, or NULL if memory or random bytes are unavailable. */
struct bloom *bloom_new(void);

/* Frees @filter, which may be NULL. */
void bloom_free(struct bloom *filter);

/* Adds the @n bytes at @data as an entry. @kind separates several sets that share one filter. */
void bloom_add(struct bloom *filter, uint8_t kind, const void *data, size_t n);

/* Returns true if the entry was probably added with this @kind, and false if it certainly
 * was not. */
bool bloom_has(const struct bloom *filter, uint8_t kind, const void *data, size_t n);

/* Serializes the filter for other peers: appends the seed and the bit array to @out. To save space,
 * the function repeatedly halves the appended array by ORing its halves, which raises the rate of
 * false positives. It stops if another halving would leave less than 1 KiB, or at most 12 bits per
 * entry. Returns 0 or an error of @out. */
int bloom_pack(const struct bloom *filter, struct buf *out);

/* Returns a new filter, for lookups only, from the output of bloom_pack. Returns NULL if the input
 * is malformed or memory is short. */
struct bloom *bloom_unpack(const uint8_t *data, size_t n);
