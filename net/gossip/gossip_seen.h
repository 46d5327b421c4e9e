/*
 * Remembers the IDs of recent messages, to detect duplicates. New IDs go into the newer of two
 * sets. When the newer set is full or 30 minutes old (GOSSIP_SEEN_MS), the older set is discarded.
 * The newer set then becomes the older one, and an empty set is started.
 *
 * One thread at a time may use the struct, which owns both sets. sodium_init must have run.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "net/gossip/gossip_rpc.h"
#include "types/cid_set.h"

struct gossip_seen {
	struct cid_set newer, older;
	uint64_t since_ms; /* The time at which the set @newer was started. */
};

/* Initialises @seen without any message IDs. */
void gossip_seen_init(struct gossip_seen *seen, uint64_t now_ms);

/* Frees both sets of message IDs. */
void gossip_seen_deinit(struct gossip_seen *seen);

/* Returns true if @id was added and has not been evicted yet. */
bool gossip_seen_has(const struct gossip_seen *seen, const struct gossip_id *id);

/* Remembers @id. If memory is short, it evicts the older set of IDs to make room. */
void gossip_seen_add(struct gossip_seen *seen, const struct gossip_id *id, uint64_t now_ms);
