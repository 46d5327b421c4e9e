/*
 * A cache of peer IDs as text: base58 conversion is slow, and the pins of a cluster name the same
 * few peers again and again. The cache has a fixed size and allocates nothing, so it does not use
 * util/hash_table.h. A zeroed struct is an empty cache. One thread at a time may use it.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

#define PEER_TEXTS 64 /* capacity of the cache; further peer IDs evict earlier ones */

struct peer_texts {
	/* The cached IDs with their texts. Private to peer_texts.c. */
	struct peer_text {
		struct peerid id;
		uint8_t len;
		char text[PEERID_TEXT_MAX];
	} kept[PEER_TEXTS];
};

/* Returns @id in base58, and its length in *@ret_len. The text is valid until the next call; do not
 * rely on a terminating zero. */
const char *peer_texts_get(struct peer_texts *texts, const struct peerid *id, size_t *ret_len);
