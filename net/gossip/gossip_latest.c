/*
 * Sends our latest metrics and heads to a peer that subscribes to their topic, without publishing
 * anything to the others. Each neighbour does so, because the new peer may not trust all of them.
 *
 * They come in one frame with the repeated subscription: pinfs does not forward metrics that come
 * with subscriptions, and heads only if it has not just heard the same; a reference peer forwards
 * them to peers that drop them by their ids. So metrics have their original ids, and equal heads
 * the same id. Metrics that no peer has received yet, of a peer that has just started, come in a
 * frame of their own and are forwarded.
 *
 * If all members know each other, each message would reach each of them from every other one. So
 * with more than 8 neighbours, metrics go to all of them in this way, except for 4 neighbours,
 * which forward them to their meshes.
 */
#include "net/gossip/gossip_latest.h"

#include <stdlib.h>
#include <string.h>

#include "util/container.h"

struct latest {
	struct list item;
	unsigned topic;
	char *key; /* stored after the frame */
	uint64_t until_ms;
	bool reached;
	size_t n;
	uint8_t frame[];
};

static void gossip_latest_drop(struct gossip_latest *latest, struct latest *message)
{
	list_del(&message->item);
	latest->n--;
	free(message);
}

void gossip_latest_init(struct gossip_latest *latest)
{
	list_init(&latest->all);
	latest->n = 0;
}

void gossip_latest_deinit(struct gossip_latest *latest)
{
	while (!list_empty(&latest->all))
		gossip_latest_drop(latest, container_of(latest->all.next, struct latest, item));
}

static struct latest *gossip_latest_find(const struct gossip_latest *latest, unsigned topic,
					 const char *key)
{
	list_each_entry (struct latest, message, &latest->all, item)
		if (message->topic == topic && strcmp(message->key, key) == 0)
			return message;
	return NULL;
}

void gossip_latest_put(struct gossip_latest *latest, unsigned topic, const char *key,
		       uint64_t until_ms, const struct buf *frame, bool reached)
{
	struct latest *message = gossip_latest_find(latest, topic, key);
	size_t key_size = strlen(key) + 1;

	if (message)
		gossip_latest_drop(latest, message);
	else if (latest->n == GOSSIP_LATEST_MAX)
		gossip_latest_drop(latest, container_of(latest->all.next, struct latest, item));
	message = malloc(sizeof(*message) + frame->len + key_size);
	if (!message)
		return;
	*message = (struct latest){
		.topic = topic, .until_ms = until_ms, .reached = reached, .n = frame->len
	};
	message->key = (char *)message->frame + message->n;
	memcpy(message->frame, frame->data, message->n);
	memcpy(message->key, key, key_size);
	list_add_tail(&latest->all, &message->item);
	latest->n++;
}

int gossip_latest_get(struct gossip_latest *latest, uint32_t topics, bool reached, uint64_t now_ms,
		      struct buf *out)
{
	int r = 0;

	list_each_entry_safe (struct latest, message, &latest->all, item) {
		if (message->until_ms <= now_ms)
			gossip_latest_drop(latest, message);
		else if (r == 0 && message->reached == reached && topics >> message->topic & 1)
			r = buf_append(out, message->frame, message->n);
	}
	return r;
}

void gossip_latest_reached(struct gossip_latest *latest, uint32_t topics)
{
	list_each_entry (struct latest, message, &latest->all, item)
		message->reached = message->reached || topics >> message->topic & 1;
}
