/*
 * Caches between peer IDs and texts: base58 conversion is slow, and the pins of a cluster name the
 * same few peers again and again. Each cache has a fixed size and allocates nothing, so it does not
 * use util/hash_table.h. A zeroed struct is an empty cache. One thread at a time may use it.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

#define PEER_TEXTS 128 /* capacity of a cache; further peer IDs evict earlier ones */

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

/* The cache for the other direction. Its field is private. */
struct peer_ids {
	struct peer_text kept[PEER_TEXTS];
};

/* Parses the @n bytes at @text like peerid_parse. @ids may be NULL. Returns 0 or -EINVAL. */
int peer_ids_parse(struct peer_ids *ids, const char *text, size_t n, struct peerid *ret);
