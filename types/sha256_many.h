/*
 * Computes the SHA-256 digests of several messages at once. Each lane of the processor's vector
 * registers hashes another message, which is several times as fast as hashing them in turn. Where
 * it would be slower, the module calls hash_sha256.
 *
 * Any thread may call the functions. They allocate nothing, and cannot fail.
 */
#pragma once

#include <stdbool.h>

#include "types/hash.h"

/* This many messages of similar lengths fill the lanes of any processor. */
#define SHA256_MANY 16

struct sha256_message {
	const void *data;
	size_t n;
	uint8_t digest[HASH_SHA256_BYTES];
};

/* Sets the digest of each of the @n messages. Their number and lengths are not limited. */
void sha256_many(struct sha256_message *messages, size_t n);

/* For tests: does the same with exactly @n_lanes lanes, even where that is slow. Returns false if
 * the processor has no such registers. */
bool sha256_many_in_lanes(size_t n_lanes, struct sha256_message *messages, size_t n);
