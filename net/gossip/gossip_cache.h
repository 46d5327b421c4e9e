/*
 * The message cache: frames of messages from the last heartbeats, for peers that send IWANT.
 * Limited in bytes; the oldest are evicted. One thread at a time; needs hash_init.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/gossip/gossip_rpc.h"
#include "util/hash_table.h"
#include "util/list.h"

struct gossip_cached {
	struct list item;       /* in gossip_cache.all */
	struct hash_link by_id; /* in gossip_cache.by_id */
	struct gossip_id id;
	unsigned topic;
	uint64_t heartbeat; /* when the message arrived */
	size_t n;
	uint8_t frame[];
};

struct gossip_cache {
	struct list all; /* oldest first */
	struct hash_table by_id;
	uint64_t heartbeat;
	size_t bytes;
};

void gossip_cache_init(struct gossip_cache *cache);
void gossip_cache_deinit(struct gossip_cache *cache);
/* Adds a copy; does nothing if there is no memory. */
void gossip_cache_add(struct gossip_cache *cache, const struct gossip_id *id, unsigned topic,
		      const uint8_t *frame, size_t n);
struct gossip_cached *gossip_cache_find(struct gossip_cache *cache, const struct gossip_id *id);
/* Appends the ids of messages on @topic from the last @heartbeats, the current one included: newest
 * first, as many as there is memory for. */
void gossip_cache_ids(struct gossip_cache *cache, unsigned topic, unsigned heartbeats,
		      struct buf *out);
/* Starts a new heartbeat and evicts messages that are @length heartbeats old. */
void gossip_cache_shift(struct gossip_cache *cache, unsigned length);
