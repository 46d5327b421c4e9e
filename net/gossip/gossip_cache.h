/*
 * Caches recent messages for peers that request them by ID (IWANT). The age of a message is
 * measured in heartbeats, the periodic maintenance runs of gossip. The cache evicts its oldest
 * messages to stay within GOSSIP_CACHE_BYTES_MAX. It hashes IDs with libsodium, so initialise that
 * library first by calling hash_init (types/hash.h).
 *
 * Threads: one thread at a time.
 * Ownership: the cache owns copies of the messages.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/gossip/gossip_rpc.h"
#include "util/hash_table.h"
#include "util/list.h"

struct gossip_cached {
	struct list item;       /* The entry in gossip_cache.all. */
	struct hash_link by_id; /* The entry in gossip_cache.by_id. */
	struct gossip_id id;
	/* The message's topic, as an index into the topics that the local peer subscribes to. */
	unsigned topic;
	/* The value of gossip_cache.heartbeat when the message was added. */
	uint64_t heartbeat;
	size_t n;
	uint8_t frame[]; /* The message, encoded as a frame of @n bytes. */
};

struct gossip_cache {
	struct list all; /* The cached messages, oldest first. */
	struct hash_table by_id;
	uint64_t heartbeat; /* The number of heartbeats so far. */
	size_t bytes;       /* The memory that the cached messages use. */
};

/* Initialises an empty cache. */
void gossip_cache_init(struct gossip_cache *cache);

/* Frees all cached messages and the index. */
void gossip_cache_deinit(struct gossip_cache *cache);

/* Adds a copy of the encoded message @frame. Does nothing if memory is short. */
void gossip_cache_add(struct gossip_cache *cache, const struct gossip_id *id, unsigned topic,
		      const uint8_t *frame, size_t n);

/* Returns the message with this ID, which is valid until the cache changes, or NULL. */
struct gossip_cached *gossip_cache_find(struct gossip_cache *cache, const struct gossip_id *id);

/* Appends to @out the IDs of the messages on @topic that are less than @heartbeats heartbeats old,
 * newest first. It stops early if @out cannot grow. */
void gossip_cache_ids(struct gossip_cache *cache, unsigned topic, unsigned heartbeats,
		      struct buf *out);

/* Starts a new heartbeat and evicts messages that are @length heartbeats old. */
void gossip_cache_shift(struct gossip_cache *cache, unsigned length);

/* Evicts all messages of @topic. */
void gossip_cache_clear_topic(struct gossip_cache *cache, unsigned topic);
