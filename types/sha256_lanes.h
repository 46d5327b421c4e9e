/* The compression function of SHA-256 on vectors, for sha256_many.c. It is built only for x86-64.
 * Pure functions. */
#pragma once

#include "types/sha256_many.h"

#define SHA256_BLOCK_BYTES 64
#define SHA256_STATE_WORDS 8

struct sha256_lanes {
	uint32_t state[SHA256_STATE_WORDS][SHA256_MANY];
	const uint8_t *input[SHA256_MANY];
};

/* Adds @n bytes, which are whole blocks, from the input of each of the first 8 lanes to its state.
 * The processor must have AVX2. */
void sha256_lanes_8(struct sha256_lanes *lanes, size_t n);

/* Does the same for 16 lanes. The processor must have AVX-512F. */
void sha256_lanes_16(struct sha256_lanes *lanes, size_t n);
