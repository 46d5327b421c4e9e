/*
 * Retains the latest published message for each topic and key, such as the current value of a
 * metric. A peer that subscribes later gets these messages directly, so they need not be published
 * to all peers again.
 *
 * Threads: one thread at a time.
 * Ownership: the struct owns copies of the messages and keys.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/list.h"

#define GOSSIP_LATEST_MAX 512 /* Maximum number of retained messages. The oldest is evicted. */

struct gossip_latest {
	struct list all; /* The retained messages, oldest first. */
	size_t n;
};

/* Initialises an empty set of retained messages. */
void gossip_latest_init(struct gossip_latest *latest);

/* Frees all retained messages. */
void gossip_latest_deinit(struct gossip_latest *latest);

/* Retains a copy of @frame until the time @until_ms, replacing the message with the same topic and
 * key. @topic is the topic's index. @reached is false if the message could not be sent to any peer,
 * for example because none was connected. Stores nothing if memory is short. */
void gossip_latest_put(struct gossip_latest *latest, unsigned topic, const char *key,
		       uint64_t until_ms, const struct buf *frame, bool reached);

/* Appends to @out the retained messages of @topics that have not expired. @topics is a mask in
 * which bit i selects the topic with the index i. Returns 0, or -errno if @out cannot grow.
 *
 * The caller sends these messages to a new subscriber. @reached selects one of two kinds:
 * - If true, the messages that were already sent to some peer. They have begun to spread through
 *   the cluster, so the new subscriber need not forward them.
 * - If false, the messages that were not sent to any peer yet. The subscriber should forward them.
 * The caller sends each kind in a frame of its own, because pinfs can mark only a whole frame as
 * "do not forward", not a single message. */
int gossip_latest_get(struct gossip_latest *latest, uint32_t topics, bool reached, uint64_t now_ms,
		      struct buf *out);

/* Marks all messages of the topics in the mask @topics as sent to a peer. */
void gossip_latest_reached(struct gossip_latest *latest, uint32_t topics);
