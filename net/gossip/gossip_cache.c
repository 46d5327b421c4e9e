#include "net/gossip/gossip_cache.h"

#include <stdlib.h>
#include <string.h>

#include "types/hash.h"

static size_t size_of(size_t n)
{
	return sizeof(struct gossip_cached) + n;
}

static void evict(struct gossip_cache *cache, struct gossip_cached *message)
{
	cache->bytes -= size_of(message->n);
	list_del(&message->item);
	hash_table_remove(&cache->by_id, &message->by_id);
	free(message);
}

static struct gossip_cached *oldest(struct gossip_cache *cache)
{
	return container_of(cache->all.next, struct gossip_cached, item);
}

static uint64_t hash_of(const struct gossip_id *id)
{
	return hash_short(id->bytes, sizeof(id->bytes));
}

void gossip_cache_init(struct gossip_cache *cache)
{
	*cache = (struct gossip_cache){ 0 };
	list_init(&cache->all);
}

void gossip_cache_deinit(struct gossip_cache *cache)
{
	while (!list_empty(&cache->all))
		evict(cache, oldest(cache));
	hash_table_deinit(&cache->by_id);
}

void gossip_cache_add(struct gossip_cache *cache, const struct gossip_id *id, unsigned topic,
		      const uint8_t *frame, size_t n)
{
	struct gossip_cached *message = malloc(size_of(n));

	if (!message)
		return;
	while (!list_empty(&cache->all) && cache->bytes + size_of(n) > GOSSIP_CACHE_BYTES_MAX)
		evict(cache, oldest(cache));
	message->id = *id;
	message->topic = topic;
	message->heartbeat = cache->heartbeat;
	message->n = n;
	memcpy(message->frame, frame, n);
	list_add_tail(&cache->all, &message->item);
	hash_table_add(&cache->by_id, &message->by_id, hash_of(id));
	cache->bytes += size_of(n);
}

struct gossip_cached *gossip_cache_find(struct gossip_cache *cache, const struct gossip_id *id)
{
	hash_table_each_match (struct gossip_cached, message, &cache->by_id, hash_of(id), by_id)
		if (memcmp(&message->id, id, sizeof(*id)) == 0)
			return message;
	return NULL;
}

void gossip_cache_ids(struct gossip_cache *cache, unsigned topic, unsigned heartbeats,
		      struct buf *out)
{
	for (struct list *it = cache->all.prev; it != &cache->all; it = it->prev) {
		struct gossip_cached *message = container_of(it, struct gossip_cached, item);

		if (cache->heartbeat - message->heartbeat >= heartbeats)
			break;
		if (message->topic == topic &&
		    buf_append(out, &message->id, sizeof(message->id)) < 0)
			break;
	}
}

void gossip_cache_shift(struct gossip_cache *cache, unsigned length)
{
	cache->heartbeat++;
	while (!list_empty(&cache->all) && cache->heartbeat - oldest(cache)->heartbeat >= length)
		evict(cache, oldest(cache));
}

void gossip_cache_clear_topic(struct gossip_cache *cache, unsigned topic)
{
	list_each_entry_safe (struct gossip_cached, message, &cache->all, item)
		if (message->topic == topic)
			evict(cache, message);
}
